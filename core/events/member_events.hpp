#pragma once

#include "core/base/strong.hpp"

#include <cstdint>

/// Events about who belongs to a Raft group, and about handing leadership over.
namespace lockstep::events {

/// A set of servers in an event. Server k has bit k modulo 64.
using ServerSet = Strong<struct ServerSetTag, std::uint64_t>;
constexpr ServerSet only(NodeId server) {
    return ServerSet(std::uint64_t{1} << server.value % 64);
}

/// What an operator can ask of a leader. The numbers are a part of the messages.
enum class ChangeKind : std::uint8_t { AddLearner = 0, Promote = 1, Remove = 2, Transfer = 3 };

/// The answer to such a request. The numbers are a part of the messages.
enum class ChangeStatus : std::uint8_t {
    Done = 0,  ///< the change is committed, or the successor leads
    // Ask again later.
    Begun = 1,
    NotLeader = 2,
    Busy = 3,        ///< the leader is new, or has not finished another change
    Behind = 4,      ///< the server does not answer, or lacks too many entries
    NoMajority = 5,  ///< the leader would not reach a majority of the new voters
    // Asking again does not help.
    NotAMember = 6,
    NotAVoter = 7,
    IdUsed = 8,  ///< a removed server had this id
    LastVoter = 9,
    TooMany = 10,
};
constexpr bool is_final(ChangeStatus status) {
    return status == ChangeStatus::Done || status >= ChangeStatus::NotAMember;
}

/// The replica now counts on the members that the entry `index` names. Zero stands for the first
/// members of the group. Follows the event that changed the log.
struct MembersChanged {
    static constexpr const char* name = "members-changed";
    LogIndex index;
    ServerSet voters;
    ServerSet learners;
    void visit(auto&& f) const {
        f("index", index);
        f("voters", voters);
        f("learners", learners);
    }
};

/// The leader appends nothing more, so that `successor` can catch up and win an election.
struct TransferBegan {
    static constexpr const char* name = "transfer-began";
    Term term;
    NodeId successor;
    void visit(auto&& f) const {
        f("term", term);
        f("successor", successor);
    }
};

/// The successor did not take over within an election timeout. The leader appends entries again.
struct TransferAborted {
    static constexpr const char* name = "transfer-aborted";
    Term term;
    NodeId successor;
    void visit(auto&& f) const {
        f("term", term);
        f("successor", successor);
    }
};

/// The operator received another answer than before to its request.
struct ChangeTold {
    static constexpr const char* name = "change-told";
    ChangeKind change;
    NodeId server;
    ChangeStatus status;
    void visit(auto&& f) const {
        f("change", change);
        f("server", server);
        f("status", status);
    }
};

/// The replica has the first `bytes` of the snapshot up to `index`, and waits for more.
struct SnapshotPieceTaken {
    static constexpr const char* name = "snapshot-piece-taken";
    LogIndex index;
    std::uint64_t bytes;
    void visit(auto&& f) const {
        f("index", index);
        f("bytes", bytes);
    }
};

/// The server has lost its log file. It does not take part, because it may have voted.
struct LogMissing {
    static constexpr const char* name = "log-missing";
    void visit(auto&& /*f*/) const {}
};

/// A client replaced its list of servers by the voters that the entry `index` names.
struct ServersLearned {
    static constexpr const char* name = "servers-learned";
    LogIndex index;
    ServerSet servers;
    void visit(auto&& f) const {
        f("index", index);
        f("servers", servers);
    }
};

/// An acquire waits for a session in the lock's group. AcquireCalled follows if the session opens.
/// Otherwise this event comes again, with `given_up`.
struct SessionAwaited {
    static constexpr const char* name = "session-awaited";
    LockId lock;
    bool given_up;
    void visit(auto&& f) const {
        f("lock", lock);
        f("given_up", given_up);
    }
};

}  // namespace lockstep::events
