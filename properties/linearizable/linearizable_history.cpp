#include "properties/linearizable/linearizable_history.hpp"

#include "core/base/assert.hpp"
#include "properties/linearizable/linearizable_judge.hpp"
#include "properties/linearizable/linearizable_schedule.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::properties::lin {

History::History(Rules rules, EvidenceNames names)
    : judge_(std::make_unique<Judge>(rules, std::move(names))) {}
History::~History() = default;
History::History(History&&) noexcept = default;
History& History::operator=(History&&) noexcept = default;

const std::optional<Objection>& History::objection() const {
    return judge_->objection;
}
bool History::gave_up() const {
    return judge_->gave_up;
}
std::uint64_t History::explained() const {
    return judge_->explained;
}
std::size_t History::kept() const {
    std::size_t kept = judge_->calls.size() + judge_->refusals.size() + judge_->session_of.size();
    for (const Schedule& schedule : judge_->schedules) kept += schedule.kept();
    return kept;
}
void History::advance(sim::SimTime now) {
    judge_->advance(now.ns);
}
void History::place(std::uint64_t place) {
    judge_->place = place;
}

// --- sessions ----------------------------------------------------------------------------------

void History::promised(SessionId id, sim::SimTime not_before, sim::SimTime now) {
    judge_->advance(now.ns);
    if (judge_->done || judge_->void_promises) return;
    const std::uint32_t slot = judge_->slot_of(id);
    Judge::Session& session = judge_->sessions[slot];
    // `never` means that the session had no lease so far. The first lease replaces it.
    if (not_before.ns <= session.promised && session.promised != never) return;
    session.promised = not_before.ns;
    session.promised_in = judge_->place;
    for (Schedule& schedule : judge_->schedules)
        if (schedule.session(slot).kept > 0) schedule.touch_session(slot);
}

void History::may_end(SessionId id, sim::SimTime now) {
    judge_->advance(now.ns);
    if (judge_->done) return;
    Judge::Session& session = judge_->sessions[judge_->slot_of(id)];
    if (now.ns >= session.may_end) return;
    session.may_end = now.ns;
    session.may_end_in = judge_->place;
}

void History::over(SessionId id, sim::SimTime now) {
    judge_->advance(now.ns);
    if (judge_->done) return;
    const std::uint32_t slot = judge_->slot_of(id);
    for (Schedule& schedule : judge_->schedules) schedule.over(slot, now.ns);
    judge_->sessions[slot].closed = true;
    judge_->sessions[slot].over_in = judge_->place;
    judge_->closed.push_back(slot);
}

void History::gone(SessionId id, sim::SimTime now) {
    judge_->advance(now.ns);
    if (judge_->done) return;
    const std::uint32_t slot = judge_->slot_of(id);
    for (Schedule& schedule : judge_->schedules) schedule.session(slot).gone = true;
    judge_->sessions[slot].closed = true;
    judge_->closed.push_back(slot);
}

void History::promises_void(sim::SimTime now) {
    judge_->advance(now.ns);
    judge_->void_promises = true;
    for (Schedule& schedule : judge_->schedules) schedule.void_hold_least();
    for (Judge::Session& session : judge_->sessions) session.promised = always;
}

// --- acquires ----------------------------------------------------------------------------------

CallId History::acquire(LockId lock, SessionId session, sim::SimTime now) {
    judge_->advance(now.ns);
    return judge_->call({Judge::Call::Kind::Acquire, lock, session, {}, now.ns, judge_->place});
}

void History::granted(CallId id, FencingToken token, sim::SimTime now) {
    judge_->advance(now.ns);
    const auto call = judge_->outcome(id, Judge::Call::Kind::Acquire);
    if (!call) return;
    ++judge_->explained;
    const std::uint32_t lock = judge_->lock_index(call->lock);
    const std::uint32_t slot = judge_->slot_of(call->session);
    const Interval in{call->called, now.ns, call->place, judge_->place};
    judge_->keep_if([&](Schedule& t) { return t.grant(lock, slot, token, in); });
    judge_->changed.push_back(lock);
}

void History::refused(CallId id, sim::SimTime now) {
    judge_->advance(now.ns);
    const auto call = judge_->outcome(id, Judge::Call::Kind::Acquire);
    if (!call) return;
    ++judge_->explained;
    judge_->refuse({judge_->lock_index(call->lock), call->session, call->called, now.ns});
}

