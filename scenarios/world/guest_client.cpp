#include "scenarios/world/guest_client.hpp"

#include "core/base/assert.hpp"
#include "properties/facts/testimony.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace lockstep::world {

GuestClient::GuestClient(sim::Process& process, Reporter& reporter, ClientSlot slot)
    : process_(process), reporter_(reporter), first_timer_(slot.first_timer()) {}

void GuestClient::open() {
    if (open_) return;
    connect();
    open_ = true;
}

SessionId GuestClient::report_ask(LockId lock, Duration wait_max) {
    asking_ = reporter_.new_session();
    // The deadline comes with the grant.
    report(events::SessionTold{asking_, Nonce(asking_.value), LocalTime::never()});
    report(events::AcquireCalled{lock, asking_, Reporter::seq, wait_max});
    return asking_;
}

SessionId GuestClient::ask_again(LockId lock, Duration wait_max) {
    report(
        events::AcquireReturned{lock, asking_, Reporter::seq, events::AcquireOutcome::SessionOver});
    has_asked_again_ = true;
    return report_ask(lock, wait_max);
}

Acquired GuestClient::acquire(LockId lock, Duration wait_max) {
    end_overdue();
    SessionId session = report_ask(lock, wait_max);
    if (const Held* held = held_.find(lock)) {
        const FencingToken token = held->name;
        report(events::AcquireReturned{lock, session, Reporter::seq,
                                       events::AcquireOutcome::AlreadyHeld});
        return {events::AcquireOutcome::AlreadyHeld, token};
    }
    lost_grants_.erase(lock);
    attempted_.reset();
    Answer answer = ask({lock, session, wait_max});
    if (std::exchange(has_asked_again_, false)) session = asking_;
    // Do not tell the application about a grant that has already expired, because it would act on
    // it.
    if (answer.outcome == events::AcquireOutcome::Granted &&
        answer.grant.deadline <= process_.now()) {
        abandon(lock, session, answer.grant);
        answer.outcome = events::AcquireOutcome::SessionOver;
    }
    const bool granted = answer.outcome == events::AcquireOutcome::Granted;
    if (granted) begin(lock, session, answer.grant);
    report(events::AcquireReturned{lock, session, Reporter::seq, answer.outcome});
    return {answer.outcome,
            granted ? reporter_.name_of(session, answer.grant.token) : FencingToken()};
}

void GuestClient::begin(LockId lock, SessionId session, const Grant& grant) {
    LOCKSTEP_ASSERT(!held_.contains(lock), "lock {} was granted, but the client already holds it",
                    lock.value);
    const FencingToken name = reporter_.tell(session, grant.token);
    held_[lock] = {session, grant, name};
    using properties::LeaseCounts;
    if (lease_since_)
        reporter_.testify(process_.id(), {LeaseCounts{session, *lease_since_}});
    else if (attempted_)
        reporter_.testify(process_.id(),
                          {LeaseCounts{session, *attempted_, LeaseCounts::Source::Attempt}});
    if (grant.deadline != LocalTime::never()) {
        report(events::DeadlineMoved{session, grant.deadline});
        process_.watch_deadline(session.value, grant.deadline);
    }
    report(events::GrantTold{lock, session, Reporter::seq, name, grant.deadline});
    arm();
    if (renewing_) began_.notify_all();
}

void GuestClient::keep_renewing(Duration every) {
    if (renewing_) return;
    renewing_ = true;
    spawn_renewer("watchdog", [this, every] {
        for (Duration rest = every;;) {
            if (held_.empty()) process_.wait(began_);
            process_.sleep(rest);
            const LocalTime next = after(every);
            rest = renew_all() ? every : every / 3;
            if (habits_.renews_at_fixed_rate) rest = std::max(next - process_.now(), Duration{});
        }
    });
}

void GuestClient::stop_renewing(LockId lock, SessionId session) {
    Held* held = held_.find(lock);
    if (held != nullptr && held->session == session) held->renewed = false;
}

void GuestClient::spawn_renewer(const char* name, std::function<void()> body) {
    if (habits_.renews_with_callbacks)
        process_.spawn_with_callbacks(name, std::move(body));
    else
        process_.spawn(name, std::move(body));
}

/// Returns false if a renewal was not answered.
bool GuestClient::renew_all() {
    bool answered = true;
    // Grants can begin and end while `renew` blocks.
    const FlatMap<LockId, Held> before = held_;
    for (const auto& [lock, held] : before) {
        const auto still_held = [&, session = held.session] {
            const Held* now = held_.find(lock);
            return now != nullptr && now->session == session && now->renewed;
        };
        if (!still_held()) continue;
        if (has_ended_renewals_) return false;
        report_renewal(held.session);
        const auto deadline = renew(lock, held.session, held.grant);
        if (!still_held()) continue;
        if (deadline)
            extend(lock, *deadline);
        else
            answered = false;
    }
    return answered;
}

Duration GuestClient::about(Duration span) {
    return process_.prng().between(span / 2, span + span / 2);
}

LocalTime GuestClient::end_of(const Grant& grant) const {
    return grant.deadline == LocalTime::never() ? grant.deadline : grant.deadline + habits_.grace;
}

bool GuestClient::is_suspended(LockId lock) const {
    const Grant* grant = holds(lock);
    return grant != nullptr && grant->deadline <= process_.now() && process_.now() < end_of(*grant);
}

bool GuestClient::may_act(LockId lock) {
    if (is_suspended(lock))
        note("stops its work, and tries to save its session in the grace period");
    while (is_suspended(lock)) (void)process_.wait_until(decided_, end_of(*holds(lock)));
    const Held* found = held_.find(lock);
    if (found == nullptr) return false;
    const Held held = *found;
    const LocalTime now = process_.now();
    const bool yes = check(held.grant, now);
    report(events::MayActAsked{lock, held.session, held.name, now, held.grant.deadline, yes});
    if (!yes) end_overdue();
    return yes;
}

