#include "properties/progress/service_timers.hpp"

#include "properties/facts/design.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind time3_ended_early{Time3, "ended-early", {.fits_topic = true}};
const ViolationKind time2_ended_early{Time2, "ended-early", {.fits_topic = true}};
const ViolationKind checkpoint_early{Time7, "checkpoint-early", {.fits_topic = true}};
const ViolationKind checkpoint_late{Time7, "checkpoint-late", {.fits_topic = true}};
const ViolationKind time1_ended_late{
    Time1, "ended-late", {.fits_topic = true, .rule = properties::Rule::OnlyRenewalsRenew}};
const ViolationKind time2_ended_late{Time2, "ended-late", {.fits_topic = true}};
const ViolationKind time3_ended_late{Time3, "ended-late", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// A leader may end a timer one heartbeat late, because it may check its timers only when it sends
/// heartbeats.
sim::SimTime ServiceTimers::due_after(sim::SimTime from, Duration span) const {
    const Setup& setup = context_.setup;
    return later(from, stretch(span, setup.drift_bound) + setup.heartbeat + setup.timer_delay());
}

void ServiceTimers::start(Timer& timer, sim::SimTime begun, Duration span) {
    timer = {begun, span};
    earliest_due_ = std::min(earliest_due_, later(begun, span));
}

// Leases.

void ServiceTimers::on(const Stamp& stamp, const events::SessionOpened& e) {
    Lease& lease = leases_[e.session];
    lease = {};
    lease.ttl = e.ttl;
    start(lease.timer, stamp.at, e.ttl);
}

void ServiceTimers::on(const Stamp& stamp, const events::RenewalReceived& e) {
    if (stamp.process != context_.leadership.leader()) return;
    if (Lease* lease = leases_.find(e.session)) lease->received = stamp.at;
}

/// A renewal counts from the time at which the leader received it. If several renewals are in
/// flight, the renewal received last counts as the answered one.
void ServiceTimers::on(const Stamp& stamp, const events::RenewalAnswered& e) {
    if (stamp.process != context_.leadership.leader()) return;
    Lease* lease = leases_.find(e.session);
    if (!lease) return;
    lease->answered = stamp.at;
    // A renewal that was received before the timer began gives no more time, unless the timer runs
    // for less than the TTL.
    if (later(lease->received, lease->ttl) <= later(lease->timer.begun, lease->timer.span)) return;
    lease->inherited_in = {};
    start(lease->timer, lease->received, lease->ttl);
}

void ServiceTimers::on(const Stamp& stamp, const events::LeaseInherited& e) {
    Lease* lease = leases_.find(e.session);
    if (!lease || e.term != context_.leadership.term()) return;
    lease->inherited_in = e.term;
    start(lease->timer, stamp.at, e.remaining);
}

void ServiceTimers::on(const Stamp& stamp, const events::SessionEnded& e) {
    const bool expired = e.reason == events::EndReason::Expired;
    if (expired && e.term == context_.leadership.term()) {
        context_.ledger.checked(PropertyId::Time1);
        if (const Lease* lease = leases_.find(e.session))
            checkpointed_meanwhile(stamp, e.session, *lease,
                                   context_.leadership.appended_at(e.index));
    }
    leases_.erase(e.session);
    const Duration delay = context_.setup.lock_delay;
    context_.locks_of.for_each(e.session, locks_, [&](LockId, Lock& lock) {
        if (lock.state != Lock::State::Held || lock.holder != e.session) return;
        lock.state = Lock::State::Free;
        if (!expired || delay.ns == 0) return;
        lock.state = Lock::State::Delayed;
        start(lock.timer, stamp.at, delay);
    });
}

// Holds and delays.

void ServiceTimers::on(const Stamp& stamp, const events::Granted& e) {
    Lock& lock = locks_[e.lock];
    if (lock.state == Lock::State::Delayed) delay_over(stamp, e.lock, lock);
    lock.state = Lock::State::Held;
    lock.holder = e.session;
    lock.token = e.token;
    lock.granted = stamp.at;
    if (context_.setup.hold_max.ns > 0) start(lock.timer, stamp.at, context_.setup.hold_max);
}

void ServiceTimers::freed(LockId id, SessionId session, FencingToken token) {
    Lock& lock = locks_[id];
    if (lock.state == Lock::State::Held && lock.holder == session && lock.token == token)
        lock.state = Lock::State::Free;
}

void ServiceTimers::on(const Stamp&, const events::Released& e) {
    freed(e.lock, e.session, e.token);
}

void ServiceTimers::on(const Stamp&, const events::Cancelled& e) {
    if (e.effect == events::CancelEffect::ReleasedGrant)
        freed(e.lock, e.session, locks_[e.lock].token);
}

void ServiceTimers::on(const Stamp& stamp, const events::HoldEnded& e) {
    const Lock& lock = locks_[e.lock];
    if (lock.state == Lock::State::Held && lock.token == e.token) {
        context_.ledger.checked(PropertyId::Time3);
        const Duration lasted = stamp.at - lock.timer.begun;
        if (lasted < shrink(context_.setup.hold_max, context_.setup.drift_bound))
            context_.ledger.violated(kinds::time3_ended_early, stamp, [&] {
                return fmt::format(
                    "the service ended the hold of lock {} by {} (token {}) after {}; it should "
                    "end a hold after {}",
                    context_.name(e.lock), context_.whose(e.session), e.token.value, say(lasted),
                    say(context_.setup.hold_max));
            });
    }
    freed(e.lock, e.session, e.token);
}

void ServiceTimers::on(const Stamp& stamp, const events::DelayEnded& e) {
    Lock& lock = locks_[e.lock];
    if (lock.state != Lock::State::Delayed) return;
    delay_over(stamp, e.lock, lock);
    lock.state = Lock::State::Free;
}

void ServiceTimers::delay_over(const Stamp& stamp, LockId id, const Lock& lock) {
    context_.ledger.checked(PropertyId::Time2);
    const Duration lasted = stamp.at - lock.timer.begun;
    if (lasted >= shrink(context_.setup.lock_delay, context_.setup.drift_bound)) return;
    context_.ledger.violated(kinds::time2_ended_early, stamp, [&] {
        return fmt::format(
            "lock {} became free {} after its holder, session {}, expired; the lock delay is {}",
            context_.name(id), say(lasted), cite(lock.holder), say(context_.setup.lock_delay));
    });
}

// Checkpoints.

void ServiceTimers::on(const Stamp& stamp, const events::LeasesCheckpointed& e) {
    const Duration every = context_.setup.checkpoint_every;
    const sim::SimTime at = context_.leadership.appended_at(e.index);
    if (e.term != context_.leadership.term() || at.ns == 0) return;
    // Entries that are written at once are the parts of one checkpoint.
    for (LogIndex part = e.index; context_.leadership.appended_at(part) == at; part = part.next())
        if (context_.leadership.before_transfer(part)) return;
    if (e.term == checkpoint_term_ && at != checkpoint_at_) {
        context_.ledger.checked(PropertyId::Time7);
        const Duration passed = at - checkpoint_at_;
        if (passed < shrink(every, context_.setup.drift_bound) / 2)
            context_.ledger.violated(kinds::checkpoint_early, stamp, [&] {
                return fmt::format(
                    "server {} wrote a checkpoint of the leases {} after the previous checkpoint; "
                    "it should write one every {}",
                    context_.name(context_.leadership.leader()), say(passed), say(every));
            });
    }
    checkpoint_term_ = e.term;
    checkpoint_at_ = at;
}

/// A checkpoint leaves out sessions that are just being renewed, and an empty checkpoint is not
/// written. But a holder that expires was not renewed for long, so it had to be in a checkpoint. A
/// session without a lock is in nobody's way.
void ServiceTimers::checkpointed_meanwhile(const Stamp& stamp, SessionId session,
                                           const Lease& lease, sim::SimTime proposed) {
    const Leadership& leadership = context_.leadership;
    const Duration every = context_.setup.checkpoint_every;
    if (every.ns == 0 || proposed.ns == 0) return;
    if (lease.received > lease.timer.begun) return;  // a renewal was not answered yet
    if (leadership.timing_since() == sim::SimTime::never()) return;
    sim::SimTime holds_since = proposed;
    locks_.for_each([&](const Lock& lock) {
        if (lock.state == Lock::State::Held && lock.holder == session)
            holds_since = std::min(holds_since, lock.granted);
    });
    sim::SimTime last = std::max({leadership.timing_since(), lease.answered, holds_since});
    if (proposed < later(std::max(last, lease.timer.begun), every * 2)) return;
    if (checkpoint_term_ == leadership.term()) last = std::max(last, checkpoint_at_);
    context_.ledger.checked(PropertyId::Time7);
    const sim::SimTime due = due_after(last, every * 3 / 2);
    if (proposed <= due) return;
    // A session is left out of checkpoints while its renewal is in the log but not applied.
    if (stuck_from_ <= due && due <= stuck_to_) return;
    context_.ledger.violated(
        kinds::checkpoint_late, {due, leadership.leader(), stamp.ordinal}, [&] {
            return fmt::format(
                "server {} wrote no checkpoint of the leases from {} to {}; it should write one "
                "every "
                "{}",
                context_.name(leadership.leader()), say(last), say(proposed), say(every));
        });
}

// Late timers

void ServiceTimers::look_for_late_ones(const Stamp& stamp, sim::SimTime appended) {
    const Leadership& leadership = context_.leadership;
    if (leadership.timing_since() == sim::SimTime::never()) return;
    earliest_due_ = sim::SimTime::never();
    for (auto& [id, lease] : leases_) {
        if (lease.inherited_in != leadership.term()) lease.timer.span = lease.ttl;
        look_at(stamp, kinds::time1_ended_late, lease.timer, appended, [&, session = id] {
            return fmt::format("the lease of {}", context_.whose(session));
        });
    }
    locks_.for_each_item([&](LockId id, Lock& lock) {
        if (lock.state == Lock::State::Delayed)
            look_at(stamp, kinds::time2_ended_late, lock.timer, appended,
                    [&] { return fmt::format("the delay of lock {}", context_.name(id)); });
        if (lock.state == Lock::State::Held && context_.setup.hold_max.ns > 0)
            look_at(stamp, kinds::time3_ended_late, lock.timer, appended, [&] {
                return fmt::format("the hold of lock {} by {} (token {})", context_.name(id),
                                   context_.whose(lock.holder), lock.token.value);
            });
    });
}

/// Reports a violation if the timer ended too late. A new leader restarts every timer. A leader
/// that was paused may do so, too.
template <class What>
void ServiceTimers::look_at(const Stamp& stamp, const ViolationKind& late, Timer& timer,
                            sim::SimTime appended, What&& what) {
    if (timer.late) return;
    const Leadership& leadership = context_.leadership;
    const sim::SimTime from = std::max(timer.begun, leadership.timing_since());
    const sim::SimTime due = due_after(from, timer.span);
    if (appended <= due) {
        earliest_due_ = std::min(earliest_due_, due);
        return;
    }
    timer.late = true;
    context_.ledger.checked(late.property);
    context_.ledger.violated(late, {due, leadership.leader(), stamp.ordinal}, [&] {
        return fmt::format(
            "{} should last {} from {} on; server {}, which had timed it since {}, had not ended "
            "it by {}",
            what(), say(timer.span), say(timer.begun), context_.name(leadership.leader()),
            say(from), say(appended));
    });
}

}  // namespace lockstep::properties
