#pragma once

#include "core/base/strong.hpp"

/// Events of a Raft replica. Properties judge a replica only by its events. Each event is trivially
/// copyable and has at most 56 bytes. `visit` passes the name and value of each field, in order, to
/// digests and printers.
namespace lockstep::events {

enum class StepDownReason : std::uint8_t {
    HigherTerm,
    QuorumLost,
    DiskHangs,
    CannotCommit,
    Removed
};

/// The replica won an election. Its log ends at `last_index`, and `last_hash` is the hash of the
/// log up to there.
struct BecameLeader {
    static constexpr const char* name = "became-leader";
    Term term;
    LogIndex last_index;
    std::uint64_t last_hash;
    void visit(auto&& f) const {
        f("term", term);
        f("last_index", last_index);
        f("last_hash", last_hash);
    }
};

struct SteppedDown {
    static constexpr const char* name = "stepped-down";
    Term term;
    StepDownReason reason;
    void visit(auto&& f) const {
        f("term", term);
        f("reason", reason);
    }
};

/// The replica's vote is durable on its disk. A candidate's vote for itself is reported, too.
/// Pre-votes are not reported.
struct VoteCast {
    static constexpr const char* name = "vote-cast";
    Term term;
    NodeId candidate;
    void visit(auto&& f) const {
        f("term", term);
        f("candidate", candidate);
    }
};

/// The replica started and read its log from the disk. The log covers (base_index, last_index].
/// Entries up to the base are in the snapshot. An empty log has last_index = base_index.
struct Recovered {
    static constexpr const char* name = "recovered";
    Term term;
    LogIndex base_index;
    LogIndex last_index;
    Term last_term;
    std::uint64_t last_hash;
    NodeId vote;  ///< its vote in `term`; zero: it has not voted
    void visit(auto&& f) const {
        f("term", term);
        f("base_index", base_index);
        f("last_index", last_index);
        f("last_term", last_term);
        f("last_hash", last_hash);
        f("vote", vote);
    }
};

/// The log file has damage that a crash cannot have caused, so the replica does not start.
struct StorageRefused {
    static constexpr const char* name = "storage-refused";
    std::uint64_t offset;
    void visit(auto&& f) const { f("offset", offset); }
};

/// When the replica started, its log file ended with an incomplete write that a crash had left. The
/// replica truncated the file at `offset`.
struct TornTailCut {
    static constexpr const char* name = "torn-tail-cut";
    std::uint64_t offset;
    void visit(auto&& f) const { f("offset", offset); }
};

/// An entry was appended to the log in memory. `prefix_hash` is the hash of the log up to and
/// including this entry.
struct Appended {
    static constexpr const char* name = "appended";
    LogIndex index;
    Term term;
    std::uint64_t prefix_hash;
    void visit(auto&& f) const {
        f("index", index);
        f("term", term);
        f("prefix_hash", prefix_hash);
    }
};

/// All entries from index `from` on were removed from the log in memory.
struct Truncated {
    static constexpr const char* name = "truncated";
    LogIndex from;
    void visit(auto&& f) const { f("from", from); }
};

/// The replica, in `term`, learned that everything up to `index` is committed.
struct CommitAdvanced {
    static constexpr const char* name = "commit-advanced";
    LogIndex index;
    Term term;
    std::uint64_t prefix_hash;
    bool as_leader;
    void visit(auto&& f) const {
        f("index", index);
        f("term", term);
        f("prefix_hash", prefix_hash);
        f("as_leader", as_leader);
    }
};

/// The entry was applied to the state machine. `state_hash` is the hash of the new state.
struct Applied {
    static constexpr const char* name = "applied";
    LogIndex index;
    Term term;
    std::uint64_t state_hash;
    void visit(auto&& f) const {
        f("index", index);
        f("term", term);
        f("state_hash", state_hash);
    }
};

/// The log up to `index` was replaced by the replica's own snapshot.
struct Compacted {
    static constexpr const char* name = "compacted";
    LogIndex index;
    void visit(auto&& f) const { f("index", index); }
};

/// A snapshot from the leader replaced the replica's state and log. The new state includes all
/// entries up to `index`.
struct SnapshotInstalled {
    static constexpr const char* name = "snapshot-installed";
    LogIndex index;
    Term term;
    std::uint64_t prefix_hash;
    std::uint64_t state_hash;
    void visit(auto&& f) const {
        f("index", index);
        f("term", term);
        f("prefix_hash", prefix_hash);
        f("state_hash", state_hash);
    }
};

/// The leader of `term` sent the peer its snapshot, which covers the log up to `index`.
struct SnapshotSent {
    static constexpr const char* name = "snapshot-sent";
    NodeId peer;
    LogIndex index;
    Term term;
    void visit(auto&& f) const {
        f("peer", peer);
        f("index", index);
        f("term", term);
    }
};

/// What the replica would find on its disk if it lost power now, and with it all data that is not
/// durable. The simulation reports this from time to time.
struct WouldRecover {
    static constexpr const char* name = "would-recover";
    Term term;
    NodeId vote;
    LogIndex last_index;
    Term last_term;
    bool refused;  ///< the replica would refuse its log file as damaged
    void visit(auto&& f) const {
        f("term", term);
        f("vote", vote);
        f("last_index", last_index);
        f("last_term", last_term);
        f("refused", refused);
    }
};

/// The replica's log in memory is durable on its disk up to `index`.
struct LogDurable {
    static constexpr const char* name = "log-durable";
    LogIndex index;
    Term term;  ///< of the entry at `index`
    void visit(auto&& f) const {
        f("index", index);
        f("term", term);
    }
};

/// The disk failed or is full. The process stops itself, because data that it wrote may be lost.
struct StorageFailed {
    static constexpr const char* name = "storage-failed";
    bool full;
    void visit(auto&& f) const { f("full", full); }
};

}  // namespace lockstep::events