void GuestClient::release(LockId lock, Duration patience) {
    end_overdue();
    const Held* found = held_.find(lock);
    if (found == nullptr) return release_lost(lock, patience);
    const Held held = *found;
    held_.erase(lock);
    arm();
    process_.watch_deadline(held.session.value, LocalTime::never());
    report(events::ReleaseCalled{lock, held.session, held.name});
    const bool known = give_up(lock, held.session, held.grant, patience);
    if (known)
        report(events::ReleaseReturned{lock, held.session, held.name, events::AnswerStatus::Ok});
    else  // the outcome is unknown, and the client will not ask again
        report(events::CloseCalled{held.session});
}

/// The grant has ended with the report of its loss, so only a note shows this release.
void GuestClient::release_lost(LockId lock, Duration patience) {
    const Held* found = lost_grants_.find(lock);
    if (found == nullptr) return;
    const Held lost = *found;
    lost_grants_.erase(lock);
    note("releases the lock although it has lost it");
    (void)give_up(lock, lost.session, lost.grant, patience);
}

void GuestClient::close() {
    end_overdue();
    open_ = false;
    const FlatMap<LockId, Held> held = std::move(held_);
    held_.clear();
    arm();
    for (const auto& [lock, one] : held) {
        process_.watch_deadline(one.session.value, LocalTime::never());
        report(events::CloseCalled{one.session});
        abandon(lock, one.session, one.grant);
    }
}

void GuestClient::on_timer(sim::TimerId timer) {
    LOCKSTEP_ASSERT(timer >= first_timer_, "timer={} first={}", timer, first_timer_);
    if (timer - first_timer_ < own_timers)
        on_own_timer(timer - first_timer_);
    else
        end_overdue();
}

void GuestClient::set_own_timer(sim::TimerId timer, LocalTime at) {
    LOCKSTEP_ASSERT(timer < own_timers, "timer={}", timer);
    process_.set_timer(first_timer_ + timer, at);
}

void GuestClient::cancel_own_timer(sim::TimerId timer) {
    LOCKSTEP_ASSERT(timer < own_timers, "timer={}", timer);
    process_.cancel_timer(first_timer_ + timer);
}

void GuestClient::report_renewal() {
    for (const auto& [lock, held] : held_) report_renewal(held.session);
}

void GuestClient::report_renewal(SessionId session) {
    report(events::RenewalSent{session, reporter_.new_sending()});
}

void GuestClient::report_lease(LocalTime sent) {
    lease_since_ = std::max(lease_since_, process_.when_clock_read(sent));
    if (!lease_since_) return;
    for (const auto& [lock, held] : held_)
        reporter_.testify(process_.id(), {properties::LeaseCounts{held.session, *lease_since_}});
}

void GuestClient::extend(LockId lock, LocalTime deadline) {
    end_overdue();
    Held* held = held_.find(lock);
    if (held == nullptr) return;
    if (habits_.reports_all_renewals && held->grant.deadline == LocalTime::never())
        report(events::DeadlineMoved{held->session, LocalTime::never()});
    if (deadline <= std::max(held->grant.deadline, process_.now())) return;
    if (is_suspended(lock)) {
        reporter_.milestone(process_.id(), "has saved its session, and goes on with the same lock");
        decided_.notify_all();
    }
    held->grant.deadline = deadline;
    report(events::DeadlineMoved{held->session, deadline});
    process_.watch_deadline(held->session.value, deadline);
    arm();
}

void GuestClient::lose(LockId lock, events::LossReason reason) {
    const Held* found = held_.find(lock);
    if (found == nullptr) return;
    const Held held = *found;
    held_.erase(lock);
    arm();
    process_.watch_deadline(held.session.value, LocalTime::never());
    decided_.notify_all();
    if (habits_.releases_late) lost_grants_[lock] = held;
    report(events::LossTold{lock, held.session, held.name, reason});
    tell_lost(lock, held.name, reason);
}

void GuestClient::extend_all(LocalTime deadline) {
    const FlatMap<LockId, Held> held = held_;
    for (const auto& [lock, one] : held) extend(lock, deadline);
}

void GuestClient::lose_all(events::LossReason reason) {
    while (!held_.empty()) lose(held_.begin()->first, reason);
}

LocalTime GuestClient::after(Duration span) const {
    const LocalTime now = process_.now();
    return span < LocalTime::never() - now ? now + span : LocalTime::never();
}

const GuestClient::Grant* GuestClient::holds(LockId lock) const {
    const Held* held = held_.find(lock);
    return held == nullptr ? nullptr : &held->grant;
}

/// Reports losses one by one, because the application's reaction to one may change the others.
void GuestClient::end_overdue() {
    const auto overdue = [this]() -> std::optional<LockId> {
        const LocalTime now = process_.now();
        for (const auto& [lock, held] : held_)
            if (end_of(held.grant) <= now) return lock;
        return std::nullopt;
    };
    while (const auto lock = overdue()) lose(*lock, events::LossReason::DeadlinePassed);
    arm();
}

void GuestClient::arm() {
    LocalTime next = LocalTime::never();
    for (const auto& [lock, held] : held_) next = std::min(next, end_of(held.grant));
    const sim::TimerId timer = first_timer_ + own_timers;
    if (next == LocalTime::never())
        process_.cancel_timer(timer);
    else
        process_.set_timer(timer, next);
}

}  // namespace lockstep::world
