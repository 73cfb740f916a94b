#include "tools/testing/explore/stretch.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <string_view>

namespace lockstep::tools::testing {
namespace {

/// A run may be this many times as long as the scenario says before the service is slowed.
constexpr std::int64_t cheap_stretch = 3;
constexpr Duration longest_rest = seconds(10);  // in the catalogue

std::string ms_text(Duration time) {
    return fmt::format("{}ms", time.ns / million);
}

bool has_set(const Plan& plan, std::string_view beginning) {
    return std::ranges::any_of(plan.changes.settings,
                               [&](const std::string& set) { return set.starts_with(beginning); });
}

void slow_down(const scenario::Scenario& scenario, std::int64_t factor,
               std::vector<std::string>& sets) {
    const auto add = [&](const char* key, const scenario::DurationRange& range) {
        sets.push_back(fmt::format("{}={}..{}", key, ms_text(range.min * factor),
                                   ms_text(range.max * factor)));
    };
    add("lease.ttl", scenario.lease.ttl);
    add("raft.election_timeout_min", scenario.raft.election_min);
    add("raft.election_timeout_max", scenario.raft.election_max);
    add("workload.think", scenario.workload.think);
    sets.push_back("raft.heartbeat=" + ms_text(scenario.raft.heartbeat * factor));
    sets.emplace_back("lease.checkpoint_every=off");
    if (const auto renew = scenario.lease.renew_every)
        sets.push_back("lease.renew_every=" + ms_text(*renew * factor));
}

}  // namespace

Duration time_for_goals(const Plan& plan, const Pace& pace) {
    const auto turns_each = static_cast<std::int64_t>(pace.turns_to_goals / plan.turns.size() + 1);
    return pace.time_to_goals * 2 + longest_rest * turns_each;
}

std::vector<std::string> stretched(const scenario::Scenario& scenario, const Plan& plan,
                                   const Pace& pace, bool slows_service) {
    std::vector<std::string> sets;
    const Duration usual = scenario.run.faults_for;
    if (!scenario.swarm || has_set(plan, "run.") || usual.ns == 0) return sets;
    // Beside listed faults, the drawn ones are not thinned out.
    const Duration longest =
        scenario.faults.empty() ? scenario::limits::longest / 4 : usual * cheap_stretch;
    const Duration needed = std::min(pace.enough_work * 3 / 2, longest);
    if (needed > usual) sets.push_back("run.faults_for=" + ms_text(needed));
    const bool may_slow = slows_service && scenario.faults.empty() && !has_set(plan, "lease.") &&
                          !has_set(plan, "raft.") && !has_set(plan, "workload.") &&
                          (scenario.service == "raft" || scenario.service == "lockstepd");
    const std::int64_t factor = may_slow ? needed.ns / usual.ns / cheap_stretch : 1;
    if (factor > 1) slow_down(scenario, factor, sets);
    // The shortest quiet period is about as long as the scenario's faults.
    const Duration shortest = usual * 2 * std::max<std::int64_t>(factor, 1);
    if (pace.turns_to_goals > 0 && scenario.run.budget == scenario::Budget::Recoverable)
        sets.push_back("run.quiet=" + ms_text(std::max(shortest, time_for_goals(plan, pace))));
    return sets;
}

}  // namespace lockstep::tools::testing
