#include "scenarios/services/raft/server_settings.hpp"

#include <cstdint>

namespace lockstep::services {

server::Config server_settings(const scenario::Resolved& settings) {
    server::Config config;
    config.raft.election_min = settings.election_min;
    config.raft.election_max = settings.election_max;
    config.raft.heartbeat = settings.heartbeat;
    config.raft.pre_vote = pre_vote.in(settings);
    config.snapshot_every = settings.snapshot_every;
    config.raft.max_entries_per_append = settings.raft.append_entries;
    config.hold_max = settings.hold_max;
    config.lock_delay = settings.lock_delay;
    config.checkpoint_every = settings.checkpoint_every;
    config.limits.sessions = settings.limits.sessions;
    config.limits.locks_per_session = settings.limits.locks_per_session;
    config.limits.requests_per_session = settings.limits.requests_per_session;
    config.limits.waiters = settings.limits.waiters;
    config.pending = settings.limits.pending;
    config.limits.ended_nonces = settings.limits.ended_nonces;
    config.limits.idle_clients = settings.limits.idle_clients;
    config.raft.max_inflight_appends = settings.raft.inflight_appends;
    config.raft.max_tail_entries = settings.raft.tail_entries;
    config.raft.max_snapshot_piece = settings.raft.snapshot_piece;
    config.large_table = settings.raft.large_table;
    return config;
}

void mix_settings(server::Config& config, Duration ttl, Prng luck) {
    lock::Limits& limits = config.limits;
    for (std::uint64_t* limit :
         {&limits.sessions, &limits.locks_per_session, &limits.requests_per_session,
          &limits.waiters, &limits.ended_nonces, &limits.idle_clients, &config.pending})
        *limit += luck.below(3);
    config.raft.max_entries_per_append += luck.below(2);
    config.raft.announce_commits = luck.below(4) == 0;
    config.raft.max_inflight_appends += luck.below(2);
    config.raft.max_tail_entries += luck.below(3);
    config.busy_for = luck.between(milliseconds(1), config.busy_for);
    config.ttl_min = config.ttl_max = ttl;
    if (luck.below(4) == 0) config.raft.max_append_bytes = 64 << luck.below(4);
}

}  // namespace lockstep::services
