#pragma once

#include "core/base/flat_map.hpp"
#include "core/base/prng.hpp"
#include "core/base/state_reader.hpp"
#include "core/events/event.hpp"
#include "core/wire/messages.hpp"
#include "core/wire/roster.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <variant>
#include <vector>

namespace lockstep::client {

/// The default of Config::first_nonce.
inline constexpr std::uint64_t drawn_nonce = UINT64_MAX;

struct Config {
    NodeId self;
    std::vector<NodeId> servers;  ///< until the service names others
    Duration ttl = seconds(12);
    Duration renew_every = seconds(4);  ///< reduced by jitter; at most 1/3 of the granted TTL
    std::int64_t jitter_percent = 10;   ///< largest reduction of `renew_every`, `retry_every`
    Ppm drift_bound{10'000};            ///< limit on the difference in rate of any two clocks
    Duration margin = milliseconds(50);
    Duration retry_every = milliseconds(500);  ///< repeat an unanswered request after this time
    /// The service ends each hold after this time; zero: no limit. Used only if the service does
    /// not state its own value.
    Duration hold_max{};
    /// The highest number of open requests in a session. An answered request counts, too, if it is
    /// newer than the oldest open request, because the service still keeps its answer. The default
    /// is half of what the service keeps, so that the client can always release every lock. An
    /// acquire that waits in a queue does not count as open.
    std::uint64_t requests_max = 500;
    /// The first nonce. Later nonces count up from it. After a restart a client must not use its
    /// old nonces again: it would get the session and the answers of its earlier life. By default,
    /// the client draws the first nonce from its Prng, which therefore needs a new seed each time.
    std::uint64_t first_nonce = drawn_nonce;
    std::size_t renewals_kept = 16;  ///< answers to older renewals are ignored
    /// The name of lock k is at k - 1. Must outlive the client. Locks without a name here are known
    /// to the service by their numbers.
    std::span<const Blob> lock_names{};
    std::uint64_t counters_from = 0;  ///< only for tests; see raft::Config
};

struct Tick {};
struct Receive {
    NodeId from;
    wire::Reply reply;
};
/// The connection to the server was reset. Requests and answers in flight may be lost.
struct LinkReset {
    NodeId peer;
};
using Input = std::variant<Tick, Receive, LinkReset>;

// Notices to the application.
struct SessionReady {
    SessionId session;
};
/// The result of an acquire. Comes once for each acquire. The token is zero unless the lock was
/// granted. The outcome is SessionOver also if the session's deadline passed or the client closed
/// the session.
struct AcquireDone {
    LockId lock;
    RequestSeq seq;
    events::AcquireOutcome outcome;
    FencingToken token;
};
/// The result of a release. Comes once for each release. The status is SessionOver also if the
/// client's session ended before an answer came. Then it is unknown whether the service released
/// the lock. The lock is free at the latest when the service ends the session.
struct ReleaseDone {
    LockId lock;
    RequestSeq seq;  ///< of the release
    FencingToken token;
    events::AnswerStatus status;
};
struct Lost {
    LockId lock;
    FencingToken token;
    events::LossReason reason;
};
/// Comes after a Lost for each lock of the session. To continue, the application must open a new
/// session.
struct SessionLost {
    SessionId session;
    events::LossReason reason;
};
using Notice = std::variant<SessionReady, AcquireDone, ReleaseDone, Lost, SessionLost>;

struct SendRequest {
    NodeId to;
    wire::Request request;
};
/// The caller reuses this object for each step and clears it in between.
struct Effects {
    std::vector<SendRequest> send;
    std::vector<Notice> notices;
    std::vector<events::Event> events;
    void clear() {
        send.clear();
        notices.clear();
        events.clear();
    }
};

/// One client of the lock service. It keeps a session alive, computes the deadline of the lease and
/// repeats unanswered requests. It is a state machine without IO. All times are readings of this
/// client's own monotonic clock, which must run on during a suspend, as CLOCK_BOOTTIME does.
///
/// The deadline of a session is start + TTL x (1 - drift bound) - margin. The start is the time at
/// which the client sent the last renewal that was answered. In a new session, the start is the
/// FIRST sending of the nonce. When the deadline has passed, the session is lost, even if an answer
/// comes later. The client tells the application and asks the service to close the session.
///
/// With hold_max, each grant has a deadline of its own, too: start + hold_max x (1 - drift bound) -
/// margin. The start is the call of acquire(). If the answer to a later renewal says that the
/// acquire was still waiting, the start is the time at which that renewal was sent. In both cases
/// the grant was made after the start. If the client learns of a grant only after the grant's
/// deadline, the acquire ends with TimedOut and the client releases the lock. The session
/// continues.
///
/// The caller need not call at exact times. Each call first handles everything that became due
/// before it: deadlines, and then waits that timed out. Only then does it handle its own input.
///
/// Source: Gray and Cheriton, "Leases" (SOSP 1989), on the times from which client and server count
/// a lease.
class Client {
public:
    Client(Config config, Prng prng);

