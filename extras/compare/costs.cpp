#include "extras/compare/costs.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>

namespace lockstep::compare {
namespace {

double seconds_of(Duration span) {
    return static_cast<double>(span.ns) / 1e9;
}

/// How many clients wait for the lock while the hand-overs of the table are measured.
constexpr std::array<std::uint32_t, 3> usual_queues{1, 50, 500};

/// Each worker has a session of its own. After a release, it pauses for 500 ms, so that the others
/// get the lock. Meanwhile, about five workers of a long queue are missing. If only one waits, the
/// lock is held for longer than the pause, so that it does wait. The lease is so long that no
/// session must be renewed. There is a leader before anybody asks: some clients repeat a request
/// without an answer only after ten seconds.
std::vector<std::string> queue_of(std::uint32_t waiters) {
    const bool one = waiters == 1;
    return {fmt::format("cluster.clients={}", one ? 2 : 5),
            fmt::format("cluster.sessions={}", one ? 1 : waiters / 5 + 1),
            "workload.think=500ms",
            one ? "workload.hold=1s" : "workload.hold=100ms",
            "lease.ttl=10m",
            "raft.election_timeout_min=250ms",
            "raft.election_timeout_max=400ms",
            fmt::format("run.faults_for={}", one ? "60s" : "5s"),
            "run.budget=unlimited"};
}

/// Returns a number of clients that can share the sessions evenly. For some numbers there is none.
/// Then the clients have a few sessions too many.
std::uint32_t clients_with(std::uint32_t sessions) {
    constexpr std::uint32_t most_clients = 26;
    constexpr std::uint32_t most_sessions = 200;  // of one client
    const std::uint32_t fewest = (sessions + most_sessions - 1) / most_sessions;
    for (std::uint32_t clients = fewest; clients <= most_clients; ++clients)
        if (sessions % clients == 0) return clients;
    return fewest;
}

/// A queue in which so many clients wait at each release, or a few more (see clients_with). The old
/// holder joins the queue again only half a second later, when all others have heard of the
/// release. So the notices that it causes itself do not count.
std::vector<std::string> steady_queue_of(std::uint32_t waiters) {
    const std::uint32_t workers = waiters + 1;
    const std::uint32_t clients = clients_with(workers);
    std::vector<std::string> sets = queue_of(waiters);
    sets.insert(sets.end(), {fmt::format("cluster.clients={}", clients),
                             fmt::format("cluster.sessions={}", (workers + clients - 1) / clients),
                             "workload.hold=1s", "run.faults_for=10s"});
    return sets;
}

Effort run_for_effort(const scenario::Scenario& scenario, std::uint64_t seed,
                      std::optional<sim::SimTime> until) {
    EffortMeter meter(scenario.cluster.servers,
                      std::size_t{scenario.cluster.clients} * scenario.cluster.sessions);
    harness::RunOptions options;
    options.observer = &meter;
    options.observe_io = true;
    options.until = until;
    return meter.effort(sim::SimTime{} + harness::run(scenario, seed, options).simulated);
}

}  // namespace

Duration Costs::normal_vacancy(const Experiment& experiment) const {
    const Scale& scale = experiment.scale();
    if (experiment.trouble() != nullptr && experiment.trouble()->needs_no_takeover)
        return std::max(scale.takeover - scale.lease / 2, seconds(5));
    if (scale.lease != crash.lease.ttl.max) return scale.takeover * 2;
    const std::int64_t longest = crashes.empty() ? 0 : *std::ranges::max_element(crashes);
    return std::max(Duration{longest}, crash.lease.ttl.max) * 2;
}

double Costs::messages_per_turn(const Effort& effort) const {
    if (effort.turns == 0) return 0;
    const double idle = static_cast<double>(alone.idle.value_or(0)) * seconds_of(effort.counted);
    return std::max(0.0, static_cast<double>(effort.messages) - idle) /
           static_cast<double>(effort.turns);
}

double Costs::syncs_per_turn(const Effort& effort) const {
    return effort.turns == 0
               ? 0
               : static_cast<double>(effort.syncs) / static_cast<double>(effort.turns);
}

std::int64_t percentile(std::vector<std::int64_t> values, double share) {
    if (values.empty()) return 0;
    const double rank = std::ceil(share * static_cast<double>(values.size()));
    const auto at = std::clamp<std::int64_t>(static_cast<std::int64_t>(rank) - 1, 0,
                                             static_cast<std::int64_t>(values.size()) - 1);
    std::nth_element(values.begin(), values.begin() + at, values.end());
    return values[static_cast<std::size_t>(at)];
}

Result<Costs> costs_of(const Row& row, const std::vector<std::string>& sets,
                       const std::vector<std::uint32_t>& waiters) {
    const std::vector<std::string> base = together(row.sets(), service_sets(sets));
    Costs costs;
    const auto load = [&](const char* name, const std::vector<std::string>& changes) {
        return harness::load_scenario(name, together(base, changes));
    };
    const auto crash = Experiment::of(row, crash_scenario, service_sets(sets));
    if (!crash) return crash.error();
    costs.crash = crash.value().at(0);
    auto alone = load(calm_scenario, together(row.lease_sets(sets), {"cluster.clients=1"}));
    if (!alone) return alone.error();
    costs.alone_scenario = std::move(alone).value();
    const auto add = [&](std::uint32_t length,
                         const std::vector<std::string>& changes) -> Result<void> {
        auto queue = load(calm_scenario, changes);
        if (!queue) return queue.error();
        costs.queues.push_back({length, std::move(queue).value(), {}});
        return {};
    };
    if (waiters.empty())
        for (const std::uint32_t length : usual_queues)
            if (const auto added = add(length, queue_of(length)); !added) return added.error();
    for (const std::uint32_t length : waiters) {
        if (const auto added = add(length, steady_queue_of(length)); !added) return added.error();
        Queue& queue = costs.queues.back();
        queue.waiters = queue.scenario.cluster.clients * queue.scenario.cluster.sessions - 1;
    }
    return costs;
}

Effort run_alone(const scenario::Scenario& scenario, std::uint64_t seed) {
    return run_for_effort(scenario, seed, std::nullopt);
}

// At the end of a whole run, everybody in the queue would get the lock once more. That takes longer
// than everything before, and is not measured.
Effort run_queue(const scenario::Scenario& scenario, std::uint64_t seed) {
    return run_for_effort(scenario, seed, sim::SimTime{} + scenario.run.faults_for);
}

}  // namespace lockstep::compare
