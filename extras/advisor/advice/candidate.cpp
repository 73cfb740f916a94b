#include "extras/advisor/advice/candidate.hpp"

#include "extras/advisor/advice/allowance.hpp"
#include "extras/advisor/model/expectation.hpp"
#include "tools/lease/settings/grid.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>

namespace lockstep::advisor {

Candidate candidate_of(const SettingResult& result, const Sweep& sweep, bool allowance) {
    const Expected expected = result.expected.value_or(Expected{});
    // The search compares settings before they are simulated.
    const double losses =
        result.simulated.ns > 0 || !result.expected ? result.figures.losses.value : expected.losses;
    const double with_margin = losses + expected.losses_with_margin - expected.losses;
    const double unseen =
        unseen_losses(result.setting, sweep) + unseen_by_margin(losses, with_margin);
    return {&result,
            losses,
            allowance ? unseen : 0,
            crash_wait(result),
            deploy_wait(result),
            pause_survived(result),
            outage_survived(result),
            sweep.searched ? lease::surcharge_of(result.setting) : 1,
            with_margin};
}

double choice_cost(const Candidate& one, const Prices& prices) {
    return prices.crashes_a_month * one.crash_wait + prices.deploys_a_month * one.deploy_wait +
           (one.losses + one.unseen) * prices.loss_cost_s;
}

bool is_better_throughout(const Candidate& one, const Candidate& other) {
    return one.pause_survived > other.pause_survived &&
           one.outage_survived > other.outage_survived && one.crash_wait <= other.crash_wait &&
           one.losses <= other.losses;
}

double crash_wait(const SettingResult& result) {
    constexpr double beyond_chance = 0.95;
    const Figure& simulated = result.figures.crash_mean;
    if (!result.expected) return simulated.value;
    return std::max(result.expected->crash_wait_s, beyond_chance * simulated.simulation.low);
}

double deploy_wait(const SettingResult& result) {
    if (!lease::releases_at_exit(result.setting)) return crash_wait(result);
    return result.expected ? result.expected->deploy_wait_s : result.figures.release_p50.value;
}

double pause_survived(const SettingResult& result) {
    return result.expected ? result.expected->pause_borne_s
                           : pause_borne_s(result.setting, {}, usual_answer({}));
}

double outage_survived(const SettingResult& result) {
    return std::min(lease::in_seconds(result.figures.outage_borne), pause_survived(result));
}

}  // namespace lockstep::advisor
