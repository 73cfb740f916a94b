#include "extras/advisor/advice/choice.hpp"

#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/model/excerpts.hpp"
#include "tools/lease/settings/grid.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::advisor {
namespace {

const SettingResult* cheapest_of(const std::vector<Candidate>& all, const Prices& prices) {
    const auto best = std::ranges::min_element(all, {}, [&prices](const Candidate& one) {
        return std::pair{choice_cost(one, prices) * one.surcharge, one.losses_with_margin};
    });
    return best == all.end() ? nullptr : best->result;
}

std::vector<Candidate> qualified(const Sweep& sweep, const std::vector<lease::Want>& wants,
                                 bool allowance) {
    std::vector<Candidate> all;
    for (const SettingResult& result : sweep.results)
        if (qualifies(result, sweep, wants)) all.push_back(candidate_of(result, sweep, allowance));
    return all;
}

/// Returns the longest stop that the advice weighs without any excerpt.
Duration longest_with_rate(const Sweep& sweep, const std::vector<lease::Want>& wants) {
    Duration longest = lease::outage_to_survive(wants);
    for (const Input& input : sweep.inputs)
        if (costs_leases(input) && !may_be_one_incident(input) && longest_event(input).ns > 0 &&
            input.kind() != Input::Kind::RoundTrips)
            longest = std::max({longest, longest_event(input), election_outage});
    return longest;
}

}  // namespace

Chooser::Chooser(const Sweep& sweep, const std::vector<lease::Want>& wants, const Prices& prices)
    : sweep_(&sweep),
      wants_(&wants),
      prices_(prices),
      listed_(qualified(sweep, wants, prices.allowance)),
      margins_(sweep, wants, listed_) {
    if (sweep.now && why_now_is_unsafe(sweep).empty() && allows(*sweep.now))
        now_ = candidate(*sweep.now);
}

Chooser Chooser::at(const Prices& prices) const {
    Chooser other = *this;
    other.prices_ = prices;
    return other;
}

Candidate Chooser::candidate(const SettingResult& result) const {
    return candidate_of(result, *sweep_, prices_.allowance);
}

double Chooser::cost(const SettingResult& result) const {
    return choice_cost(candidate(result), prices_);
}

bool Chooser::allows(const SettingResult& result) const {
    return qualifies(result, *sweep_, *wants_) && margins_.admit(candidate(result));
}

const SettingResult* Chooser::best_listed() const {
    return cheapest_of(listed_, prices_);
}

const SettingResult* Chooser::winner() const {
    if (!now_) return best_listed();
    const double today = choice_cost(*now_, prices_);
    std::vector<Candidate> cheaper = listed_;
    std::erase_if(cheaper,
                  [&](const Candidate& one) { return choice_cost(one, prices_) >= today; });
    const bool is_beaten = std::ranges::any_of(cheaper, [&](const Candidate& one) {
        return choice_cost(one, prices_) < (1 - least_saving) * today || outdoes_now(one);
    });
    return is_beaten ? cheapest_of(cheaper, prices_) : now_->result;
}

bool Chooser::outdoes_now(const Candidate& one) const {
    return now_ && is_better_throughout(one, *now_) &&
           lease::adds_no_load(one.result->setting, now_->result->setting);
}

const SettingResult* Chooser::best_unlisted() const {
    std::vector<Candidate> all;
    for (const SettingResult& result : sweep_->unlisted) {
        if (was_cut_short(result, *sweep_) || !qualifies(result, *sweep_, *wants_)) continue;
        all.push_back(candidate(result));
        all.back().surcharge = lease::surcharge_of(result.setting);
    }
    const Margins margins(*sweep_, *wants_, all);
    return cheapest_of(all, prices_);
}

const Input* input_without_rate(const Sweep& sweep, const std::vector<lease::Want>& wants,
                                const Prices& prices) {
    if (!prices.allowance || is_only_described(sweep)) return nullptr;
    // The advice survives the longest pause at any rate, and so an incident that is far shorter.
    Duration pause = lease::pause_to_survive(wants);
    for (const Input& input : sweep.inputs)
        if (input.kind() == Input::Kind::Pauses && may_be_one_incident(input))
            pause = std::max(pause, input.longest);
    const Input* found = nullptr;
    for (const Input& input : sweep.inputs) {
        const bool adds_nothing =
            (input.kind() != Input::Kind::Pauses && input.longest <= pause / 3) ||
            (costs_leases(input) && input.longest <= longest_with_rate(sweep, wants)) ||
            (input.kind() == Input::Kind::Pauses &&
             input.longest <= lease::pause_to_survive(wants));
        if (may_be_one_incident(input) && !adds_nothing &&
            (found == nullptr || found->kind() == Input::Kind::Pauses))
            found = &input;
    }
    return found;
}

bool lacks_rate(const Sweep& sweep, const std::vector<lease::Want>& wants, const Prices& prices) {
    const Input* input = input_without_rate(sweep, wants, prices);
    return input != nullptr && input->kind() != Input::Kind::Pauses;
}

}  // namespace lockstep::advisor
