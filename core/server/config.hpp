#pragma once

#include "core/lock/command.hpp"
#include "core/raft/types.hpp"

#include <cstdint>
#include <optional>

namespace lockstep::server {

/// The highest `ttl_max` that lockstepd can be started with.
inline constexpr Duration longest_ttl_max = seconds(604'800);

struct Config {
    raft::Config raft;
    Duration ttl_min = milliseconds(100);  ///< lower limit for the TTL that a client asks for
    Duration ttl_max = seconds(3600);      ///< upper limit
    /// Applied entries between two snapshots. A table with more than `large_table` sessions and
    /// locks waits for at least one entry for each of them.
    std::uint64_t snapshot_every = 2'000;
    /// The longest time for which one grant may be held. Zero means no limit. A session keeps the
    /// value of the leader that opened it, because its client relies on that value.
    Duration hold_max{};
    /// How long nobody gets a lock after its holder's lease expired. Zero means no delay.
    Duration lock_delay{};
    /// How often the leader writes the remaining time of the leases into the log. std::nullopt
    /// means never.
    std::optional<Duration> checkpoint_every;
    lock::Limits limits;  ///< apply from when this server begins to lead
    /// The highest number of unanswered requests. A leader answers further requests with Busy.
    /// Beyond this number, each session may still have one renewal open.
    std::uint64_t pending = 4'096;
    Duration busy_for = milliseconds(100);  ///< how long a client should wait after Busy
    /// Other leaders hand leadership to this server while it keeps up, which spreads the leaders of
    /// several groups. If it is no voter, its id chooses one. Zero: any leader stays.
    NodeId preferred_leader{};
    /// The snapshot of such a table has about 80 KB. That of a larger one is taken in slices of so
    /// many sessions, locks and callers, between which the server does its other work.
    std::uint64_t large_table = 4'096;
    /// Applied commands with so many bytes make a snapshot due, however few they are.
    std::uint64_t log_bytes = std::uint64_t{64} << 20;
    /// While lock::Table::text_bytes() is so high, the table takes no new session, and no order
    /// adds a lock. Requests that are in the log already can still exceed it.
    std::uint64_t text_bytes = UINT64_MAX;
    /// After an election, all leases of one length are due together. A leader proposes the expiry
    /// of so many sessions, or locks of large ones, and then waits until they are applied.
    std::uint64_t expiries_at_once = 1'024;
};

}  // namespace lockstep::server
