#pragma once

#include "core/base/blob.hpp"
#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "core/events/lock_events.hpp"

#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

/// The messages between clients, servers and resources. codec.hpp encodes them.
namespace lockstep::wire {

using events::AnswerStatus;
using events::Operation;

// --- client to server ------------------------------------------------------------------------

/// Opens a session. If the client repeats the request with the same nonce, the service does not
/// open a second session. It renews the first session and answers with it, or with SessionOver if
/// that session has ended.
struct Open {
    Nonce nonce;
    SendingNo sending;
    Duration ttl;
};

/// Renews the lease of a session, and so all its locks. The leader answers after it has confirmed
/// that it still leads. This needs no log entry, unless a checkpoint covers the session.
struct KeepAlive {
    SessionId session;
    SendingNo sending;
};

struct Close {
    SessionId session;
    RequestSeq seq;
};

/// A request with a longer name is answered with LimitReached.
inline constexpr std::size_t max_lock_name = 1'024;

/// `mark`: the client no longer needs the answers to requests with a lower seq.
///
/// If `name` is not empty, it alone says which lock is meant, here and in Cancel and Release. The
/// service gives a lock that is in use a number, `lock` if that is free, and answers with it.
struct Acquire {
    SessionId session;
    RequestSeq seq;
    RequestSeq mark;
    LockId lock;
    bool try_only;  ///< wait_max = 0: if the lock is held, refuse (`held`) instead of queueing
    Blob name{};
};

/// Ends the wait of an earlier acquire. If the lock was granted in the meantime, releases it.
struct Cancel {
    SessionId session;
    RequestSeq seq;  ///< of the acquire to cancel
    RequestSeq mark;
    LockId lock;
    Blob name{};
};

struct Release {
    SessionId session;
    RequestSeq seq;  ///< of this release
    RequestSeq mark;
    LockId lock;
    FencingToken token;
    Blob name{};
};

/// In this and all other variants of messages, the places are the numbers of the kinds in the
/// encoding. Never reorder them.
using Request = std::variant<Open, KeepAlive, Close, Acquire, Cancel, Release>;

// --- server to client ------------------------------------------------------------------------

/// The server is not the leader. `leader` is the server that it believes to be the leader, or zero
/// if it knows none.
struct NotLeader {
    NodeId leader;
    Operation operation;
    SessionId session;
    RequestSeq seq;
    /// The server put this copy of the request into its log before it stopped leading. The request
    /// may still take effect.
    bool outcome_unknown = false;
    Blob roster{};  ///< an encoded Roster; empty while the group has its first members
};

struct OpenReply {
    Nonce nonce;
    SendingNo sending;
    AnswerStatus status;  ///< Ok, SessionOver, LimitReached
    SessionId session;
    Duration ttl;
    /// The service ends each hold of this session after this time. Duration::max(): never. Zero:
    /// the service does not say.
    Duration hold_max{};
    Blob roster{};  ///< as in NotLeader
};

struct HeldGrant {
    LockId lock;
    RequestSeq seq;
    FencingToken token;
    bool operator==(const HeldGrant&) const = default;
};

/// `grants` lists the locks that the session holds. So the client learns of a grant even if the
/// message about it was lost.
///
/// `waits` lists the acquires that are still waiting. It is filled only if the service limits holds
/// (hold_max). If such an acquire gets its lock later, the client knows that the grant was made
/// after it sent this renewal.
struct KeepAliveReply {
    SessionId session;
    SendingNo sending;
    AnswerStatus status;  ///< Ok, SessionOver
    std::vector<HeldGrant> grants;
    std::vector<RequestSeq> waits{};
    Blob roster{};  ///< as in NotLeader
};

/// The answer to a close, acquire, cancel or release. An acquire that must wait gets two answers:
/// Queued at once, and Granted when it gets the lock.
struct RequestReply {
    Operation operation;
    AnswerStatus status;
    SessionId session;
    RequestSeq seq;
    LockId lock;
    FencingToken token;    ///< of the grant (Granted, AlreadyHeld), else zero
    RequestSeq other_seq;  ///< the earlier acquire (AlreadyHeld, AlreadyWaiting), else zero
};

/// Back-pressure: the request exceeds a limit of the leader. The leader did not process the request
/// and does not remember it. The client may send the same request again after `retry_after`.
struct Busy {
    Operation operation;
    SessionId session;
    RequestSeq seq;
    Nonce nonce;  ///< of an Open request, else zero
    Duration retry_after;
};

using Reply = std::variant<NotLeader, OpenReply, KeepAliveReply, RequestReply, Busy>;

// --- caller and resource ---------------------------------------------------------------------

struct Write {
    LockId lock;
    FencingToken token;
    std::uint64_t n;   ///< numbers the writes of one grant, in ascending order
    std::uint64_t op;  ///< id of the operation, the same in every retry and copy
    std::uint64_t read_version;
    std::uint64_t value;
};

struct Read {
    LockId lock;
    FencingToken token;
    std::uint64_t op;
};

/// A call of an endpoint that checks idempotency keys. Of all calls with the same key, only the
/// first takes effect, and all get the same answer.
struct Call {
    LockId lock;
    FencingToken token;
    std::uint64_t key;
    std::uint64_t op;  ///< id of this attempt, the same in every copy of the message
    std::uint64_t value;
};

struct CallReply {
    std::uint64_t op;
    std::uint64_t key;
    bool accepted;
    bool first;           ///< this attempt is the one that took effect
    std::uint64_t value;  ///< of the call that took effect
};

struct WriteReply {
    std::uint64_t op;
    bool accepted;
    std::uint64_t version;
    FencingToken held_token;
};

struct ReadReply {
    std::uint64_t op;
    bool accepted;
    std::uint64_t value;
    std::uint64_t version;
    FencingToken held_token;
};

using ResourceRequest = std::variant<Write, Read, Call>;
using ResourceReply = std::variant<WriteReply, ReadReply, CallReply>;

}  // namespace lockstep::wire
