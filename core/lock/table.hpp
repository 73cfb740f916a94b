#pragma once

#include "core/base/codec.hpp"
#include "core/base/flat_map.hpp"
#include "core/base/hash_map.hpp"
#include "core/base/state_reader.hpp"
#include "core/base/tree_map.hpp"
#include "core/events/event.hpp"
#include "core/lock/callers.hpp"
#include "core/lock/command.hpp"
#include "core/lock/freezable.hpp"
#include "core/lock/order.hpp"
#include "core/lock/wait_queue.hpp"
#include "core/wire/messages.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::lock {

/// A waiting session got the lock.
struct Notice {
    SessionId session;
    wire::HeldGrant grant;
};

/// One grant of a lock.
struct Hold {
    LockId lock;
    FencingToken token;
    auto operator<=>(const Hold&) const = default;
};

/// The lease of the lock's holder expired, so nobody gets the lock for `span`. `after` is the grant
/// that the holder had.
struct Delay {
    Hold after;
    Duration span;
};

/// The result of applying one entry. The object is reused for the next entry.
struct Outcome {
    /// The answer to the client. For an Open request it contains the session and one of Ok,
    /// SessionOver and LimitReached. It is unused for commands that no client sent, such as an
    /// expiry.
    wire::RequestReply answer{};
    Duration ttl;                        ///< TTL of the session, in the answer to an Open request
    SessionId opened;                    ///< the session that was opened, or zero
    SessionId ended;                     ///< the session that ended, or zero
    SessionId cleared;                   ///< the session whose checkpoint was cleared, or zero
    std::optional<events::Limit> limit;  ///< the limit that the request would have exceeded
    std::vector<Notice> notices;
    std::vector<Hold> granted;      ///< all new grants
    std::vector<Hold> ended_holds;  ///< all grants that ended, for any reason
    std::vector<Delay> delayed;     ///< the delays that began
    std::vector<Hold> ended_delays;
    std::vector<events::Event> events;  ///< in the order in which they happened

    void clear() {
        answer = {};
        ttl = {};
        opened = ended = cleared = SessionId();
        limit.reset();
        notices.clear();
        granted.clear();
        ended_holds.clear();
        delayed.clear();
        ended_delays.clear();
        events.clear();
    }
};

/// The replicated state machine: sessions, their requests, and the locks that they hold or wait
/// for. Its state depends on the log entries alone: equal logs give equal tables, hashes and
/// outcomes.
///
/// Requests. (session, seq) identifies a request, which takes effect at most once. The table keeps
/// the answer until the client's mark passes the request. A repeated request changes nothing and
/// reports no events. It gets the current answer. The answer to an acquire can change: from Queued
/// to Granted, and from either to Cancelled, which is final. The mark may pass an acquire that
/// still waits. Such an acquire is answered and can be cancelled for as long as it waits or holds
/// its lock. After that it is Stale.
///
/// Open requests. (client, nonce) identifies an Open request, so a repeated one gets the same
/// session. The table also remembers the nonces of ended sessions: the last `ended_nonces` of
/// each client. It remembers at most `idle_clients` clients without a session, and forgets
/// first the client that has been without a session for longest. If a copy of an Open request
/// arrives after its nonce was forgotten, it opens a session that the client does not know. Nobody
/// renews that session, so it expires.
///
/// Tokens. The fencing token of a grant is the index of the entry that made the grant. Each entry
/// ends at most one session, hold or delay. So it grants each lock at most once, and the tokens of
/// a lock only grow.
///
/// Delays. When a holder's lease expires, nobody may get the lock for a while. During this delay
/// acquires are queued. An acquire that does not want to wait is refused (`held`).
///
/// Limits. An Open request that exceeds a limit is refused, and the table does not remember it. The
/// same holds for a request that exceeds the number of remembered requests: its `limit` is
/// RequestsPerSession, and the client may send it again. If an acquire exceeds another limit, the
/// refusal is final, as if the lock were held.
///
/// Checkpoints. A checkpoint is the remaining time of a session's lease, for the next leader. It
/// stays in the state until it is cleared or replaced.
///
/// Names. A request may name its lock as text. Two names never share a lock, whatever numbers their
/// requests carry. A request without a name means the lock that has its number now.
///
/// A lock that is neither held nor delayed is not in the table. So the size of the state depends on
/// what the sessions have, not on how many locks were ever used.
class Table {
public:
    static constexpr std::size_t ended_nonces_kept = Limits().ended_nonces;
    static constexpr std::size_t idle_clients_kept = Limits().idle_clients;

