#pragma once

#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"

namespace lockstep::properties {

/// TIME-1 LeaseEnds, TIME-2 DelayLasts, TIME-3 HoldLasts and TIME-7 CheckpointsCome: checks the
/// leader's timers against simulated time.
///
/// To find a timer that ends too early, its end is compared with its beginning. To find a timer
/// that ends too late, the log is used. A leader that ends a timer appends an entry, and entries
/// are applied in order. So when an entry is applied that the leader appended after a timer was
/// due, that timer must have ended. Otherwise it is late. This check needs neither a quorum nor an
/// undisturbed network.
class ServiceTimers {
public:
    explicit ServiceTimers(Context& context) : context_(context) {}

    void on(const Stamp&, const events::SessionOpened&);
    void on(const Stamp&, const events::RenewalReceived&);
    void on(const Stamp&, const events::RenewalAnswered&);
    void on(const Stamp&, const events::LeaseInherited&);
    void on(const Stamp&, const events::SessionEnded&);
    void on(const Stamp&, const events::Granted&);
    void on(const Stamp&, const events::Released&);
    void on(const Stamp&, const events::Cancelled&);
    void on(const Stamp&, const events::HoldEnded&);
    void on(const Stamp&, const events::DelayEnded&);
    void on(const Stamp&, const events::LeasesCheckpointed&);
    void on(const Stamp& stamp, const events::Applied& e) {
        if (e.index <= applied_) return;
        applied_ = e.index;
        const sim::SimTime appended = context_.leadership.appended_at(e.index);
        if (appended.ns != 0) waited(appended, stamp.at);
        if (appended > earliest_due_) [[unlikely]]
            look_for_late_ones(stamp, appended);
    }

private:
    /// Remembers the period if an entry waited for long before it was applied.
    void waited(sim::SimTime appended, sim::SimTime applied) {
        if (applied - appended < context_.setup.checkpoint_every) return;
        if (appended > stuck_to_) stuck_from_ = appended;
        stuck_to_ = applied;
    }
    struct Timer {
        sim::SimTime begun;
        Duration span;
        bool late = false;  ///< a violation was reported
    };
    struct Lease {
        Timer timer;
        Duration ttl;
        Term inherited_in;      ///< this term's leader took the timer's span from a checkpoint
        sim::SimTime received;  ///< when a leader last received a renewal
        sim::SimTime answered;  ///< when a renewal was last answered
    };
    struct Lock {
        enum class State : std::uint8_t { Free, Held, Delayed } state = State::Free;
        SessionId holder;  ///< during the lock delay: the last holder
        FencingToken token;
        sim::SimTime granted;
        Timer timer;  ///< of the hold or of the lock delay
    };

    sim::SimTime due_after(sim::SimTime from, Duration span) const;
    void start(Timer&, sim::SimTime begun, Duration span);
    void freed(LockId, SessionId, FencingToken);
    void look_for_late_ones(const Stamp&, sim::SimTime appended);
    template <class What>
    void look_at(const Stamp&, const ViolationKind& late, Timer&, sim::SimTime appended,
                 What&& what);
    void checkpointed_meanwhile(const Stamp&, SessionId, const Lease&, sim::SimTime proposed);
    void delay_over(const Stamp&, LockId, const Lock&);

    Context& context_;
    FlatMap<SessionId, Lease> leases_;
    NodeMap<LockId, Lock> locks_;
    Term checkpoint_term_;        ///< the term of the last checkpoint
    sim::SimTime checkpoint_at_;  ///< when its leader wrote it
    /// Begin and end of the last period in which entries waited for a checkpoint interval or longer
    /// before they were applied.
    sim::SimTime stuck_from_;
    sim::SimTime stuck_to_;
    LogIndex applied_;
    /// No timer is due before this time. It may be long past, because leases are renewed and timers
    /// end.
    sim::SimTime earliest_due_ = sim::SimTime::never();
};

}  // namespace lockstep::properties
