#pragma once

#include "core/base/state_reader.hpp"
#include "core/lock/decoder.hpp"
#include "core/lock/table.hpp"
#include "core/raft/replica.hpp"
#include "core/server/command_cache.hpp"
#include "core/server/config.hpp"
#include "core/server/coverage.hpp"
#include "core/server/timers.hpp"
#include "core/wire/messages.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep::server {

/// Returns the log with which each founding member of a group starts. Tokens will be above `first`.
/// A server that joins later starts with an empty raft::Stored, and without raft::Config::members.
raft::Stored first_state(raft::Membership members, LogIndex first = LogIndex(1));

struct Tick {};
struct PeerMessage {
    NodeId from;
    raft::Message message;
};
struct ClientRequest {
    NodeId from;
    wire::Request request;
};
struct Persisted {
    PersistId id;
};
/// The connection to another server or to a client was reset.
struct LinkReset {
    NodeId peer;
};
using Input = std::variant<Tick, PeerMessage, ClientRequest, Persisted, LinkReset>;

struct Reply {
    NodeId to;
    wire::Reply reply;
};

/// The result of an order that this leader has submitted.
struct Decision {
    LogIndex index;
    wire::RequestReply answer;
    bool opened = false;  ///< the session is new, so its lease has only just begun
    Duration ttl{};       ///< of a new session
};

/// What the driver must do after a step: send messages, write to the disk, report events. The
/// caller reuses this object for each step and clears it in between.
struct Effects {
    std::vector<raft::Send> to_peers;
    std::vector<Reply> replies;
    std::vector<raft::Persist> persist;
    std::vector<events::Event> events;
    std::vector<Decision> decisions{};
    void clear() {
        to_peers.clear();
        replies.clear();
        persist.clear();
        events.clear();
        decisions.clear();
    }
};

/// A lock server. It combines a Raft replica, the lock table and the lease timers. It is a state
/// machine without IO.
///
/// Only a leader answers requests, and only after it has applied an entry of its own term. Requests
/// that arrive earlier wait for that.
///
/// * A request that changes the table goes through the log. It is answered when its entry is
///   applied.
/// * Other requests are renewals, and all requests of a session that is over. They are answered
///   when a majority has confirmed that this server still leads, in a round that began after the
///   request arrived.
/// * If the server does not lead, or stops leading before the answer, it replies NotLeader and
///   names the server that it believes to be the leader.
///
/// The leader measures all times on its own clock. The time of a lease counts from the receipt of
/// the last confirmed renewal. The time of a hold counts from when the grant was applied, and the
/// time of a delay from when the expiry was applied. The timers and all other state of a leader are
/// lost when it stops leading. The next leader starts all timers again with their full time. Only
/// leases in a checkpoint continue with their remaining time (docs/adr/0007-lease-checkpoints.md).
/// Therefore the renewal of a session that a checkpoint covers does go through the log.
///
/// A leader that has too many open requests answers new requests with Busy and does not process
/// them.
///
/// While a leader hands leadership over, its timers and all requests that need an entry wait.
class Server : raft::PieceReader {
public:
    /// `stored` is the content of the disk. The constructor asserts that its snapshot is a valid
    /// lock table: the checksums of the log file were checked before, so anything else is a bug in
    /// this program.
    Server(Config config, raft::Stored stored, Prng prng, LocalTime now, Effects& effects);

    void step(Input&& input, LocalTime now, Effects& effects);
    /// The same as step() with PeerMessage, without moving the message.
    void step(NodeId from, raft::Message&& message, LocalTime now, Effects& effects);

    /// Appends an order to the log, and returns its index. Its Decision follows unless this server
    /// stops leading first. Returns std::nullopt if it does not serve, or hands leadership over.
    std::optional<LogIndex> submit(const lock::Order& order, LocalTime now, Effects& effects);

    /// Proposes the end of a delay before its timer is due. Returns false where submit() fails.
    bool end_delay(const lock::Hold& after, LocalTime now, Effects& effects);

    /// The same for an order that may open a session although the table is full.
    std::optional<LogIndex> submit_beyond_limits(const lock::Order& order, LocalTime now,
                                                 Effects& effects);