    void step(Input&& input, LocalTime now, Effects& effects);
    /// True if the reply answers a request of this client. Several clients may share an address.
    /// The session and the nonce then show whose reply it is. A NotLeader reply to an Open request
    /// contains neither, so it concerns each client that is opening a session at that server.
    bool concerns(NodeId from, const wire::Reply& reply) const;
    /// The latest time for the next Tick. An earlier Tick does no harm.
    LocalTime wake_at() const;

    /// Starts to open a session. SessionReady follows when the session is open. The client must not
    /// already have a session or be opening one.
    void open(LocalTime now, Effects& effects);
    bool opening() const { return opening_.has_value(); }
    /// Asks for a lock. Needs a session. `wait_max` counts from `now`: Duration::max() waits
    /// without limit, zero does not wait. The acquire ends at once with SessionOver if the
    /// session's deadline has passed, and with LimitReached if too many requests are open.
    RequestSeq acquire(LockId lock, Duration wait_max, LocalTime now, Effects& effects);
    /// Releases a grant, which the client must hold. From this call on the client no longer relies
    /// on the lock, whatever the service answers.
    RequestSeq release(LockId lock, FencingToken token, LocalTime now, Effects& effects);
    /// Ends the session. From this call on the client no longer relies on its locks. Open requests
    /// end with SessionOver.
    void close(LocalTime now, Effects& effects);
    /// True if the application holds this grant and the deadline has not passed. Ask this before
    /// each action that needs the lock. Reports MayActAsked.
    bool may_act(LockId lock, FencingToken token, LocalTime now, Effects& effects);

    /// The servers that the client asks. It learns of changes from their replies. If all of them
    /// were replaced while it heard from none, the application must call learn().
    const std::vector<NodeId>& servers() const { return servers_; }
    /// Does nothing if the client knows of a newer roster.
    void learn(const wire::Roster& roster, Effects& effects);

    /// The id of the session, or zero without a session.
    SessionId session() const { return session_ ? session_->id : SessionId(); }
    /// The deadline of the session. Returns never() without a session.
    LocalTime deadline() const { return session_ ? session_->deadline : LocalTime::never(); }
    /// The deadline that hold_max sets for a held grant. Returns never() if there is none.
    LocalTime hold_deadline(LockId lock, FencingToken token) const;
    /// True if the client counts this grant as held. It does not check deadlines: ask may_act()
    /// before acting.
    bool holds(LockId lock, FencingToken token) const;

private:
    friend StateReader;