void History::turned_away(CallId id, sim::SimTime now) {
    judge_->advance(now.ns);
    judge_->outcome(id, Judge::Call::Kind::Acquire);
}

void History::acquire_unknown(CallId id, bool given_back, sim::SimTime now) {
    judge_->advance(now.ns);
    const auto call = judge_->outcome(id, Judge::Call::Kind::Acquire);
    if (!call) return;
    const Maybe maybe{judge_->slot_of(call->session), call->called, given_back, 1};
    const std::uint32_t lock = judge_->lock_index(call->lock);
    for (Schedule& schedule : judge_->schedules) schedule.add_maybe(lock, maybe);
}

// --- releases ----------------------------------------------------------------------------------

CallId History::release(LockId lock, SessionId session, FencingToken token, sim::SimTime now) {
    judge_->advance(now.ns);
    const CallId id =
        judge_->call({Judge::Call::Kind::Release, lock, session, token, now.ns, judge_->place});
    if (judge_->done) return id;
    judge_->for_each_hold(lock, session, token, [&](Schedule& schedule, Schedule::HoldId hold) {
        schedule.hold(hold).asked = std::min(schedule.hold(hold).asked, now.ns);
    });
    return id;
}

void History::released(CallId id, sim::SimTime now) {
    judge_->advance(now.ns);
    const auto call = judge_->outcome(id, Judge::Call::Kind::Release);
    if (!call) return;
    ++judge_->explained;
    const std::uint32_t lock = judge_->lock_index(call->lock);
    const std::uint32_t slot = judge_->slot_of(call->session);
    const Interval in{call->called, now.ns, call->place, judge_->place};
    judge_->keep_if([&](Schedule& t) { return t.released(lock, slot, call->token, in); });
}

void History::not_held(CallId id, sim::SimTime now) {
    judge_->advance(now.ns);
    if (const auto call = judge_->outcome(id, Judge::Call::Kind::Release)) {
        ++judge_->explained;
        judge_->release_without_effect(*call, false, now.ns);
    }
}

void History::given_up(CallId id, sim::SimTime now) {
    judge_->advance(now.ns);
    const auto call = judge_->outcome(id, Judge::Call::Kind::Release);
    if (!call) return;
    ++judge_->explained;
    judge_->for_each_hold(
        call->lock, call->session, call->token,
        [&](Schedule& schedule, Schedule::HoldId hold) { schedule.not_held(hold, now.ns); });
}

void History::release_unknown(CallId id, sim::SimTime now) {
    judge_->advance(now.ns);
    if (const auto call = judge_->outcome(id, Judge::Call::Kind::Release))
        judge_->release_without_effect(*call, true, now.ns);
}

void History::hold_may_end(LockId lock, SessionId session, FencingToken token, sim::SimTime now) {
    hold_ends_after(lock, session, token, now, now);
}

void History::hold_ends_after(LockId lock, SessionId session, FencingToken token, sim::SimTime from,
                              sim::SimTime now) {
    judge_->advance(now.ns);
    if (judge_->done) return;
    judge_->for_each_hold(lock, session, token, [&](Schedule& schedule, Schedule::HoldId hold) {
        schedule.hold(hold).lapse = std::min(schedule.hold(hold).lapse, from.ns);
    });
}

void History::finish(sim::SimTime now) {
    LOCKSTEP_ASSERT(!judge_->finished, "finish() was called twice, the second time at {} ns",
                    now.ns);
    judge_->advance(now.ns);
    while (!judge_->done && !judge_->calls.empty()) {
        const CallId oldest(judge_->first_call);
        if (judge_->calls.front().kind == Judge::Call::Kind::Acquire)
            acquire_unknown(oldest, false, now);
        else
            release_unknown(oldest, now);
    }
    judge_->advance(never);
    judge_->finished = true;
}

/// The earliest time at which the hold may have ended before its session.
std::int64_t Schedule::by_itself(const Hold& hold) const {
    if (hold.released || hold.given_back) return always;
    const std::int64_t held =
        rules_.hold_least.ns > 0 ? plus(hold.start.at, rules_.hold_least) : never;
    return std::min({hold.asked, hold.lapse, held});
}

