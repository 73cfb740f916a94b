#pragma once

#include "core/raft/replica.hpp"
#include "tests/small_worlds/demand.hpp"
#include "tests/small_worlds/fingerprint.hpp"
#include "tests/small_worlds/processes.hpp"

#include <utility>
#include <vector>

namespace lockstep::test::small_worlds {

/// Much longer than all ticks of a world, so that an election begins only as a step of its own.
inline constexpr Duration election_timeout = seconds(1'000);

inline std::vector<NodeId> first_addresses(int count) {
    std::vector<NodeId> addresses(count);
    for (int process = 0; process < count; ++process) addresses[process] = address_of(process);
    return addresses;
}

inline raft::Config replica_config(int self, int replicas, Duration heartbeat) {
    return {.self = address_of(self),
            .members = first_addresses(replicas),
            .election_min = election_timeout,
            .election_max = election_timeout,
            .heartbeat = heartbeat,
            .max_inflight_appends = 4,
            .max_tail_entries = 0};  // so that a peer soon needs a snapshot
}

/// The clock and the disk of a replica. The disk writes whole records, in order.
struct Machine {
    LocalTime now = start_time;
    raft::Stored disk;
    std::vector<raft::Persist> unsynced;
    PersistId synced;

    void write(std::vector<raft::Persist>& records) {
        for (raft::Persist& record : records) unsynced.push_back(std::move(record));
    }

    /// Makes the oldest unsynced record durable.
    PersistId sync() {
        const raft::Persist& record = unsynced.front();
        if (record.has_hard) {
            const bool keeps_vote = !disk.hard.vote || record.hard.vote == disk.hard.vote;
            SMALL_WORLD_DEMAND(
                "one-vote-per-term",
                record.hard.term == disk.hard.term ? keeps_vote : record.hard.term > disk.hard.term,
                "the write takes back term {} or its vote", disk.hard.term.value);
            disk.hard = record.hard;
        }
        if (record.rewrite) disk = {disk.hard, record.snapshot, {}};
        if (record.truncate_from)
            std::erase_if(disk.entries,
                          [&](const auto& entry) { return entry.index >= record.truncate_from; });
        disk.entries.append_range(record.entries);
        synced = record.id;
        unsynced.erase(unsynced.begin());
        return synced;
    }

    void crash() {
        unsynced.clear();
        synced = {};
    }

    /// A follower refuses to vote while it trusts its leader. A refusal is no more dangerous than
    /// a lost request, so the follower's clock first jumps far beyond that trust.
    void before_receiving(const raft::Message& message, const raft::Replica& replica) {
        const auto* request = std::get_if<raft::VoteRequest>(&message);
        const auto* follower = std::get_if<raft::Follower>(&replica.role());
        if (request == nullptr || follower == nullptr || request->term < replica.term()) return;
        if (follower->leader && now - follower->heard_at < election_timeout)
            now = now + election_timeout * 10;
    }

    StateReader reader() const {
        StateReader reader;
        reader.now = now;
        reader.synced = synced;
        return reader;
    }
};

}  // namespace lockstep::test::small_worlds
