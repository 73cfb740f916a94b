#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace lockstep::kinds {
inline const ViolationKind no_leader{Live1, "no-leader", {.fits_topic = true}};
inline const ViolationKind wrong_wait{Time4, "wrong-wait", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// LIVE-1 LeaderReturns: after healing, there is a leader within the bound. This may be a new
/// leader, a leader that commits an entry, or the server that led at healing and still leads.
class LeaderReturns {
public:
    explicit LeaderReturns(Context& context) : context_(context) {}

    void on(const Stamp&, const events::BecameLeader&);
    void on(const Stamp&, const events::SteppedDown&);
    void on(const Stamp& stamp, const events::CommitAdvanced& e) {
        if (waiting_ && e.as_leader) [[unlikely]]
            commits(stamp);
    }
    /// A leader answers a renewal only after a quorum has confirmed that it still leads.
    void on(const Stamp& stamp, const events::RenewalAnswered&) {
        if (waiting_) [[unlikely]]
            commits(stamp);
    }
    void on(const Stamp& stamp, const events::OpenSent&) { asks(stamp); }
    /// Services that report no opened sessions do not report which renewals they answered, either.
    void on(const Stamp& stamp, const events::RenewalSent&) {
        if (context_.sessions.latest()) asks(stamp);
    }
    void on(const Stamp&, const sim::ProcessStopped&);
    void on(const Stamp&, const sim::Healed&);
    void finish(const Stamp&);

private:
    void leads(const Stamp&);
    void commits(const Stamp&);
    void asks(const Stamp& stamp) {
        if (waiting_ && stamp.at < asked_) [[unlikely]]
            asked_ = stamp.at;
    }
    void gone(const Stamp&);
    sim::SimTime due() const;

    Context& context_;
    Term term_;              ///< the highest term that had a leader
    sim::ProcessId leader_;  ///< the leader of that term; zero if it no longer leads
    sim::SimTime healed_;
    bool waiting_ = false;  ///< healed, but no leader was seen since
    /// When a client, after healing, first sent a request that a leader would have answered.
    sim::SimTime asked_ = sim::SimTime::never();
};

/// LIVE-2 WaitersServed: after healing, a live waiter learns of its grant, and every wait with a
/// time limit ends. TIME-4 WaitEnds: the wait ends when its time limit is reached. WAKE-2
/// PromptNotice: a waiter learns of its grant at once.
class WaitersServed {
public:
    explicit WaitersServed(Context& context) : context_(context) {}

    void on(const Stamp&, const events::AcquireCalled&);
    void on(const Stamp&, const events::Queued&);
    void on(const Stamp&, const events::Granted&);
    void on(const Stamp&, const events::GrantTold&);
    void on(const Stamp&, const events::CancelSent&);
    void on(const Stamp&, const events::AcquireReturned&);
    void on(const Stamp&, const events::CloseCalled&);
    void on(const Stamp&, const events::SessionOverTold&);
    void on(const Stamp&, const events::SessionEnded&);
    void on(const Stamp&, const events::HoldEnded&);
    void on(const Stamp&, const events::DeadlineMoved&);
    void on(const Stamp&, const sim::AssumptionBroken& e) {
        sound_ = sound_ && e.kind == sim::ProcessKind::Resource;
        if (e.assumption == Assumption::DiskHonest && e.kind == sim::ProcessKind::Server)
            queues_kept_ = false;
    }
    void on(const Stamp&, const sim::DeadlinePassed&);
    void on(const Stamp&, const sim::ProcessStopped&);
    void on(const Stamp& stamp, const sim::Healed&) { healed_ = stamp.at; }
    void finish(const Stamp&);

private:
    using Key = std::pair<SessionId, RequestSeq>;
    struct Wait {
        LockId lock;
        sim::ProcessId client;
        sim::SimTime called;
        Duration wait_max;
        /// When the lock was granted, if the client does not know it yet.
        std::optional<sim::SimTime> granted;
        /// The client knows of its grant, or no longer wants it.
        bool answered = false;
        bool was_granted = false;  ///< the lock was granted at some time
        bool queued = false;
        bool listed = false;  ///< the answer to a renewal must have listed its grant
        SessionId session = {};
    };

    bool judged() const { return context_.setup.recoverable && healed_.has_value(); }
    /// The latest of `beginning`, healing, and the end of the client's last pause.
    sim::SimTime from(const Wait&, sim::SimTime beginning);
    sim::SimTime telling_due(const Stamp&, const Wait&);
    sim::SimTime return_due(const Stamp&, const Wait&);
    void told(const Stamp&, Wait&);
    void returned(const Stamp&, Wait&);
    void lasted(const Stamp&, const Wait&, events::AcquireOutcome);
    /// Judges everything that should have happened to this wait by now.
    void overdue(const Stamp&, Wait&);
    /// Removes waits of a session or client that ended for another reason than an answer.
    template <class Over>
    void drop(const Stamp&, Over&& over);
    void noticed(const Stamp&, const Wait&);

    Context& context_;
    FlatMap<Key, Wait> waits_;
    std::optional<sim::SimTime> healed_;
    std::uint64_t notices_ = 0;  ///< grants that waiters learned of while nothing disturbed them
    std::uint64_t late_notices_ = 0;
    Stamp last_late_;
    bool sound_ = true;        ///< no assumption was broken
    bool queues_kept_ = true;  ///< no disk of a server has lost data
};

}  // namespace lockstep::properties