/// True if the first hold of the lock can be forgotten, because no later event can change the start
/// of the next hold.
///
/// There is one exception. The first hold may have ended with its session, or later in another way.
/// While the session goes on, its end may still be raised. Then the next hold may have to start
/// later, too.
bool Schedule::first_is_past(const Lock& lock, std::int64_t horizon) const {
    const Hold& hold = holds_[lock.first];
    if (hold.after == none) return false;
    const Hold& next = holds_[hold.after];
    if (next.start_latest >= horizon) return false;
    const std::int64_t end = by_itself(hold);
    const Session& session = sessions_[hold.session];
    return end <= next.start.at || end > next.start_latest || session.told_over || session.gone ||
           session.end.at >= end;
}

/// Removes the first hold of the lock. If only the end of its session can have made room for the
/// next hold, an upper bound on the session's end remains.
void Schedule::forget_first(Lock& lock) {
    const HoldId id = lock.first;
    const Hold& hold = holds_[id];
    const Hold& next = holds_[hold.after];
    if (by_itself(hold) > next.start_latest) {
        Session& session = sessions_[hold.session];
        session.latest = std::min({session.latest, next.start_latest, hold.end_latest});
    }
    // This hold explains these refusals for good: neither the hold nor anything before it can move.
    std::erase_if(lock.refusals, [&](const Refusal& r) { return r.answered < next.start.at; });
    if (hold.known) {
        lock.forgotten = hold.token;
        lock.forgotten_in = hold.told_in;
        lock.unknown_since = 0;
    } else {
        ++lock.unknown_since;
    }
    unlink(lock, id);
}

/// Forgets refusals whose explanation is final. An explanation is lost only if a new hold is
/// inserted before the hold that explains the refusal. No hold is inserted before the first hold of
/// a list once its start is final.
void Schedule::forget_refusals(Lock& lock, std::int64_t horizon) {
    if (lock.refusals.empty() || lock.first == none) return;
    if (holds_[lock.first].start_latest >= horizon) return;
    const HoldId second = holds_[lock.first].after;
    if (second == none) {
        lock.refusals.clear();
        return;
    }
    const std::int64_t called = holds_[second].called;
    std::erase_if(lock.refusals, [&](const Refusal& r) { return r.answered < called; });
}

/// An acquire of unknown outcome that was over before the returned time explains no future refusal.
/// With a lock delay of unknown length, it may explain refusals until the lock is granted again.
std::int64_t Schedule::over_by(const Lock& lock, std::int64_t horizon) const {
    if (!rules_.lock_delay) return horizon;
    if (lock.first == none || holds_[lock.first].start_latest >= horizon) return always;
    return holds_[lock.first].start.at;
}

bool Schedule::covers(const Schedule& other) const {
    if (holds() != other.holds() || locks_.size() != other.locks_.size()) return false;
    for (std::size_t left = sessions_.size(); left > 0; --left) {
        const Session& mine = sessions_[tight_session_];
        const Session& its = other.sessions_[tight_session_];
        if (mine.end > its.end || mine.latest < its.latest) return false;
        if (++tight_session_ == sessions_.size()) tight_session_ = 0;
    }
    for (std::size_t i = 0; i < locks_.size(); ++i) {
        const Lock& mine = locks_[i];
        const Lock& its = other.locks_[i];
        if (mine.forgotten != its.forgotten || mine.unknown_since > its.unknown_since ||
            mine.refusals.size() != its.refusals.size())
            return false;
        HoldId a = mine.first;
        HoldId b = its.first;
        for (; a != none && b != none; a = holds_[a].after, b = other.holds_[b].after) {
            const Hold& x = holds_[a];
            const Hold& y = other.holds_[b];
            if (x.known != y.known || x.token != y.token || x.session != y.session ||
                x.released != y.released || x.given_back != y.given_back || x.start > y.start ||
                x.end > y.end || x.free > y.free || x.start_latest < y.start_latest ||
                x.end_latest < y.end_latest || x.called > y.called)
                return false;
        }
        if (a != none || b != none) return false;
        const auto same = [](const Maybe& x, const Maybe& y) {
            return x.session == y.session && x.called == y.called && x.given_back == y.given_back &&
                   x.times >= y.times;
        };
        auto at = mine.maybes.begin();
        for (const Maybe& maybe : its.maybes) {
            at =
                std::find_if(at, mine.maybes.end(), [&](const Maybe& m) { return same(m, maybe); });
            if (at == mine.maybes.end()) return false;
            ++at;
        }
    }
    return true;
}

}  // namespace lockstep::properties::lin
