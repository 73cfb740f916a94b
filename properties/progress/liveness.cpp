#include "properties/progress/liveness.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind leader_silent{Live1, "leader-silent", {.fits_topic = true}};
const ViolationKind queued_without_wait{Time4, "queued-without-wait"};
const ViolationKind grant_not_told{Live2, "grant-not-told", {.fits_topic = true}};
const ViolationKind wait_never_ends{Live2, "wait-never-ends", {.fits_topic = true}};
const ViolationKind waiters_told_late{Wake2, "waiters-told-late"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

// LIVE-1

void LeaderReturns::on(const Stamp& stamp, const events::BecameLeader& e) {
    if (e.term >= term_) {
        // The old leader of an idle group may learn of its successor only after this.
        gone({stamp.at, leader_, stamp.ordinal});
        term_ = e.term;
        leader_ = stamp.process;
    }
    if (!waiting_) return;
    context_.due("LIVE-1 leader", healed_, context_.setup.live1_bound(), stamp.at);
    leads(stamp);
}

void LeaderReturns::on(const Stamp& stamp, const events::SteppedDown&) {
    gone(stamp);
}
void LeaderReturns::on(const Stamp& stamp, const sim::ProcessStopped&) {
    gone(stamp);
}

void LeaderReturns::gone(const Stamp& stamp) {
    if (!leader_ || stamp.process != leader_) return;
    // This server led from healing until after the bound, so there was a leader in time.
    const sim::SimTime bound = later(healed_, context_.setup.live1_bound());
    if (waiting_ && stamp.at >= bound) leads({bound, stamp.process, stamp.ordinal});
    leader_ = {};
}

void LeaderReturns::on(const Stamp& stamp, const sim::Healed&) {
    waiting_ = context_.setup.recoverable;
    healed_ = stamp.at;
}

sim::SimTime LeaderReturns::due() const {
    return context_.majority.hindrances().after(healed_, context_.setup.live1_bound());
}

// A server that led at healing and has not stepped down since has led all the time. It may have had
// nothing to commit for longer than the bound.
void LeaderReturns::commits(const Stamp& stamp) {
    if (stamp.process == leader_ && stamp.at > due())
        leads({due(), stamp.process, stamp.ordinal});
    else
        leads(stamp);
}

void LeaderReturns::leads(const Stamp& stamp) {
    waiting_ = false;
    context_.ledger.checked(PropertyId::Live1);
    if (stamp.at <= due()) return;
    context_.ledger.violated(kinds::no_leader, {due(), stamp.process, stamp.ordinal}, [&] {
        return fmt::format(
            "no server led within {} after all faults were over (by {}); "
            "the next leader was {}, "
            "at {}",
            say(context_.setup.live1_bound()), say(due()), context_.name(stamp.process),
            say(stamp.at));
    });
}

void LeaderReturns::finish(const Stamp& stamp) {
    if (!waiting_ || stamp.at < due()) return;
    context_.ledger.checked(PropertyId::Live1);
    // A server that led at healing counts as the leader if no client asked it for anything.
    const bool answer_due =
        context_.majority.hindrances().after(asked_, context_.setup.live1_bound()) <= stamp.at;
    if (leader_ && !answer_due) return;
    context_.ledger.violated(
        leader_ ? kinds::leader_silent : kinds::no_leader, {due(), {}, stamp.ordinal}, [&] {
            return fmt::format("no {} within {} after all faults were over (by {}) or later",
                               leader_ ? "leader answered or committed anything" : "server led",
                               say(context_.setup.live1_bound()), say(due()));
        });
}

// LIVE-2 and TIME-4

namespace {

/// A longer wait counts as a wait without a time limit.
constexpr Duration longest_wait = seconds(3'600LL * 24 * 365);

}  // namespace

void WaitersServed::on(const Stamp& stamp, const events::AcquireCalled& e) {
    Wait& wait = waits_[{e.session, e.seq}];
    wait = {e.lock, stamp.process, stamp.at, e.wait_max, std::nullopt};
    wait.session = e.session;
}

void WaitersServed::on(const Stamp& stamp, const events::Queued& e) {
    Wait* wait = waits_.find({e.session, e.seq});
    if (!wait) return;
    wait->queued = true;
    if (wait->wait_max.ns > 0) return;
    context_.ledger.checked(PropertyId::Time4);
    context_.ledger.violated(kinds::queued_without_wait, stamp, [&] {
        return fmt::format(
            "client {} asked for lock {} without waiting, and the service put the request into the "
            "queue",
            context_.name(wait->client, e.session), context_.name(wait->lock));
    });
}

void WaitersServed::on(const Stamp& stamp, const events::Granted& e) {
    Wait* wait = waits_.find({e.session, e.seq});
    if (!wait) return;
    wait->was_granted = true;
    if (!wait->answered && !wait->granted) wait->granted = stamp.at;
}

void WaitersServed::on(const Stamp& stamp, const events::GrantTold& e) {
    Wait* wait = waits_.find({e.session, e.seq});
    if (!wait) return;
    noticed(stamp, *wait);
    told(stamp, *wait);
}

void WaitersServed::on(const Stamp& stamp, const events::CancelSent& e) {
    if (Wait* wait = waits_.find({e.session, e.seq})) told(stamp, *wait);
}

void WaitersServed::on(const Stamp& stamp, const events::AcquireReturned& e) {
    Wait* wait = waits_.find({e.session, e.seq});
    if (!wait) return;
    lasted(stamp, *wait, e.outcome);
    told(stamp, *wait);
    returned(stamp, *wait);
    waits_.erase({e.session, e.seq});
}

void WaitersServed::on(const Stamp& stamp, const events::CloseCalled& e) {
    drop(stamp, [&](const Key& key, const Wait&) { return key.first == e.session; });
}
void WaitersServed::on(const Stamp& stamp, const events::SessionOverTold& e) {
    drop(stamp, [&](const Key& key, const Wait&) { return key.first == e.session; });
}
void WaitersServed::on(const Stamp& stamp, const sim::DeadlinePassed& e) {
    drop(stamp, [&](const Key& key, const Wait& wait) {
        return key.first.value == e.key && wait.client == stamp.process;
    });
}
void WaitersServed::on(const Stamp& stamp, const sim::ProcessStopped&) {
    drop(stamp, [&](const Key&, const Wait& wait) { return wait.client == stamp.process; });
}

/// The grant is gone. The client will learn that its session has ended, and that ends its wait.
void WaitersServed::on(const Stamp& stamp, const events::SessionEnded& e) {
    for (auto& [key, wait] : waits_) {
        if (key.first != e.session) continue;
        overdue(stamp, wait);
        wait.granted.reset();
    }
}

/// The hold ended before the client learned of its grant. The client continues to wait for an
/// answer.
void WaitersServed::on(const Stamp& stamp, const events::HoldEnded& e) {
    Wait* wait = waits_.find({e.session, e.seq});
    if (!wait) return;
    overdue(stamp, *wait);
    wait->granted.reset();
}

/// Clients accept no answer that took longer than a lease. So a renewal that succeeds a lease after
/// a grant must list that grant, even during faults.
void WaitersServed::on(const Stamp& stamp, const events::DeadlineMoved& e) {
    const Sessions::Session* session = context_.sessions.find(e.session);
    if (!session || !sound_) return;
    for (auto it = waits_.lower_bound({e.session, {}});
         it != waits_.end() && it->first.first == e.session; ++it) {
        Wait& wait = it->second;
        if (!wait.granted || wait.answered ||
            stamp.at - *wait.granted <= stretch(session->ttl, context_.setup.drift_bound) ||
            !std::exchange(wait.listed, true))
            continue;
        context_.ledger.checked(PropertyId::Live2);
        context_.ledger.violated(kinds::grant_not_told, stamp, [&] {
            return fmt::format(
                "client {} was granted lock {} at {} and had not learned of this grant by {}, "
                "although it had renewed its session since",
                context_.name(wait.client, wait.session), context_.name(wait.lock),
                say(*wait.granted), say(stamp.at));
        });
    }
}

template <class Over>
void WaitersServed::drop(const Stamp& stamp, Over&& over) {
    waits_.erase_if([&](auto& item) {
        if (!over(item.first, item.second)) return false;
        overdue(stamp, item.second);
        return true;
    });
}

void WaitersServed::overdue(const Stamp& stamp, Wait& wait) {
    if (!judged()) return;
    if (wait.granted && !wait.answered && stamp.at > telling_due(stamp, wait)) told(stamp, wait);
    if (stamp.at > return_due(stamp, wait)) returned(stamp, wait);
}

sim::SimTime WaitersServed::from(const Wait& wait, sim::SimTime beginning) {
    const sim::SimTime awake = std::max(beginning, context_.stalls.resumed(wait.client));
    return std::max(awake, *healed_);
}

sim::SimTime WaitersServed::telling_due(const Stamp& stamp, const Wait& wait) {
    const Setup& setup = context_.setup;
    return context_.due("LIVE-2 grant", from(wait, *wait.granted),
                        setup.live1_bound() + setup.renew_every + setup.slack, stamp.at);
}

/// The client's own clock times the wait. Then the client cancels the request, and a leader must
/// answer the cancel.
sim::SimTime WaitersServed::return_due(const Stamp& stamp, const Wait& wait) {
    const Setup& setup = context_.setup;
    if (wait.wait_max > longest_wait) return sim::SimTime::never();
    return context_.due("LIVE-2 wait",
                        later(from(wait, wait.called), stretch(wait.wait_max, setup.drift_bound)),
                        setup.live1_bound() + setup.renew_every + setup.slack, stamp.at);
}

void WaitersServed::told(const Stamp& stamp, Wait& wait) {
    const bool owed = wait.granted.has_value() && !wait.answered;
    wait.answered = true;
    if (!owed || !judged() || context_.stalls.stalled(wait.client)) return;
    context_.ledger.checked(PropertyId::Live2);
    const sim::SimTime due = telling_due(stamp, wait);
    if (stamp.at <= due) return;
    context_.ledger.violated(kinds::grant_not_told, {due, wait.client, stamp.ordinal}, [&] {
        return fmt::format(
            "client {} was granted lock {} at {} and had not learned of this grant by {}",
            context_.name(wait.client, wait.session), context_.name(wait.lock), say(*wait.granted),
            say(due));
    });
}

void WaitersServed::returned(const Stamp& stamp, Wait& wait) {
    if (!judged() || context_.stalls.stalled(wait.client)) return;
    const sim::SimTime due = return_due(stamp, wait);
    if (due == sim::SimTime::never()) return;
    context_.ledger.checked(PropertyId::Live2);
    if (stamp.at <= due) return;
    context_.ledger.violated(kinds::wait_never_ends, {due, wait.client, stamp.ordinal}, [&] {
        return fmt::format(
            "client {} asked for lock {} at {}, with a maximum wait of {}; "
            "the wait had not ended "
            "by {}",
            context_.name(wait.client, wait.session), context_.name(wait.lock), say(wait.called),
            say(wait.wait_max), say(due));
    });
}

/// The client's own clock times the wait, whatever the service does. One case may end the wait
/// early: a grant that arrives after its longest hold has passed. A service that has lost its data
/// may also have lost the wait.
void WaitersServed::lasted(const Stamp& stamp, const Wait& wait, events::AcquireOutcome outcome) {
    const bool timed = wait.wait_max.ns > 0 && wait.wait_max <= longest_wait;
    if (!timed || context_.stalls.stalled(wait.client)) return;
    const Setup& setup = context_.setup;
    const bool timed_out = outcome == events::AcquireOutcome::TimedOut;
    const bool too_soon = timed_out && !wait.was_granted && (queues_kept_ || !wait.queued) &&
                          stamp.at - wait.called < shrink(wait.wait_max, setup.drift_bound);
    const sim::SimTime from = std::max(wait.called, context_.stalls.resumed(wait.client));
    const bool too_late =
        stamp.at - from - setup.timer_delay() > stretch(wait.wait_max, setup.drift_bound);
    if (timed_out || too_late) context_.ledger.checked(PropertyId::Time4);
    if (!too_soon && !too_late) return;
    context_.ledger.violated(kinds::wrong_wait, stamp, [&] {
        return fmt::format(
            "client {} asked for lock {} at {}, with a maximum wait of {}; the wait ended after {}",
            context_.name(wait.client, wait.session), context_.name(wait.lock), say(wait.called),
            say(wait.wait_max), say(stamp.at - wait.called));
    });
}

// WAKE-2

/// Without the notice, the client would learn of its grant only when it renews its session.
void WaitersServed::noticed(const Stamp& stamp, const Wait& wait) {
    Majority& majority = context_.majority;
    const bool undisturbed = majority.has(context_.leadership.leader()) &&
                             majority.reaches(wait.client) &&
                             std::max({majority.since(), majority.changed(wait.client),
                                       context_.leadership.timing_since()}) <= wait.called;
    if (!wait.queued || !wait.granted || !undisturbed) return;
    // The notice itself may have been delayed, also on its way through another server.
    const auto delays_notice = [&](const Hindrances::Hiccup& hiccup) {
        const auto& [from, to] = hiccup.link;
        return to == wait.client || (majority.is_server(from) && majority.is_server(to));
    };
    if (majority.hindrances().hiccuped_since(*wait.granted, delays_notice)) return;
    ++notices_;
    const Setup& setup = context_.setup;
    if (stamp.at - *wait.granted <= prompt + std::max(setup.renew_every / 10, setup.client_delay))
        return;
    ++late_notices_;
    last_late_ = stamp;
}

void WaitersServed::finish(const Stamp& stamp) {
    for (auto& [key, wait] : waits_) overdue(stamp, wait);
    if (notices_ == 0) return;
    // A waiter that is never told learns of its grant at its next renewal. If a notice may take
    // almost as long, the comparison could not have failed.
    if (prompt + context_.setup.client_delay <= context_.setup.renew_every / 2)
        context_.ledger.checked(PropertyId::Wake2);
    // Message delays have long tails, so a few notices may be late.
    if (late_notices_ <= 2 + notices_ / 5) return;
    context_.ledger.violated(kinds::waiters_told_late, last_late_, [&] {
        return fmt::format(
            "{} of {} waiters learned late that they had been granted a lock, although nothing "
            "disturbed them or the leader",
            late_notices_, notices_);
    });
}

}  // namespace lockstep::properties
