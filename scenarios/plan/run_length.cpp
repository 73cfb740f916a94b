#include "scenarios/plan/run_length.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/plan/injections.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace lockstep::scenario {
namespace {

Duration within_limits(Duration span) {
    return std::clamp(span, Duration{}, limits::longest);
}

/// The longest time that one iteration (turn) of a worker's loop can take. A typical iteration
/// idles for a while, and then holds the lock.
struct Turn {
    Duration length;
    const char* longest_key = "";  ///< the scenario key that adds the most to `length`

    void add(const char* key, Duration part) {
        if (within_limits(part) > length) longest_key = key;
        length += within_limits(part);
    }
};

/// True if the elected worker is meant to keep its lock until a fault hits. The run can then be
/// shorter than `workload.hold`. Returns false if the scenario simulates the bug ReleasesEarly or
/// ReusesState, because those bugs appear only when the worker releases its lock voluntarily.
bool has_lasting_leader(const Scenario& scenario) {
    const Mistake mistake = scenario.workload.mistake;
    return scenario.workload.kind == WorkloadKind::Election &&
           (scenario.swarm || !scenario.faults.empty() || !scenario.operations.empty()) &&
           mistake != Mistake::ReleasesEarly && mistake != Mistake::ReusesState;
}

/// Returns the longest time that one iteration of a built-in worker's loop can take. The length is
/// zero if there are no clients, or if they run a user's own code, whose timing is unknown.
Turn turn_of(const Scenario& scenario) {
    using enum WorkloadKind;
    const Workload& workload = scenario.workload;
    Turn turn;
    if (!workload.worker.empty() || scenario.cluster.clients == 0) return turn;
    const bool ticks = workload.kind == Cron || workload.kind == Herd;
    if (!ticks) turn.add("workload.think", workload.think.max);
    if (ticks || workload.kind == Election) turn.add("workload.period", workload.period);
    if (workload.kind == Drain) {
        turn.add("workload.stop_every", workload.stop_every);
        turn.add("workload.drain", workload.drain);
    }
    const std::int64_t holds = workload.kind == Append ? std::min(workload.writes, 1'000U) : 1;
    if (!has_lasting_leader(scenario))
        turn.add("workload.hold", within_limits(workload.hold.max) * holds);
    else if (const Duration limit = scenario.lease.hold_max.value_or(Duration{});
             limit.ns > 0 && limit < workload.hold.max)
        turn.add("lease.hold_max", limit);
    return turn;
}

/// Returns the longest run that stays within the simulator's limits on steps and random faults.
Duration longest_affordable(const Scenario& scenario) {
    constexpr std::int64_t heartbeats = 30'000'000;
    const std::int64_t replicas =
        std::int64_t{std::clamp(scenario.cluster.servers, 1U, limits::servers)} *
        std::clamp(scenario.cluster.shards, 1U, limits::shards);
    const Duration heartbeat = std::clamp(scenario.raft.heartbeat, milliseconds(1), seconds(10));
    return std::min(heartbeat * (heartbeats / replicas),
                    scenario.swarm ? seconds(21'600) : limits::longest);
}

/// Returns the `run.faults_for` that the workload needs. The run must be long enough for:
/// - three iterations of a worker's loop,
/// - three leases, and
/// - one iteration plus one lease after `end_of_faults`.
Duration time_for_workload(const Scenario& scenario, Duration end_of_faults) {
    const Duration turn = turn_of(scenario).length;
    if (turn == Duration{}) return {};
    const Duration lease = within_limits(scenario.lease.ttl.max);
    // With Budget::Recoverable, the run continues for at least two leases after `faults_for`: one
    // without faults, and one for the workers to finish. So `faults_for` can be that much shorter.
    const Duration later = scenario.run.budget == Budget::Recoverable ? lease : Duration{};
    return std::min(
        std::max({turn * 3, lease * 3 - later * 2, end_of_faults + turn + lease - later * 2}),
        longest_affordable(scenario));
}

Duration time_for_listed_values(const Scenario& scenario) {
    constexpr Duration for_an_instant = seconds(1);  // what does not last must still begin in time
    Duration needed;
    for (const sim::Fault& fault : scenario.faults) {
        const Duration lasts = fault.duration > Duration{} ? fault.duration : for_an_instant;
        const Duration waits =
            std::max(longest_wait_for_point(scenario, fault),
                     fault.trigger ? within_limits(fault.trigger->within) : Duration{});
        needed = std::max(needed, within_limits(fault.start) + within_limits(lasts) + waits);
    }
    for (const Operation& operation : scenario.operations)
        needed = std::max(needed, within_limits(operation.at) + for_an_instant);
    needed = std::max(needed, time_for_workload(scenario, needed));
    // Random pauses last up to two leases. Patterns and users' workers fit their own times.
    if (scenario.swarm && !scenario.swarm->patterns && scenario.workload.worker.empty())
        needed = std::max(needed, within_limits(scenario.lease.ttl.max) * 3);
    return within_limits(needed);
}

/// Sets the key to the choice's longest time. Does nothing if its values are no times.
void take_longest(Scenario& scenario, const Choice& choice) {
    std::optional<Duration> longest;
    for (const std::string& value : choice.values)
        if (DurationRange range; parse(value, range))
            longest = std::max(longest.value_or(range.max), range.max);
    if (longest) (void)set_value(scenario, choice.key, text_of(*longest));
}

Scenario with_longest_times(Scenario scenario) {
    for (const Choice& choice : std::exchange(scenario.draws, {})) take_longest(scenario, choice);
    return scenario;
}

Duration in_whole_seconds(Duration span) {
    return seconds((span.ns + seconds(1).ns - 1) / seconds(1).ns);
}

}  // namespace

Duration time_for_faults(const Scenario& scenario) {
    return time_for_listed_values(with_longest_times(scenario));
}

std::string short_run_warning(const Scenario& scenario) {
    const Scenario longest = with_longest_times(scenario);
    const Turn turn = turn_of(longest);
    if (scenario.repro || turn.length == Duration{}) return "";
    Duration working = longest.run.faults_for;
    if (longest.run.budget == Budget::Recoverable)
        working += longest.run.quiet.value_or(shortest_quiet(longest));
    const Duration lease = longest.lease.ttl.max;
    const bool lacks_turns = working < turn.length * 2;
    if (!lacks_turns && working >= lease) return "";
    const Duration enough = in_whole_seconds(std::max(turn.length, lease) * 3);
    return fmt::format(
        "the run is too short for its workload: the workers stop after {}, but {} {} ({}). {}",
        text_of(in_whole_seconds(working)), lacks_turns ? "two turns can take" : "a lease lasts",
        text_of(in_whole_seconds(lacks_turns ? turn.length * 2 : lease)),
        lacks_turns ? turn.longest_key : "lease.ttl",
        enough > limits::longest ? "Shorten that time"
                                 : "Set run.faults_for to at least " + text_of(enough));
}

Duration longest_work(const Workload& workload) {
    return workload.kind == WorkloadKind::Election ? workload.period : workload.hold.max;
}

Duration longest_rest(const Workload& workload) {
    const bool ticks = workload.kind == WorkloadKind::Cron || workload.kind == WorkloadKind::Herd;
    return ticks ? workload.period : workload.think.max;
}

Duration longest_delay_after_tick(const Workload& workload) {
    return workload.kind == WorkloadKind::Cron ? workload.period / 4 : Duration{};
}

Duration time_for_checks(const Scenario& scenario) {
    const Workload& workload = scenario.workload;
    Duration needed;
    // A worker may learn of a loss one lease after the last fault. It rests, and then asks again.
    if (workload.served_within)
        needed = scenario.lease.ttl.max + longest_rest(workload) + *workload.served_within +
                 scenario.run.slack;
    // The run must last long enough to miss `work_within` after a lease and one whole turn.
    if (workload.work_within)
        needed = std::max(needed, scenario.lease.ttl.max + longest_rest(workload) +
                                      longest_delay_after_tick(workload) + longest_work(workload) +
                                      *workload.work_within + scenario.run.slack);
    // An idle holder shows only when its next write is overdue.
    if (workload.protects_holders())
        needed = std::max(needed, shortest_quiet(scenario) +
                                      stretch(longest_work(workload) +
                                                  workload.request_timeout.value_or(Duration{}),
                                              scenario.lease.drift_bound));
    return needed;
}

void make_room(Scenario& scenario) {
    if (scenario.repro || std::ranges::contains(scenario.draws, "run.faults_for", &Choice::key))
        return;
    scenario.run.faults_for =
        std::max(scenario.run.faults_for, in_whole_seconds(time_for_faults(scenario)));
}

}  // namespace lockstep::scenario