    struct Opening {
        Nonce nonce;
        LocalTime first_sent;
        bool sent = false;
        LocalTime send_at;
    };
    struct Sending {
        SendingNo number;
        LocalTime at;
    };
    struct Grant {
        RequestSeq seq;
        FencingToken token;
        LocalTime until;       ///< the deadline that hold_max sets
        SendingNo told_after;  ///< each later renewal must list the grant
    };
    /// An acquire, cancel or release that has no final answer yet.
    struct Pending {
        enum class Kind : std::uint8_t { Acquire, Cancel, Release } kind;
        RequestSeq seq;
        LockId lock;
        FencingToken token;  ///< only for a Release
        bool try_only = false;
        bool queued = false;  ///< Acquire: it is queued, and the server will send the grant
        LocalTime give_up;    ///< Acquire: when the wait ends
        LocalTime send_at;
        bool sent = false;
        LocalTime waited_at{};  ///< Acquire: any grant is made after this time
        /// The last sending before the client learned that the acquire is queued. Zero until then.
        SendingNo queued_after{};
    };
    struct Session {
        SessionId id;
        Duration ttl;                  ///< as granted, which may differ from the request
        Duration hold_max;             ///< zero: no limit
        bool hold_max_stated = false;  ///< it comes from the service
        LocalTime deadline;
        RequestSeq last_seq;
        LocalTime renew_at;             ///< when to send the next renewal
        std::vector<Sending> renewals;  ///< unanswered, oldest first
        std::vector<Pending> pending;   ///< in order of seq
        FlatMap<LockId, Grant> grants;
    };
    /// A session that the client has ended and that the service should end, too.
    struct Closing {
        SessionId id;
        RequestSeq seq;
        LocalTime send_at;
        LocalTime give_up;
        bool sent = false;
    };

    // client.cpp: time and sending
    void pass_time(LocalTime now, Effects& effects);
    void pass_holds(LocalTime now, Effects& effects);
    void pass_deadline(LocalTime now, Effects& effects);
    void time_out(Pending& acquire, LocalTime now, Effects& effects);
    void flush(LocalTime now, Effects& effects);
    void send(wire::Request request, LocalTime now, Effects& effects);
    void send_opening(LocalTime now, Effects& effects);
    void send_renewal(LocalTime now, Effects& effects);
    void send_pending(Pending& pending, LocalTime now, Effects& effects);
    void begin_opening(LocalTime send_at);
    bool must_wait(const Pending& asked) const;
    LocalTime deadline_from(LocalTime sent, Duration ttl) const;
    LocalTime hold_until(const Pending& acquire) const;
    RequestSeq mark() const;
    Blob name_of(LockId lock) const;
    LocalTime retry_at(LocalTime now);
    LocalTime renewal_after(LocalTime sent, Duration ttl);
    void retarget(NodeId server, LocalTime send_at);
    void try_next_server(LocalTime send_at);
    void silent(LocalTime now);

    // replies.cpp: replies of servers
    void on(NodeId from, const wire::NotLeader& reply, LocalTime now, Effects& effects);
    void on(NodeId from, const wire::Busy& reply, LocalTime now, Effects& effects);
    void on(NodeId from, const wire::OpenReply& reply, LocalTime now, Effects& effects);
    void on(NodeId from, const wire::KeepAliveReply& reply, LocalTime now, Effects& effects);
    void on(NodeId from, const wire::RequestReply& reply, LocalTime now, Effects& effects);
    void on_acquire(Pending& pending, const wire::RequestReply& reply, LocalTime now,
                    Effects& effects);
    void granted(Pending& pending, LockId lock, FencingToken token, LocalTime now,
                 Effects& effects);
    void finish_acquire(const Pending& pending, events::AcquireOutcome outcome, FencingToken token,
                        Effects& effects);
    void notice_ended_holds(const wire::KeepAliveReply& reply, LocalTime now, Effects& effects);
    void keep_wait_fresh(const Pending& acquire);
    LocalTime* send_at_of(const wire::Busy& reply);
    void session_over(Effects& effects);
    void lose_grant(LockId lock, FencingToken token, events::LossReason reason, Effects& effects);
    void lose_session(events::LossReason reason, Effects& effects);
    void end_pending(Effects& effects);
    void heard(NodeId from, LocalTime now);
    void read_roster(const Blob& roster, Effects& effects);
    Pending* pending(RequestSeq seq);
    void forget(RequestSeq seq);

    const Config config_;
    Prng prng_;
    std::uint64_t nonces_;
    SendingNo sendings_{config_.counters_from};
    std::vector<NodeId> servers_;
    LogIndex servers_since_;
    NodeId target_;                ///< the presumed leader, to which requests go
    LocalTime target_heard_;       ///< when the target last answered, or was first asked
    LocalTime asked_since_;        ///< a NotLeader before this time answers an older request
    std::uint32_t redirects_ = 0;  ///< NotLeader hints followed in a row
    std::optional<Opening> opening_;
    std::optional<Session> session_;
    std::vector<Closing> closing_;
};

}  // namespace lockstep::client
