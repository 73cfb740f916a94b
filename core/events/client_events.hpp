#pragma once

#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "core/events/lock_events.hpp"

/// Events of clients: their requests, what they learned, and when they hold or lose a lock.
namespace lockstep::events {

enum class AcquireOutcome : std::uint8_t {
    Granted,
    TimedOut,
    Held,
    AlreadyHeld,
    AlreadyWaiting,
    SessionOver,
    LimitReached
};
enum class LossReason : std::uint8_t { DeadlinePassed, SessionOver, HoldEnded };

/// The client sent an Open request. `first` is true if it sent this nonce for the first time.
struct OpenSent {
    static constexpr const char* name = "open-sent";
    Nonce nonce;
    SendingNo sending;
    bool first;
    void visit(auto&& f) const {
        f("nonce", nonce);
        f("sending", sending);
        f("first", first);
    }
};

struct RenewalSent {
    static constexpr const char* name = "renewal-sent";
    SessionId session;
    SendingNo sending;
    void visit(auto&& f) const {
        f("session", session);
        f("sending", sending);
    }
};

/// The client learned the id of its new session from the answer to its Open request.
struct SessionTold {
    static constexpr const char* name = "session-told";
    SessionId session;
    Nonce nonce;
    LocalTime deadline;
    void visit(auto&& f) const {
        f("session", session);
        f("nonce", nonce);
        f("deadline", deadline);
    }
};

/// The answer to a renewal extended the session's deadline, which is on the client's own clock.
struct DeadlineMoved {
    static constexpr const char* name = "deadline-moved";
    SessionId session;
    LocalTime deadline;
    void visit(auto&& f) const {
        f("session", session);
        f("deadline", deadline);
    }
};

struct AcquireCalled {
    static constexpr const char* name = "acquire-called";
    LockId lock;
    SessionId session;
    RequestSeq seq;
    Duration wait_max;  ///< Duration::max(): no limit
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("seq", seq);
        f("wait_max", wait_max);
    }
};

/// The application learned the result of an acquire. For Granted, a GrantTold event comes just
/// before this one.
struct AcquireReturned {
    static constexpr const char* name = "acquire-returned";
    LockId lock;
    SessionId session;
    RequestSeq seq;
    AcquireOutcome outcome;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("seq", seq);
        f("outcome", outcome);
    }
};

/// The key under which the simulation watches the deadline of a grant, to report DeadlinePassed.
/// The key contains the lock, because one entry may grant several locks with the same token. The
/// key for the deadline of a session is the session's number.
constexpr std::uint64_t grant_deadline_key(LockId lock, FencingToken token) {
    constexpr unsigned token_bits = 40;
    return std::uint64_t{1} << 63 | std::uint64_t{lock.value} << token_bits | token.value;
}
constexpr bool is_grant_deadline(std::uint64_t key) {
    return key >> 63 != 0;
}

/// The application learned that it holds the lock. The application assumes that it is the holder
/// until one of these happens: LossTold, ReleaseCalled, CloseCalled, a crash, or the expiry of its
/// session or grant.
struct GrantTold {
    static constexpr const char* name = "grant-told";
    LockId lock;
    SessionId session;
    RequestSeq seq;
    FencingToken token;
    LocalTime deadline;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("seq", seq);
        f("token", token);
        f("deadline", deadline);
    }
};

/// The application asked whether it still holds the lock. `now` and `deadline` are on the client's
/// own clock.
struct MayActAsked {
    static constexpr const char* name = "may-act";
    LockId lock;
    SessionId session;
    FencingToken token;
    LocalTime now;
    LocalTime deadline;
    bool yes;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("token", token);
        f("now", now);
        f("deadline", deadline);
        f("yes", yes);
    }
};

/// The application learned that it no longer holds the lock.
struct LossTold {
    static constexpr const char* name = "loss-told";
    LockId lock;
    SessionId session;
    FencingToken token;
    LossReason reason;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("token", token);
        f("reason", reason);
    }
};

struct CancelSent {
    static constexpr const char* name = "cancel-sent";
    LockId lock;
    SessionId session;
    RequestSeq seq;  ///< of the acquire
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("seq", seq);
    }
};

struct ReleaseCalled {
    static constexpr const char* name = "release-called";
    LockId lock;
    SessionId session;
    FencingToken token;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("token", token);
    }
};

struct ReleaseReturned {
    static constexpr const char* name = "release-returned";
    LockId lock;
    SessionId session;
    FencingToken token;
    AnswerStatus status;
    void visit(auto&& f) const {
        f("lock", lock);
        f("session", session);
        f("token", token);
        f("status", status);
    }
};

struct CloseCalled {
    static constexpr const char* name = "close-called";
    SessionId session;
    void visit(auto&& f) const { f("session", session); }
};

/// The client learned from a server that its session is over.
struct SessionOverTold {
    static constexpr const char* name = "session-over-told";
    SessionId session;
    void visit(auto&& f) const { f("session", session); }
};

/// The worker reached a named point in its program, such as `before-write`. A fault can be set to
/// strike at this point.
struct PointReached {
    static constexpr const char* name = "point";
    std::uint32_t point;  ///< an index into the workload's list of points
    void visit(auto&& f) const { f("point", point); }
};

}  // namespace lockstep::events
