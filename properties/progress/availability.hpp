#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"
#include "properties/progress/backlog.hpp"

#include <optional>
#include <set>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind release_unanswered{Avail1, "release-unanswered", {.fits_topic = true}};
inline const ViolationKind acquire_unanswered{Avail1, "acquire-unanswered", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// AVAIL-1 MajorityServes: a steady majority serves its clients in time.
///
/// A majority is steady if its servers have been up and connected for LIVE-1's bound. From then on,
/// operations of its clients must finish within `slack`. A client belongs to the majority if it
/// runs well and has reached each of its servers for the same time.
///
/// LIVE-1's bound is added to this time if the client may have to find the leader first: it has not
/// been served since the majority became steady, or the network has had a hiccup.
///
/// Some services also promise a longest outage. That limit needs only an unbroken majority, so
/// nothing that happens to the other servers moves it, unless one of them leads.
///
/// A call may have to wait for the entries that were in the log before it. The limit of `slack`
/// starts again with each of their commits, so it finds only a standstill. The longest outage
/// grows by the time that these entries take, but each request counts once. So a service that is
/// busy with copies of requests is late.
///
/// Openings, renewals, releases, attempts and cancels are judged. Acquires that wait are not,
/// because they wait for the holder. If a server outside of the majority is still connected to it,
/// that server may lead. Then clients are judged while a server of the majority leads, and while
/// nothing is merely slow: a leader that cannot commit must make way.
class Availability {
public:
    explicit Availability(Context& context) : context_(context), majority_(context.majority) {}

    void on(const Stamp& stamp, const sim::ProcessStarted& e) { change(stamp, e); }
    void on(const Stamp&, const sim::ProcessStopped&);
    void on(const Stamp& stamp, const events::StorageRefused& e) { change(stamp, e); }
    void on(const Stamp& stamp, const events::LogMissing& e) { change(stamp, e); }
    void on(const Stamp& stamp, const events::TransferBegan& e);
    void on(const Stamp& stamp, const events::VoteCast& e);
    void on(const Stamp& stamp, const Regrouped& e) { change(stamp, e); }
    void on(const Stamp& stamp, const sim::Paused& e) { change(stamp, e); }
    void on(const Stamp& stamp, const sim::Resumed& e) { change(stamp, e); }
    void on(const Stamp& stamp, const sim::DiskTroubled& e) { change(stamp, e); }
    void on(const Stamp& stamp, const sim::FaultStarted& e) { change(stamp, e); }
    void on(const Stamp& stamp, const sim::FaultEnded& e) { change(stamp, e); }
    void on(const Stamp& stamp, const sim::DiskStalled& e) { change(stamp, e); }
    void on(const Stamp&, const sim::AssumptionBroken& e) {
        if (e.kind == sim::ProcessKind::Server) servers_sound_ = false;
    }
    void on(const Stamp&, const events::LogDurable&) {
        makes_way_ = context_.setup.leaders_make_way;
    }
    void on(const Stamp&, const sim::LinkTroubled&);
    void on(const Stamp& stamp, const sim::LinkHiccup& e) { majority_.on(stamp, e); }
    void on(const Stamp&, const sim::DeadlinePassed&);

    void on(const Stamp&, const events::BecameLeader&);
    void on(const Stamp&, const events::SteppedDown&);
    void on(const Stamp&, const events::LimitMet&);
    void on(const Stamp& stamp, const events::CommitAdvanced& e) {
        if (!e.as_leader || stamp.process != leader_) return;
        const sim::SimTime appended = context_.leadership.appended_at(e.index);
        backlog_.committed(stamp.at, e.index, stamp.at - appended > context_.setup.slack);
        if (backlog_.exists()) works_off_backlog(stamp, appended);
    }
    void on(const Stamp& stamp, const events::Applied&) {
        if (backlog_.exists() && stamp.process == leader_) backlog_.applied(stamp.at);
    }
    void on(const Stamp& stamp, const events::RenewalAnswered& e) {
        if (backlog_.exists())
            entry_answers(stamp, {e.session, {}, events::Operation::KeepAlive, {}});
    }

    void on(const Stamp&, const events::OpenSent&);
    void on(const Stamp&, const events::SessionTold&);
    void on(const Stamp&, const events::RenewalSent&);
    void on(const Stamp&, const events::DeadlineMoved&);
    void on(const Stamp&, const events::AcquireCalled&);
    void on(const Stamp&, const events::AcquireReturned&);
    void on(const Stamp&, const events::ReleaseCalled&);
    void on(const Stamp&, const events::ReleaseReturned&);
    void on(const Stamp&, const events::CancelSent&);
    void on(const Stamp&, const events::Cancelled&);
    void on(const Stamp&, const events::Answered&);
    void on(const Stamp&, const events::CloseCalled&);
    void on(const Stamp&, const events::SessionOverTold&);
    void on(const Stamp&, const events::LossTold&);
    void finish(const Stamp&);

private:
    enum class Kind : std::uint8_t { Open, Renewal, Release, Attempt, Cancel };
    struct Operation {
        Kind kind;
        SessionId session;
        std::uint64_t number = 0;  ///< nonce, seq or token
        LockId lock;
        sim::SimTime called;
        bool late = false;            ///< a violation was reported
        sim::SimTime queued_until{};  ///< when an entry that was ahead of it was last committed
        Duration behind_copies{};     ///< how much of that wait went into copies of requests
        sim::SimTime copies_since{};  ///< the start of the wait to which `behind_copies` belongs
        sim::SimTime leader_found{};  ///< when an answer to another call ended the client's search
    };
    struct Client {
        std::vector<Operation> open;
        std::optional<sim::SimTime> served;  ///< when an operation last finished
        /// Sessions past their deadline, with Setup::suspends_holds. The client may give up their
        /// operations at any time, and no event says so.
        std::set<SessionId> suspended;
    };

    template <class E>
    void change(const Stamp& stamp, const E& event) {
        before_change(stamp, stamp.process);
        majority_.on(stamp, event);
    }
    /// Call this before the state of a process or of its links changes. It judges the open
    /// operations under the old state: those that are overdue by now are late.
    void before_change(const Stamp&, sim::ProcessId changing);
    void begin(sim::ProcessId client, const Operation& operation);
    template <class Which>
    void finished(const Stamp&, sim::ProcessId client, Which&& which);
    /// The client no longer waits for these operations. Those that are overdue by now are late.
    template <class Which>
    void dropped(const Stamp&, sim::ProcessId client, Which&& which);
    void session_lost(const Stamp&, SessionId session);
    /// A time in which the service owes a client answers.
    struct Owed {
        sim::SimTime steady;  ///< since then, nothing has kept the client from being served
        sim::SimTime from;    ///< from then on, the answers must come within `slack`
    };
    /// Returns std::nullopt if the service owes the client nothing now.
    std::optional<Owed> owed_to(sim::ProcessId client);
    bool has_lost_entries() const;
    bool limits_can_end(const Stamp&);
    void works_off_backlog(const Stamp&, sim::SimTime appended);
    void entry_answers(const Stamp&, const Backlog::Answer&);
    /// Returns SimTime::never() if the operation cannot count as an outage now.
    sim::SimTime outage_began(sim::ProcessId client, const Operation&,
                              const std::optional<Owed>& owed);
    void leader_leaves(const Stamp&);
    /// `done`: the operation finishes now. Otherwise it is still open, or the client has given it
    /// up.
    void judge(const Stamp&, sim::ProcessId, Client&, Operation&, bool done);
    void late(const Stamp&, sim::ProcessId, Operation&, sim::SimTime steady, sim::SimTime due);

    Context& context_;
    Majority& majority_;
    NodeMap<sim::ProcessId, Client> clients_;
    Backlog backlog_;
    Term term_;  ///< the highest term that had a leader
    sim::ProcessId leader_;
    sim::SimTime leads_since_;
    NodeMap<sim::ProcessId, sim::SimTime> led_until_;  ///< SimTime::never() for `leader_`
    std::vector<events::TransferBegan> transfers_;     ///< of the last term that had any
    /// A successor outside of the majority has begun its campaign. It may have been paused and
    /// removed since it was asked. Its election still belongs to the transfer.
    std::optional<events::TransferBegan> late_transfer_;
    bool limits_can_end_ = false;
    bool servers_sound_ = true;  ///< no clock or disk of a server has broken an assumption
    bool makes_way_ = false;  ///< the service reports its log, and promises Setup::leaders_make_way
};

}  // namespace lockstep::properties
