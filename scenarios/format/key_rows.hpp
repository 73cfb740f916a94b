#pragma once

#include "scenarios/format/scenario.hpp"
#include "scenarios/format/scenario_spelling.hpp"

#include <cstdint>

/// Declares each plain key of a scenario in one row: its name, its member and its range. Reading,
/// writing, --set and the check of ranges all visit these rows, so a new key needs no other code
/// here. Rules that involve several keys are in scenario_check.cpp.
///
/// `s` is a Scenario, which is const for writing. Files list the keys in the order of the rows.
namespace lockstep::scenario::key_rows {

using spelling::OrAuto;
using spelling::OrForever;
using spelling::OrOff;

/// A range includes both of its ends. It does not apply to words such as `auto` and `off`.
struct Counts {
    std::uint64_t least;
    std::uint64_t most;
};
struct Times {
    Duration least;
    Duration most;
};
/// Ends at the longest lease that the scenario's service allows.
struct LeaseTimes {
    Duration least{};
};
struct Shares {
    std::int64_t most_ppm = million;
};
/// The key is written only if it is set. Give this to each new key: older repros lack the key, and
/// writing it would change their checksums.
struct IfSet {};

inline constexpr Duration an_hour = seconds(3'600);

void visit_cluster(auto& s, auto&& f) {
    f("name", s.name);
    f("service", s.service);
    f("cluster.servers", s.cluster.servers);
    f("cluster.clients", s.cluster.clients, Counts{0, limits::fleet});
    f("cluster.locks", s.cluster.locks, Counts{1, limits::locks});
    f("cluster.sessions", s.cluster.sessions, Counts{1, limits::sessions});
    f("cluster.rude_clients", s.cluster.rude_clients, Counts{0, limits::clients});
    f("cluster.zones", s.cluster.zones, Counts{0, limits::zones});
    f("cluster.timer_resolution", s.cluster.timer_resolution, Times{{}, seconds(1)});
    f("cluster.mixed_settings", s.cluster.mixed_settings);
    f("cluster.shards", s.cluster.shards);
    f("cluster.group_size", s.cluster.group_size);
    f("cluster.spares", s.cluster.spares);
    f("cluster.message_cost", s.cluster.message_cost, Times{{}, seconds(1)}, IfSet{});
    f("cluster.age", s.cluster.age, Counts{0, limits::age}, IfSet{});
}

void visit_lease(auto& s, auto&& f) {
    f("lease.ttl", s.lease.ttl, LeaseTimes{milliseconds(100)});
    f("lease.renew_every", OrAuto{s.lease.renew_every});
    f("lease.drift_bound", s.lease.drift_bound, Shares{500'000});
    f("lease.margin", s.lease.margin, LeaseTimes{});
    f("lease.checkpoint_every", OrOff{s.lease.checkpoint_every}, LeaseTimes{milliseconds(10)});
    f("lease.lock_delay", OrOff{s.lease.lock_delay}, LeaseTimes{milliseconds(1)});
    f("lease.hold_max", OrOff{s.lease.hold_max}, LeaseTimes{milliseconds(1)});
}

void visit_raft(auto& s, auto&& f) {
    f("raft.election_timeout_min", s.raft.election_min, Times{milliseconds(1), an_hour});
    f("raft.election_timeout_max", s.raft.election_max, Times{milliseconds(1), an_hour});
    f("raft.heartbeat", s.raft.heartbeat);
    f("raft.snapshot_every", s.raft.snapshot_every, Counts{1, 1'000'000'000});
    f("raft.append_entries", s.raft.append_entries, Counts{1, 10'000});
    f("raft.inflight_appends", s.raft.inflight_appends, Counts{1, 10'000});
    f("raft.tail_entries", s.raft.tail_entries, Counts{0, 1'000'000});
    f("raft.snapshot_piece", s.raft.snapshot_piece, Counts{16, 1'000'000'000});
    f("raft.large_table", s.raft.large_table, Counts{0, 1'000'000'000});
}

void visit_limits(auto& s, auto&& f) {
    f("limits.sessions", s.limits.sessions, Counts{1, 1'000'000});
    f("limits.locks_per_session", s.limits.locks_per_session, Counts{1, 1'000'000});
    f("limits.requests_per_session", s.limits.requests_per_session, Counts{1, 1'000'000});
    f("limits.waiters", s.limits.waiters, Counts{0, 1'000'000});
    f("limits.pending", s.limits.pending, Counts{1, 1'000'000});
    f("limits.ended_nonces", s.limits.ended_nonces, Counts{1, 1'000});
    f("limits.idle_clients", s.limits.idle_clients, Counts{0, 1'000'000});
}

void visit_surroundings(auto& s, auto&& f) {
    f("resource.kind", s.resource.kind);
    f("resource.fencing", s.resource.fencing);
    f("network.server_links", s.network.server_links);
    f("network.client_links", s.network.client_links);
    f("network.delay", s.network.delay, Times{{}, an_hour});
    f("network.tail_chance", s.network.tail_chance, Shares{});
    f("network.tail", s.network.tail, Times{{}, an_hour});
    f("network.loss", s.network.loss);
    f("network.duplicate", s.network.duplicate, Shares{});
    f("network.reorder", s.network.reorder, Shares{});
    f("network.connection_timeout", s.network.connection_timeout, Times{milliseconds(1), an_hour});
    f("network.per_kib", s.network.per_kib, Times{{}, seconds(1)});
    f("disk.sync", s.disk.sync, Times{{}, an_hour});
    f("disk.per_kib", s.disk.per_kib, Times{{}, seconds(1)});
}

void visit_workload(auto& s, auto&& f) {
    f("workload.kind", s.workload.kind);
    f("workload.think", s.workload.think, Times{{}, limits::longest});
    f("workload.hold", s.workload.hold, Times{{}, limits::longest});
    f("workload.wait_max", OrForever{s.workload.wait_max});
    f("workload.mistake", s.workload.mistake);
    f("workload.request_timeout", OrAuto{s.workload.request_timeout},
      Times{milliseconds(1), limits::longest});
    f("workload.served_within", OrOff{s.workload.served_within}, LeaseTimes{milliseconds(1)});
    f("workload.period", s.workload.period, Times{milliseconds(1), limits::longest});
    f("workload.writes", s.workload.writes, Counts{1, 1'000});
    f("workload.drain", s.workload.drain, Times{{}, limits::longest});
    f("workload.stop_every", s.workload.stop_every, Times{milliseconds(1), limits::longest});
    f("workload.worker", s.workload.worker, IfSet{});
    f("workload.locks_at_once", s.workload.locks_at_once, Counts{0, limits::locks}, IfSet{});
    f("workload.must_survive", s.workload.must_survive, IfSet{});
    f("workload.no_interruptions", s.workload.no_interruptions, IfSet{});
    f("workload.work_within", OrOff{s.workload.work_within},
      Times{milliseconds(1), limits::longest}, IfSet{});
}

void visit_run(auto& s, auto&& f) {
    f("run.exact_times", s.run.exact_times, IfSet{});
    f("run.faults_for", s.run.faults_for, Times{milliseconds(1), limits::longest});
    f("run.quiet", OrAuto{s.run.quiet});
    f("run.slack", s.run.slack, Times{{}, an_hour});
    f("run.budget", s.run.budget);
    f("run.wire_codec", s.run.wire_codec);
    f("run.audits", s.run.audits);
    f("marks.required", s.required_marks);
}

void visit_all(auto& s, auto&& f) {
    visit_cluster(s, f);
    visit_lease(s, f);
    visit_raft(s, f);
    visit_limits(s, f);
    visit_surroundings(s, f);
    visit_workload(s, f);
    visit_run(s, f);
}

}  // namespace lockstep::scenario::key_rows
