#include "extras/advisor/advice/costs.hpp"

#include "extras/advisor/advice/choice.hpp"
#include "extras/advisor/advice/support.hpp"
#include "extras/advisor/model/account.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>

namespace lockstep::advisor {
namespace {

/// The range in which break-evens are searched.
constexpr double least_loss_cost_s = 0.01;
constexpr double most_loss_cost_s = 1e7;

}  // namespace

Prices prices_for(const Sweep& sweep, std::optional<double> loss_cost_s) {
    return {sweep.crashes_a_month,   loss_cost_s.value_or(0),   sweep.deploys_a_month,
            loss_cost_s.has_value(), !sweep.crashes_by_default, !sweep.deploys_by_default};
}

double lost_time(const SettingResult& result, const Sweep& sweep, const Prices& prices) {
    return std::min(choice_cost(candidate_of(result, sweep, prices.allowance), prices),
                    whole_month_s);
}

bool lacks_usual_room(const lease::Setting& setting, const Sweep& sweep) {
    return !sweep.room_is_given && lease::is_short_of_room(setting, sweep.drift);
}

bool fits_inputs(const lease::Setting& setting, const Sweep& sweep) {
    return lease::why_unfit(setting, sweep.round_trips).empty() &&
           !lacks_usual_room(setting, sweep) &&
           !lease::overlaps_avoidably(setting, sweep.drift, sweep.round_trips.slowest);
}

bool none_fits(const Sweep& sweep) {
    return std::ranges::none_of(sweep.results, [&sweep](const SettingResult& one) {
        return fits_inputs(one.setting, sweep);
    });
}

bool is_option(const SettingResult& result, const Sweep& sweep) {
    return works(result.figures) && fits_inputs(result.setting, sweep);
}

bool qualifies(const SettingResult& result, const Sweep& sweep,
               const std::vector<lease::Want>& wants) {
    return is_option(result, sweep) && lease::is_granted(result.setting) &&
           std::ranges::all_of(wants, [&](const lease::Want& want) {
               return judge(want, result.figures, sweep.observed).met == Met::Yes;
           });
}

std::string why_now_is_unsafe(const Sweep& sweep) {
    if (!sweep.now) return "";
    if (std::string why = lease::why_unsafe(sweep.now->setting); !why.empty()) return why;
    if (const lease::Setting& now = sweep.now->setting;
        lease::is_of_own_clients(now) && now.deadline > shrink(now.lease, now.drift_bound))
        return "its deadline leaves no room for a slow clock";
    return lease::overlaps_avoidably(sweep.now->setting, sweep.drift)
               ? "with this --drift, a cut-off holder works beside the next one"
               : "";
}

bool is_only_described(const Sweep& sweep) {
    return sweep.results.size() == 1 && !sweep.now;
}

bool has_trouble(const Sweep& sweep, const std::vector<lease::Want>& wants) {
    if (says_something(sweep) || lease::outage_to_survive(wants).ns > 0 ||
        lease::pause_to_survive(wants).ns > 0)
        return true;
    // Without any stop, each setting would meet a target for losses or their effects.
    const auto is_about_losses = [](const lease::Want& want) {
        return want.metric->rare || figure_of(*want.metric) == &Figures::double_belief;
    };
    if (std::ranges::any_of(wants, is_about_losses)) return false;
    return !wants.empty() ||
           (sweep.now && (!sweep.crashes_by_default || !sweep.deploys_by_default));
}

bool advice_is_barred(const Sweep& sweep, const Conclusions& conclusions) {
    return sweep.shards > 1 || !has_trouble(sweep, conclusions.wants) || withholds_advice(sweep) ||
           lacks_rate(sweep, conclusions.wants, conclusions.answer.prices) ||
           (conclusions.checked && !conclusions.checked->consistent);
}

const SettingResult* recommended_setting(const Sweep& sweep, const Conclusions& conclusions) {
    if (advice_is_barred(sweep, conclusions)) return nullptr;
    const Answer& answer = conclusions.answer;
    if (answer.keep_now && sweep.now) return &*sweep.now;
    return answer.chosen ? &sweep.results.at(*answer.chosen) : nullptr;
}

namespace {

/// Finds the cost of a loss from which the winner no longer pleases `stays`. Goes from today's cost
/// by steps of this factor, but not beyond `limit`, and then bisects.
template <class Stays>
std::optional<BreakEven> next_break_even(const Chooser& chooser, Prices prices, double step,
                                         double limit, Stays stays) {
    double inside = prices.loss_cost_s;
    const auto winner_at = [&](double loss_cost_s) {
        prices.loss_cost_s = loss_cost_s;
        return chooser.at(prices).winner();
    };
    double outside = inside;
    while (stays(*winner_at(outside))) {
        inside = outside;
        if (step < 1 ? inside <= limit : inside >= limit) return std::nullopt;
        outside = std::max(inside, least_loss_cost_s) * step;
        outside = step < 1 ? std::max(outside, limit) : std::min(outside, limit);
    }
    for (int i = 0; i < 24; ++i) {
        const double middle = (inside + outside) / 2;
        (stays(*winner_at(middle)) ? inside : outside) = middle;
    }
    return BreakEven{inside, winner_at(outside)};
}

}  // namespace

WinningRange winning_range(const SettingResult& winner, const Sweep& sweep,
                           const Conclusions& conclusions) {
    const Prices& prices = conclusions.answer.prices;
    const Chooser chooser(sweep, conclusions.wants, prices);
    if (chooser.winner() != &winner) return {};
    const auto is_it = [&winner](const SettingResult& one) { return &one == &winner; };
    return {next_break_even(chooser, prices, 0.8, least_loss_cost_s, is_it),
            next_break_even(chooser, prices, 1.25, most_loss_cost_s, is_it)};
}

std::optional<BreakEven> deciding_price(const SettingResult& winner, const Sweep& sweep,
                                        const Conclusions& conclusions) {
    const Prices& prices = conclusions.answer.prices;
    if (prices.loss_cost_stated || prices.loss_cost_s == 0) return std::nullopt;
    const Chooser chooser(sweep, conclusions.wants, prices);
    if (chooser.winner() != &winner) return std::nullopt;
    const auto copes_alike = [&,
                              own = given_up_by(winner, sweep).size()](const SettingResult& one) {
        return given_up_by(one, sweep).size() == own;
    };
    constexpr double doubt = 10;
    const auto dearer =
        next_break_even(chooser, prices, 1.25, prices.loss_cost_s * doubt, copes_alike);
    return dearer ? dearer
                  : next_break_even(chooser, prices, 0.8, prices.loss_cost_s / doubt, copes_alike);
}

const SettingResult* better_unlisted(const Sweep& sweep, const Conclusions& conclusions) {
    constexpr double largest_share = 0.8;
    constexpr double least_saving_s = 15;
    if (sweep.unlisted.empty() || advice_is_barred(sweep, conclusions) ||
        conclusions.answer.ended_too_early)
        return nullptr;
    const Chooser chooser(sweep, conclusions.wants, conclusions.answer.prices);
    const SettingResult* listed = recommended_setting(sweep, conclusions);
    double to_beat = lease::unbounded;
    if (listed != nullptr) {
        const double cost = chooser.cost(*listed);
        to_beat = std::min(cost * largest_share, cost - least_saving_s);
    }
    const SettingResult* best = chooser.best_unlisted();
    return best != nullptr && chooser.cost(*best) < to_beat ? best : nullptr;
}

}  // namespace lockstep::advisor