    /// `limits` apply until the first Configure entry.
    explicit Table(Limits limits = {}) : limits_(limits) {}
    /// An empty table whose tokens will be above `applied`.
    static Table after(LogIndex applied);

    /// Applies the entry at `index`, which must be the next one.
    void apply(const Command& command, LogIndex index, Term entry_term, Outcome& out);
    /// The same for an order. Of `out.answer`, only status, session and token say something.
    void apply(const Order& order, LogIndex index, Outcome& out);
    void configure(const Configure& settings, LogIndex index);
    /// Skips an entry that contains no command.
    void skip(LogIndex index);

    LogIndex applied() const { return applied_; }
    /// Equal for equal states. The call is cheap, because each change updates the hash.
    std::uint64_t state_hash() const;

    bool live(SessionId session) const { return sessions_.contains(session); }
    /// True if the session is live and this client opened it.
    bool belongs(SessionId session, NodeId client) const {
        const Session* found = sessions_.find(session);
        return found != nullptr && found->client == client;
    }
    /// The live session that this Open request made, or zero.
    SessionId opened_by(NodeId client, Nonce nonce) const;
    /// These two return zero if the session is over. A hold_max of zero means no limit.
    Duration ttl_of(SessionId session) const;
    Duration hold_max_of(SessionId session) const;
    std::size_t session_count() const { return sessions_.size(); }
    /// The number of sessions, and of locks that are held or delayed.
    std::size_t size() const { return sessions_.size() + locks_.size(); }
    /// The bytes of all names of locks and labels of callers.
    std::uint64_t text_bytes() const { return name_bytes_ + callers_.label_bytes(); }
    /// Appends the grants that the session holds, in the order of the locks. Appends nothing if the
    /// session is over.
    void grants(SessionId session, std::vector<wire::HeldGrant>& out) const;
    /// Appends the session's waiting acquires, in the order of the locks.
    void waits(SessionId session, std::vector<RequestSeq>& out) const;
    /// Calls visitor(SessionId, Duration ttl, const std::optional<Duration>& checkpoint) for each
    /// live session, oldest first.
    template <class Visitor>
    void for_each_session(Visitor&& visitor) const {
        for (const auto& [id, session] : sessions_.items())
            visitor(id, session.ttl, session.checkpoint);
    }
    /// Calls visitor(Hold, Duration delay) for each lock that is held or delayed. For a delayed
    /// lock, `delay` is not zero and the token is that of the previous grant.
    template <class Visitor>
    void for_each_lock(Visitor&& visitor) const {
        locks_.items().for_each(
            [&](LockId id, const Lock& lock) { visitor(Hold{id, lock.token}, lock.delay); });
    }

    /// The number of the lock with this name, or zero if it is neither held nor delayed.
    LockId number_of(std::string_view name) const;
    LockId number_of(const Blob& name) const;
    /// Empty if the lock has no name or is not in the table.
    Blob name_of(LockId lock) const;
    /// Calls visitor(std::string_view name, LockId) in the order of the names, beginning at `from`,
    /// until it returns false.
    template <class Visitor>
    void for_each_name(std::string_view from, Visitor&& visitor) const {
        auto named = numbers_.lower_bound(from);
        while (named != numbers_.end() && visitor(named->first, named->second)) ++named;
    }
    /// The holder's token, or zero if the lock is free or delayed.
    FencingToken token_of(LockId lock) const;
    /// The holder's session, or zero if the lock is free or delayed.
    SessionId holder(LockId lock) const;
    /// True if a delay is running, during which nobody gets the lock.
    bool delayed(LockId lock) const;
    /// The number of sessions that wait for the lock.
    std::size_t waiters(LockId lock) const;
    /// Calls visitor(const Waiter&) in the order of the lock's queue.
    template <class Visitor>
    void for_each_waiter(LockId id, Visitor&& visitor) const {
        if (const Lock* lock = locks_.find(id)) lock->queue.for_each(visitor);
    }