    /// An operator's request. It may be repeated at any time, at any server. See
    /// raft::Replica::change.
    events::ChangeStatus change(const raft::Change& asked, LocalTime now, Effects& effects);

    /// The latest time for the next Tick. An earlier Tick does no harm.
    LocalTime wake_at() const;

    const raft::Replica& replica() const { return replica_; }
    const lock::Table& table() const { return table_; }
    /// True if this server leads and has applied an entry of its own term.
    bool serves() const { return leading_ && leading_->ready; }
    /// No leader has promised the session a lease beyond this time. This server must serve.
    LocalTime lease_end(SessionId id) const {
        return leading_ ? leading_->leases.due(id) : LocalTime::never();
    }
    /// Like lease_end(), but without the time that move_lease_end() has added to a full lease.
    LocalTime promised_end(SessionId id, LocalTime now) const {
        return std::min(lease_end(id), now + table_.ttl_of(id));
    }
    /// True if this leader has proposed the session's expiry, which nothing can take back.
    bool is_expiring(SessionId id) const { return leading_ && leading_->leases.taken(id); }
    /// Lets the lease end at `end`, but not before promised_end(). Only this leader knows of it.
    void move_lease_end(SessionId id, LocalTime end, LocalTime now) {
        if (leading_) leading_->leases.move(id, std::max(end, promised_end(id, now)));
    }
    /// Asserts that a leader's timers and routes fit its table. Reads the whole table.
    void check_invariants() const;

private:
    friend StateReader;

    /// A request that this leader has proposed as a log entry. It is answered when the entry is
    /// applied.
    struct Proposal {
        LogIndex index;
        NodeId from;
        LocalTime received;
        wire::Request request;
        bool renews = false;  ///< the entry only clears a checkpoint
    };
    /// A request that needs no log entry. It is answered when leadership is confirmed.
    struct Unconfirmed {
        std::uint64_t context;
        NodeId from;
        LocalTime received;
        wire::Request request;
    };
    struct Held {
        NodeId from;
        LocalTime received;
        wire::Request request;
    };
    /// The state of a leader. It exists from the election until the server stops leading.
    struct Leadership {
        explicit Leadership(Term t) : term(t) {}
        Term term;
        bool ready = false;  ///< an entry of this term was applied
        LeaseTimers leases;
        Coverage coverage;          ///< sessions that a checkpoint covers
        Timers<lock::Hold> holds;   ///< empty without hold_max
        Timers<lock::Hold> delays;  ///< the key is the previous grant
        LocalTime checkpoint_due = LocalTime::never();
        LocalTime balance_due = LocalTime::never();  ///< when to see whether another should lead
        std::int64_t balance_rests = 5;              ///< election timeouts between two such looks
        bool hands_over = false;  ///< from the start of a transfer until the step that ends it
        std::deque<Proposal> proposals;       ///< in order of index
        std::deque<Unconfirmed> unconfirmed;  ///< in order of context
        std::vector<Held> held;               ///< requests that wait for `ready`, or for a transfer
        /// Where to send the grant of a queued acquire: to the address that last sent the acquire
        /// to this leader.
        std::map<std::pair<SessionId, RequestSeq>, NodeId> routes;

        std::set<SessionId> renewing;  ///< sessions with a renewal beyond Config::pending
        LogIndex expiring;  ///< unless zero, further leases expire only when this entry is applied
        bool full = false;  ///< its last limits in the log admit no session

        std::size_t open() const { return proposals.size() + unconfirmed.size() + held.size(); }
        /// No timer is due before this time.
        LocalTime next_due() const;
    };
    /// The snapshot of a large table, while it is being taken.
    struct Taking {
        LogIndex index;
        std::uint64_t state_hash;
        Blob::Builder state;
        Writer slice{};
    };
    /// The leader's snapshot, while its pieces arrive.
    struct Incoming {
        LogIndex index;
        lock::TableDecoder decoder;
    };

