#include "scenarios/workable_times.hpp"

#include <array>

namespace lockstep::scenario {

std::optional<Objection> refuse_times(const Scenario& scenario) {
    const Lease& lease = scenario.lease;
    const RaftSettings& raft = scenario.raft;
    const Duration message = scenario.network.delay.max + scenario.network.per_kib;
    const Duration sync = scenario.disk.sync.max + scenario.disk.per_kib;
    const Duration request = message * 4 + sync * 2 + scenario.cluster.timer_resolution;
    const auto usable = [&](Duration span) {
        return shrink(span, lease.drift_bound) - lease.margin;
    };
    const Duration whole_run =
        scenario.run.faults_for + lease.ttl.max +
        (scenario.run.budget == Budget::Recoverable ? shortest_quiet(scenario) : Duration());
    struct Rule {
        const char* key;
        bool kept;
        const char* expected;
    };
    const std::array rules{
        Rule{"lease.ttl", usable(lease.ttl.min) >= lease.ttl.min / 3 + request * 3,
             "expected a lease that leaves time for three requests after a renewal is due"},
        Rule{"lease.hold_max", !lease.hold_max || usable(*lease.hold_max) >= request * 4,
             "expected at least the time of four requests"},
        Rule{"raft.election_timeout_min", raft.election_min.min >= raft.heartbeat * 3 + request * 2,
             "expected at least the time of three heartbeats and two requests"},
        Rule{
            "raft.election_timeout_max",
            raft.election_max.min - raft.election_min.max >= request * 4,
            "expected timeouts that differ by the time of four requests, or votes are often split"},
        Rule{"raft.heartbeat", whole_run <= raft.heartbeat * 2'000,
             "expected at most 2,000 heartbeats in a run"},
        Rule{
            "workload.think",
            whole_run <= (scenario.workload.think.max + scenario.workload.hold.max + request) * 600,
            "expected at most 600 turns of a worker in a run"},
        Rule{"lease.checkpoint_every",
             !lease.checkpoint_every || (*lease.checkpoint_every >= request &&
                                         whole_run <= *lease.checkpoint_every * 1'000),
             "expected at least the time of a request, and at most 1,000 checkpoints in a run"},
    };
    for (const Rule& rule : rules)
        if (!rule.kept) return Objection{rule.key, rule.expected};
    return std::nullopt;
}

}  // namespace lockstep::scenario
