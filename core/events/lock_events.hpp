#pragma once

#include "core/base/strong.hpp"
#include "core/base/time.hpp"

/// Events of servers about sessions and locks.
///
/// Some events result from applying a log entry: those from SessionOpened to SessionEnded, and
/// those from HoldEnded to CheckpointCleared. Every replica creates the same events for an entry.
/// They are recorded once, from the replica that applies the entry first (ADR 5).
namespace lockstep::events {

enum class EndReason : std::uint8_t { Expired, Closed };
enum class CancelEffect : std::uint8_t { LeftQueue, ReleasedGrant, Tombstone, HadFinalAnswer };
enum class RefusalReason : std::uint8_t {
    Held,
    AlreadyHeld,
    AlreadyWaiting,
    SessionOver,
    Stale,
    LimitReached
};
/// The limit that a request exceeded.
enum class Limit : std::uint8_t { Sessions, LocksPerSession, RequestsPerSession, Waiters, Pending };
enum class Operation : std::uint8_t { Open, KeepAlive, Close, Acquire, Cancel, Release };
enum class AnswerStatus : std::uint8_t {
    Ok,
    Granted,
    Queued,
    Held,
    AlreadyHeld,
    AlreadyWaiting,
    Cancelled,
    NotHeld,
    Stale,
    SessionOver,
    LimitReached
};

struct SessionOpened {
    static constexpr const char* name = "session-opened";
    SessionId session;  ///< also the index of the entry
    Nonce nonce;
    Duration ttl;
    NodeId client;
    void visit(auto&& f) const {
        f("session", session);
        f("nonce", nonce);
        f("ttl", ttl);
        f("client", client);
    }
};

/// The token is the index of the entry that made the grant.
struct Granted {
    static constexpr const char* name = "granted";
    LockId lock;
    SessionId session;
    RequestSeq seq;
    FencingToken token;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("seq", seq);
        f("token", token);
    }
};

struct Queued {
    static constexpr const char* name = "queued";
    LockId lock;
    SessionId session;
    RequestSeq seq;
    LogIndex index;
    std::uint64_t position;  ///< how many sessions wait ahead of this one
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("seq", seq);
        f("index", index);
        f("position", position);
    }
};

struct Refused {
    static constexpr const char* name = "refused";
    LockId lock;
    SessionId session;
    RequestSeq seq;
    LogIndex index;
    RefusalReason reason;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("seq", seq);
        f("index", index);
        f("reason", reason);
    }
};

/// A client released the lock. `seq` is the number of the acquire, not of the release.
struct Released {
    static constexpr const char* name = "released";
    LockId lock;
    SessionId session;
    RequestSeq seq;
    FencingToken token;
    LogIndex index;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("seq", seq);
        f("token", token);
        f("index", index);
    }
};

struct Cancelled {
    static constexpr const char* name = "cancelled";
    LockId lock;
    SessionId session;
    RequestSeq seq;  ///< of the acquire
    LogIndex index;
    CancelEffect effect;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("seq", seq);
        f("index", index);
        f("effect", effect);
    }
};

/// The session ended. With the same log entry it left all queues, and then its locks were freed. If
/// the session expired, `term` is the term of the leader that proposed the expiry. If the client
/// closed the session, `term` is zero.
struct SessionEnded {
    static constexpr const char* name = "session-ended";
    SessionId session;
    LogIndex index;
    Term term;
    EndReason reason;
    void visit(auto&& f) const {
        f("session", session);
        f("index", index);
        f("term", term);
        f("reason", reason);
    }
};

/// The leader of `term` found that the session's lease has expired, and appended the expiry to its
/// log.
struct ExpiryProposed {
    static constexpr const char* name = "expiry-proposed";
    SessionId session;
    Term term;
    LogIndex index;
    void visit(auto&& f) const {
        f("session", session);
        f("term", term);
        f("index", index);
    }
};