    // server.cpp
    raft::Config raft_config();
    void end_step(LocalTime now, Effects& effects);
    void settle(LocalTime now, Effects& effects);
    void follow_leadership(Effects& effects);
    void change_leadership(Effects& effects);
    void take_decisions(LocalTime now, Effects& effects);
    void attend(LocalTime now, Effects& effects);
    void apply(const raft::Entry& entry, LocalTime now, Effects& effects);
    void apply_other(const raft::Entry& entry, Effects& effects);
    void limit_text(LocalTime now);
    bool limit_sessions(std::uint64_t most, LocalTime now);
    bool can_apply(const raft::Message& message);

    // snapshots.cpp
    static lock::Table table_of(const raft::Snapshot& snapshot, const lock::Limits& limits);
    static bool is_table(const raft::Snapshot& snapshot);
    void compact_if_due(LocalTime now);
    void take_slice(std::size_t items, LocalTime now);
    void do_chores(LocalTime now);
    bool read_piece(const raft::Snapshot& piece, std::uint64_t offset,
                    std::uint64_t total) override;
    void restore(LocalTime now);
    void drop_incoming();
    void discard(lock::Table table);
    void plan_chores(LocalTime now);

    // deadlines.cpp
    void become_ready(LocalTime now, Effects& effects);
    void follow_outcome(LocalTime now);
    void time_hold(const lock::Hold& hold, LocalTime now);
    void end_due(LocalTime now, Effects& effects);
    void expire_due(LocalTime now, Effects& effects);
    void write_checkpoint(LocalTime now);
    void propose_checkpoint(LocalTime now);

    // handover.cpp
    events::ChangeStatus hand_over(NodeId successor, LocalTime now);
    void follow_members(LocalTime now);
    void balance(LocalTime now);

    // requests.cpp
    void on_request(NodeId from, const wire::Request& request, LocalTime now, Effects& effects);
    void take(NodeId from, const wire::Request& request, LocalTime received, LocalTime now,
              Effects& effects);
    void take_held(LocalTime now, Effects& effects);
    std::optional<LogIndex> propose(NodeId from, const wire::Request& request, LocalTime received,
                                    const lock::Command& command, LocalTime now, Effects& effects);
    void renew(NodeId from, const wire::Request& request, LocalTime received, LocalTime now,
               Effects& effects);
    void confirm(NodeId from, const wire::Request& request, LocalTime received, LocalTime now);
    void on_confirmation(const raft::Confirmation& confirmation, LocalTime now, Effects& effects);
    void answer_renewal(NodeId to, LocalTime received, const wire::Request& request,
                        Effects& effects);
    SessionId renewed_by(NodeId from, const wire::Request& request) const;
    bool admit(NodeId from, const wire::Request& request);
    void answer_applied(const raft::Entry& entry, Effects& effects);
    void answer_opening(NodeId to, const wire::Open& open, events::AnswerStatus status,
                        SessionId session, Effects& effects);
    void tell_waiters(Effects& effects);
    void answer(NodeId to, const wire::RequestReply& reply, Effects& effects);
    void busy(NodeId to, const wire::Request& request, events::Limit limit, Effects& effects);
    void not_leader(NodeId to, const wire::Request& request, Effects& effects,
                    bool outcome_unknown = false);
    void forget_routes(SessionId session);

    Config config_;
    lock::Table table_;
    raft::Effects raft_;                  ///< effects of the replica that are not handled yet
    std::vector<raft::Entry> committed_;  ///< being applied; empty between steps
    std::vector<raft::Confirmation> confirmed_;  ///< being answered; empty between steps
    raft::Replica replica_;
    std::optional<Leadership> leading_;
    lock::Outcome outcome_;
    CommandCache commands_;
    Writer encoded_;  ///< keeps its memory between proposals
    std::uint64_t last_context_ = config_.raft.counters_from;
    Blob roster_;                      ///< the applied voters, for clients
    std::uint64_t applied_bytes_ = 0;  ///< of the commands since the last snapshot began
    std::optional<Taking> taking_;
    std::optional<Incoming> incoming_;
    std::deque<lock::Table> discarded_;          ///< tables whose memory is freed in slices
    LocalTime chores_due_ = LocalTime::never();  ///< for the next slice of either kind
};

}  // namespace lockstep::server