    const Callers& callers() const { return callers_; }
    /// Those of the lock's grant, or nullptr.
    const Extras* extras_of(LockId lock) const { return callers_.extras_of({holder(lock), lock}); }
    /// The client that opened the session, or zero if the session is over.
    NodeId client_of(SessionId session) const;
    // These three return zero unless the session has the order's caller.
    /// The order's session, if an Open order has opened it.
    SessionId shared_session(const Order& order) const;
    /// The session that holds the order's lock under the order's token.
    SessionId holding_session(const Order& order) const;
    /// The session that holds or waits for the order's lock because of the order's key. Without a
    /// lock, the session that the key has opened.
    SessionId keyed_session(const Order& order) const;

    /// Writes the complete state, including sessions, answers and queues.
    void encode(Writer& out) const;
    /// Accepts any bytes. Returns std::nullopt if they are not an encoded table. If it returns a
    /// table, no later entry can make an assertion of this table fail.
    static std::optional<Table> decode(std::span<const std::byte> bytes, Limits limits = {});
    /// Begins to write what encode() would write now. The table may change meanwhile.
    void freeze();
    /// Writes about `items` more sessions, locks or callers. Returns true when all is written.
    bool write_frozen(Writer& out, std::size_t items);
    /// Frees the memory of about `items` sessions, locks or callers, and returns true when little
    /// is left. After the first call, nothing but this function and the destructor may be called.
    bool discard(std::size_t items);

private:
    friend StateReader;

    friend class TableDecoder;

    /// The answer kept for a seq. For an acquire it may still change.
    struct Kept {
        events::Operation operation{};  ///< Acquire or Release; an early cancel counts as Acquire
        events::AnswerStatus status{};
        LockId lock{};
        FencingToken token{};
        RequestSeq other_seq{};
        bool cancel_seen = false;  ///< a cancel came after the refusal
    };
    struct Grant {
        RequestSeq seq;
        FencingToken token;
    };
    struct Wait {
        RequestSeq seq;
        LogIndex since;
    };
    struct Session {
        NodeId client;
        Nonce nonce;
        Duration ttl;
        Duration hold_max;
        RequestSeq mark{1};
        std::optional<Duration> checkpoint;  ///< remaining time of the lease
        FlatMap<RequestSeq, Kept> kept;
        // Copied from `locks_` for quick access. Not part of the hash or the snapshot.
        TreeMap<LockId, Grant> grants;
        TreeMap<LockId, Wait> waits;
    };
    /// A lock that is held or delayed. A delayed lock has no holder, and its token is that of the
    /// previous grant.
    struct Lock {
        SessionId holder;
        RequestSeq seq;
        FencingToken token;
        Duration delay;
        WaitQueue queue;
        Blob name;
    };
    struct Ended {
        Nonce nonce;
        LogIndex at;
    };
    struct Client {
        TreeMap<Nonce, SessionId> live;  // copied from `sessions_`
        std::vector<Ended> ended;        // oldest first
    };

    // One function for each command (table.cpp).
    void on(const Open&, Outcome&);
    void on(const Close&, Outcome&);
    void on(const Acquire&, Outcome&);
    void on(const Cancel&, Outcome&);
    void on(const Release&, Outcome&);
    void on(const Expire&, Outcome&);
    void on(const EndHold&, Outcome&);
    void on(const EndDelay&, Outcome&);
    void on(const Checkpoint&, Outcome&);
    void on(const ClearCheckpoint&, Outcome&);