/// A server confirmed a renewal: the client's keep-alive with the number `sending`. Also reported
/// when a server answers an Open request with the new session. Then `sending` is the number of that
/// request.
struct RenewalAnswered {
    static constexpr const char* name = "renewal-answered";
    SessionId session;
    SendingNo sending;
    NodeId client;
    Term term;
    void visit(auto&& f) const {
        f("session", session);
        f("sending", sending);
        f("client", client);
        f("term", term);
    }
};

/// A server answered a close, acquire, cancel or release.
struct Answered {
    static constexpr const char* name = "answered";
    SessionId session;
    RequestSeq seq;
    FencingToken token;  ///< of a grant, else zero
    LogIndex applied;    ///< the last entry that the server had applied
    LockId lock;
    NodeId client;
    Operation operation;
    AnswerStatus status;
    void visit(auto&& f) const {
        f("session", session);
        f("seq", seq);
        f("token", token);
        f("applied", applied);
        f("lock", lock);
        f("client", client);
        f("operation", operation);
        f("status", status);
    }
};

/// The service ended a hold because it had lasted for hold_max. The leader of `term` measured the
/// time and proposed the end.
struct HoldEnded {
    static constexpr const char* name = "hold-ended";
    LockId lock;
    SessionId session;
    RequestSeq seq;
    FencingToken token;
    LogIndex index;
    Term term;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("seq", seq);
        f("token", token);
        f("index", index);
        f("term", term);
    }
};

/// The holder's session expired at this index. Nobody gets the lock before the delay ends.
struct DelayStarted {
    static constexpr const char* name = "delay-started";
    LockId lock;
    SessionId session;
    FencingToken token;
    LogIndex index;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("token", token);
        f("index", index);
    }
};

/// The delay of a lock ended. If a session waits for the lock, a Granted event with this index
/// follows.
struct DelayEnded {
    static constexpr const char* name = "delay-ended";
    LockId lock;
    LogIndex index;
    Term term;
    void visit(auto&& f) const {
        f("lock", lock);
        f("index", index);
        f("term", term);
    }
};

/// The remaining time of the sessions' leases was written into the log.
struct LeasesCheckpointed {
    static constexpr const char* name = "leases-checkpointed";
    LogIndex index;
    Term term;
    std::uint64_t sessions;
    void visit(auto&& f) const {
        f("index", index);
        f("term", term);
        f("sessions", sessions);
    }
};

/// The session was renewed after its checkpoint, and the checkpoint was removed. So the renewal
/// counts even if the leader that received it stops leading.
struct CheckpointCleared {
    static constexpr const char* name = "checkpoint-cleared";
    SessionId session;
    LogIndex index;
    void visit(auto&& f) const {
        f("session", session);
        f("index", index);
    }
};

/// A new leader continues the session's lease with the remaining time from a checkpoint, not with
/// the full TTL.
struct LeaseInherited {
    static constexpr const char* name = "lease-inherited";
    SessionId session;
    Duration remaining;
    Term term;
    void visit(auto&& f) const {
        f("session", session);
        f("remaining", remaining);
        f("term", term);
    }
};

/// The leader received a keep-alive. It will answer when it has confirmed that it still leads.
struct RenewalReceived {
    static constexpr const char* name = "renewal-received";
    SessionId session;
    SendingNo sending;
    NodeId client;
    Term term;
    void visit(auto&& f) const {
        f("session", session);
        f("sending", sending);
        f("client", client);
        f("term", term);
    }
};

/// A server refused a request that would have exceeded a limit.
struct LimitMet {
    static constexpr const char* name = "limit-met";
    Limit limit;
    Operation operation;
    NodeId client;
    SessionId session{};  ///< that the request names, if any
    void visit(auto&& f) const {
        f("limit", limit);
        f("operation", operation);
        f("client", client);
        f("session", session);
    }
};

}  // namespace lockstep::events
