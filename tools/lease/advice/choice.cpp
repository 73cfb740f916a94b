#include "tools/lease/advice/choice.hpp"

#include "tools/lease/advice/allowance.hpp"
#include "tools/lease/advice/costs.hpp"
#include "tools/lease/model/rate.hpp"
#include "tools/lease/model/statistics.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::lease {
namespace {

/// How much too low the default cost of a loss may be, and the allowance with little data.
constexpr double may_be_off_by = 10;
/// A change must save this share of today's cost.
constexpr double least_saving = 0.1;
/// The share for a change that rests only on the allowance, or on what a short log lacks.
constexpr double least_doubtful_saving = 0.5;
/// With more unseen losses a month, a lease is unusually short, or close to the longest logged
/// stop.
constexpr double tight_allowance = 1.0 / 3;
/// Monthly losses that differ by less are equal.
constexpr double equal_losses = 1e-3;

bool knows_failovers(const Sweep& sweep) {
    return std::ranges::any_of(sweep.inputs, [](const Input& input) {
        return input.name == "failovers" &&
               (input.measured || input.said.find('/') != std::string::npos);
    });
}

bool survives_election(const SettingResult& result) {
    return result.figures.outage_borne > election_outage;
}

double known_loss_cost(const Prices& prices) {
    return prices.loss_cost_s * (prices.loss_cost_stated ? 1 : may_be_off_by);
}

double counted_waits(const Candidate& one, const Prices& prices) {
    return prices.crashes_a_month * one.crash_wait +
           (prices.deploys_stated ? prices.deploys_a_month * one.deploy_wait : 0);
}

}  // namespace

Chooser::Chooser(const Sweep& sweep, const std::vector<Want>& wants, const Prices& prices,
                 Duration logs_at_least)
    : sweep_(&sweep),
      wants_(&wants),
      prices_(prices),
      logs_at_least_(logs_at_least),
      little_data_(prices.allowance && std::max(sweep.observed, logs_at_least) < telling_log) {
    const std::vector<const SettingResult*> all = contenders(sweep, wants);
    needs_election_ =
        !knows_failovers(sweep) &&
        std::ranges::any_of(all, [](const SettingResult* one) { return survives_election(*one); });
    for (const SettingResult* one : all) {
        if (!allows(*one)) continue;
        if (sweep.now && one == &*sweep.now)
            now_ = candidate(*one);
        else
            listed_.push_back(candidate(*one));
    }
}

Chooser Chooser::at(const Prices& prices) const {
    Chooser other = *this;
    other.prices_ = prices;
    return other;
}

Candidate Chooser::candidate(const SettingResult& result) const {
    const Figure& losses = result.figures.losses;
    return {&result,
            losses.value,
            losses.value - losses.assumed,
            prices_.allowance ? unseen_losses(result.setting, *sweep_, logs_at_least_) : 0,
            result.figures.crash_mean.value,
            deploy_wait(result)};
}

bool Chooser::allows(const SettingResult& result) const {
    return qualifies(result, *sweep_, *wants_) && (!needs_election_ || survives_election(result));
}

double Chooser::cost(const Candidate& one) const {
    const bool is_daring = little_data_ && one.result->setting.lease < shortest_usual_lease;
    // A target for outages makes losses free, but is no evidence for such a short lease.
    const double daring_cost = prices_.loss_cost_stated || limits_losses(*wants_)
                                   ? prices_.loss_cost_s
                                   : default_loss_cost_s;
    return counted_waits(one, prices_) + one.losses * known_loss_cost(prices_) +
           one.unseen * (is_daring ? may_be_off_by * daring_cost : prices_.loss_cost_s);
}