    // The steps that these functions use (transitions.cpp).
    Session* session_asked(SessionId id, RequestSeq seq, RequestSeq mark, Outcome& out);
    static std::uint64_t kept_releases(const Session& session);
    bool too_many_releases(const Session& session) const;
    bool room_for_acquire(const Session& session, RequestSeq seq, Outcome& out) const;
    void raise_mark(SessionId id, Session& session, RequestSeq mark);
    void set_kept(SessionId id, Session& session, RequestSeq seq, const Kept& kept);
    static void answer_kept(const Kept& kept, Outcome& out);
    void acquire_new(const Acquire& c, Session& session, Outcome& out);
    void release_new(const Release& c, Session& session, Outcome& out);
    void cancel_kept(const Cancel& c, Session& session, const Kept& kept, Outcome& out);
    void grant(LockId id, SessionId holder, Session& session, RequestSeq seq, Outcome& out);
    void enqueue(LockId id, SessionId waiter, RequestSeq seq, Outcome& out);
    void leave_queue(LockId id, Session& session);
    void pass_on(LockId id, Outcome& out);
    void serve(LockId id, Lock& lock, Outcome& out);
    void start_delay(LockId id, Duration delay, Outcome& out);
    void end_session(SessionId id, Term term, events::EndReason reason, Duration delay,
                     Outcome& out);
    void set_checkpoint(SessionId id, Session& session, std::optional<Duration> checkpoint);
    void remember_ended(NodeId client, Nonce nonce);
    void set_limits(const Limits& limits);
    void answer_below_mark(const Session& session, Outcome& out) const;
    void cancel_below_mark(const Cancel& c, Session& session, Outcome& out);

    // Orders (orders.cpp).
    SessionId open_for(const Order& order, bool shared, Outcome& out);
    void open_shared(const Order& order, Outcome& out);
    void acquire_for(const Order& order, Outcome& out);
    void withdraw_for(const Order& order, Outcome& out);
    void release_for(const Order& order, Outcome& out);
    void count_down(const Order& order, Outcome& out);
    void close_later(SessionId id, Outcome& out);
    void answer_repeat(const Order& order, SessionId id, Outcome& out) const;
    void forget_lock(Keyed what, Outcome& out);

    // Names (names.cpp).
    LockId number_for(const Blob& name, LockId wished) const;
    bool set_name(LockId id, Lock& lock, const Blob& name);
    void forget_name(const Lock& lock);

    // Hashes of the parts of the state. The state's hash contains their sum (table_hash.cpp).
    static std::uint64_t hash_of(SessionId id, const Session& session);
    static std::uint64_t hash_of(SessionId id, RequestSeq seq, const Kept& kept);
    static std::uint64_t hash_of(LockId id, const Lock& lock);
    static std::uint64_t hash_of(LockId id, const Waiter& waiter);
    static std::uint64_t hash_of(NodeId client, const Ended& ended);
    static std::uint64_t hash_of(const Limits& limits);

    // Snapshots (snapshot.cpp).
    void encode_start(Writer& out) const;
    void encode_ended(Writer& out) const;
    static void encode_session(SessionId id, const Session& session, Writer& out);
    static void encode_lock(LockId id, const Lock& lock, Writer& out);

    Limits limits_;
    bool configured_ = false;  ///< `limits_` come from the log, and are part of the state
    LogIndex applied_;
    std::uint64_t sum_ = 0;
    Freezable<TreeMap, SessionId, Session> sessions_;
    Freezable<HashMap, LockId, Lock> locks_;
    /// Copied from `locks_`. A key points into its lock's name, which copies of the table share.
    std::map<std::string_view, LockId> numbers_;
    TreeMap<NodeId, Client> clients_;
    /// Clients without a session. The key is the index at which the client's last session ended.
    std::map<LogIndex, NodeId> idle_;
    Callers callers_;  ///< only of live sessions
    std::uint64_t name_bytes_ = 0;
    /// What a frozen table has yet to write before its sessions, its locks and its callers.
    std::array<Blob, 3> frozen_{};
};

}  // namespace lockstep::lock
