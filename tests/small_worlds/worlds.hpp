#pragma once

#include "core/resource/types.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// Runs the real core in three small worlds. A search tries every sequence of steps within its
/// bounds. A walk draws larger bounds and one sequence from a seed. tests/README.md says what
/// the worlds leave out.
namespace lockstep::test::small_worlds {

/// Servers, clients and a store, with one lock. Each client opens a session and asks for the lock.
/// Times are in ticks, and zero turns a feature off.
struct ServiceBounds {
    int servers = 1;
    int clients = 2;
    int faults = 1;
    int ticks = 5;
    int calls = 0;   ///< further opens, acquires, releases and closes, of all clients together
    int writes = 1;  ///< to the store, for each grant
    int lease = 3;
    int hold_max = 0;
    int lock_delay = 0;
    int checkpoint_every = 0;
    int snapshot_every = 1'000;  ///< in entries
    int renewals_kept = 16;
    bool tight_limits = false;  ///< tiny batches, pieces of snapshots, and queues of requests
    int clock_percent = 75;     ///< the rate of the clients' clocks; the drift bound allows 75
    resource::Fencing fencing = resource::Fencing::Fenced;
    bool checks_deadlines = true;  ///< if not, a wrong deadline shows only in may_act()
};

/// A lock table. Only the number of different requests is bounded, and not that of their copies.
struct TableBounds {
    std::vector<std::size_t> requests;  ///< the acquires and releases of each session
    std::uint32_t locks = 1;
    bool compares_histories = false;  ///< tests the fingerprint, and multiplies the time
};

/// Three replicas. The numbers are totals for all of them.
struct RaftBounds {
    int campaigns = 2;
    int commands = 0;  ///< besides the entry with which each leader begins
    int heartbeats = 0;
    int reads = 0;
    int snapshots = 0;
    int crashes = 0;
    int entries_per_append = 64;
    bool slow_disks = false;  ///< a sync is a step of its own, and a crash can come before it
    bool pre_vote = false;
    bool omits_outbox = false;  ///< see StateReader
    std::size_t max_states = 4'000'000;
};

/// Shows that a world did what its test is meant to cover.
struct Reached {
    // The highest values in any state:
    std::size_t waiters = 0;
    std::size_t sessions = 0;  ///< of one client
    std::uint64_t writes = 0;  ///< under one token
    Term committing_term;
    // How often the service saw each of these:
    std::size_t may_act = 0;
    std::size_t expired_holders = 0;
    std::size_t later_holders = 0;  ///< grants after the first
    std::size_t refused_writes = 0;
};

struct Result {
    std::string violated;               ///< the name of the check that failed, or empty
    std::string story;                  ///< the bounds, the steps and the violation, in words
    std::optional<std::uint64_t> seed;  ///< of the last walk
    std::size_t states = 0;
    Reached reached;
};

Result search(const ServiceBounds& bounds);
Result search(const TableBounds& bounds);
Result search(const RaftBounds& bounds);

/// Each makes one walk for each seed, and stops at the first violation.
Result walk_service(std::uint64_t first_seed, int walks);
Result walk_table(std::uint64_t first_seed, int walks);
Result walk_raft(std::uint64_t first_seed, int walks);

}  // namespace lockstep::test::small_worlds