bool Chooser::is_worth_change(const Candidate& from, const Candidate& to) const {
    const double today =
        counted_waits(from, prices_) + (from.losses + from.unseen) * prices_.loss_cost_s;
    if (limits_losses(*wants_)) return cost(from) - cost(to) > least_saving * today;
    const double more = to.losses - from.losses;
    const bool is_quicker = counted_waits(to, prices_) < counted_waits(from, prices_);
    // With little data, the allowance is a guess. It may speak against a change. It speaks for one
    // only if that survives more known stops, or if today's lease is tight.
    const bool allowance_may_gain =
        !little_data_ || more < -equal_losses || (!is_quicker && from.unseen > tight_allowance);
    const double more_unseen =
        allowance_may_gain ? to.unseen - from.unseen : std::max(to.unseen - from.unseen, 0.0);
    // The count in a log varies by chance, with its square root.
    const double months = in_months(sweep_->observed);
    const double events = std::abs(to.logged - from.logged) * months;
    const double chance = months > 0 ? events / std::sqrt(std::max(events, 1.0)) / months : 0;
    Prices prices = prices_;
    if (more <= equal_losses && !is_quicker) {
        const double saved = counted_waits(from, prices) - counted_waits(to, prices) -
                             (more + 0.8 * chance) * known_loss_cost(prices) -
                             more_unseen * prices.loss_cost_s;
        return saved > (more < -equal_losses ? least_saving : least_doubtful_saving) * today;
    }
    // The change takes a risk. Unless a long log shows that it loses no more, only what the user
    // has stated may pay for it.
    if (more > equal_losses || little_data_) {
        if (!prices.crashes_stated) prices.crashes_a_month = 0;
        prices.loss_cost_s = known_loss_cost(prices);
    }
    const double risk = more + (more > 0 ? 2 : 0.8) * chance +
                        more_unseen * (little_data_ && more_unseen > 0 ? may_be_off_by : 1);
    const bool rests_on_short_log = little_data_ && months > 0 && more >= -equal_losses;
    return counted_waits(from, prices) - counted_waits(to, prices) - risk * prices.loss_cost_s >
           (rests_on_short_log ? least_doubtful_saving : least_saving) * today;
}

const Candidate* Chooser::cheapest(const Candidate* instead_of) const {
    const double tie = wants_->empty() ? equal_within_s : 0;
    const Candidate* best = nullptr;
    for (const Candidate& one : listed_) {
        if (instead_of != nullptr && !is_worth_change(*instead_of, one)) continue;
        const double saved = best == nullptr ? unbounded : cost(*best) - cost(one);
        if (best == nullptr || saved > tie ||
            (wants_->empty() && saved >= -tie && one.losses < best->losses))
            best = &one;
    }
    return best;
}

const SettingResult* Chooser::best_listed() const {
    const Candidate* best = now_ ? cheapest(&*now_) : nullptr;
    if (best == nullptr) best = cheapest(nullptr);
    return best == nullptr ? nullptr : best->result;
}

const SettingResult* Chooser::winner() const {
    return now_ && cheapest(&*now_) == nullptr ? now_->result : best_listed();
}

bool Chooser::leans_above(Duration lease) const {
    const Candidate* best = cheapest(nullptr);
    return best != nullptr && best->result->setting.lease > lease;
}

bool Chooser::allowance_decides() const {
    constexpr double far_more = 1.5;
    const Candidate* chosen = cheapest(nullptr);
    if (chosen == nullptr || !prices_.allowance) return false;
    const auto as_seen = [this](Candidate one) {
        one.unseen = 0;
        return cost(one);
    };
    return std::ranges::any_of(listed_, [&](const Candidate& one) {
        return as_seen(one) * far_more + equal_within_s < as_seen(*chosen);
    });
}

const Input* input_without_rate(const Sweep& sweep, const std::vector<Want>& wants,
                                const Prices& prices) {
    if (!prices.allowance || is_only_described(sweep)) return nullptr;
    const Input* found = nullptr;
    for (const Input& input : sweep.inputs) {
        const bool is_wanted = costs_leases(input) && input.name != "pauses" &&
                               input.longest <= outage_to_survive(wants);
        if (may_be_one_incident(input) && !is_wanted &&
            (found == nullptr || found->name == "pauses"))
            found = &input;
    }
    return found;
}

bool lacks_rate(const Sweep& sweep, const std::vector<Want>& wants, const Prices& prices) {
    const Input* input = input_without_rate(sweep, wants, prices);
    return input != nullptr && input->name != "pauses";
}

bool limits_losses(const std::vector<Want>& wants) {
    return std::ranges::any_of(wants, [](const Want& want) {
        return want.metric->figure == &Figures::losses ||
               want.metric->figure == &Figures::stood_down;
    });
}

bool targets_replace_price(const Sweep& sweep, const std::vector<Want>& wants) {
    if (limits_losses(wants)) return true;
    const Duration outage = outage_to_survive(wants);
    return outage.ns > 0 && std::ranges::none_of(sweep.inputs, [outage](const Input& input) {
               return costs_leases(input) && longest_event(input) > outage;
           });
}

}  // namespace lockstep::lease
