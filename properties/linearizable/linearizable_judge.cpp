#include "properties/linearizable/linearizable_judge.hpp"

#include "core/base/assert.hpp"
#include "properties/linearizable/linearizable_schedule.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::properties::lin {
namespace {

constexpr std::size_t timelines_followed = 64;
constexpr std::uint32_t tries_for_one_refusal = 2048;

}  // namespace

// --- reports -----------------------------------------------------------------------------------

std::uint32_t History::Judge::lock_index(LockId lock) {
    if (const std::uint32_t* known = lock_of.find(lock)) return *known;
    const auto index = static_cast<std::uint32_t>(locks.size());
    lock_of[lock] = index;
    locks.push_back(lock);
    for (Schedule& schedule : schedules) schedule.add_lock();
    return index;
}

std::uint32_t History::Judge::slot_of(SessionId id) {
    if (const std::uint32_t* known = session_of.find(id)) return *known;
    auto slot = static_cast<std::uint32_t>(sessions.size());
    if (spare.empty()) {
        sessions.emplace_back();
    } else {
        slot = spare.back();
        spare.pop_back();
    }
    sessions[slot] = Session();
    sessions[slot].id = id;
    session_of[id] = slot;
    for (Schedule& schedule : schedules) schedule.add_session(slot);
    if (std::ranges::binary_search(ended, id)) {
        sessions[slot].closed = true;
        for (Schedule& schedule : schedules) schedule.over(slot, now - 1);
    }
    return slot;
}

CallId History::Judge::call(const Call& call) {
    if (done) return {};
    calls.push_back(call);
    ++sessions[slot_of(call.session)].open;
    return CallId(first_call + calls.size() - 1);
}

std::optional<History::Judge::Call> History::Judge::outcome(CallId id, Call::Kind kind) {
    if (done) return std::nullopt;
    LOCKSTEP_ASSERT(id.value >= first_call && id.value - first_call < calls.size(), "call {}",
                    id.value);
    Call& open = calls[static_cast<std::size_t>(id.value - first_call)];
    LOCKSTEP_ASSERT(open.kind == kind, "call {} already has an outcome, or is of the other kind",
                    id.value);
    const Call call = open;
    open.kind = Call::Kind::Done;
    for (; !calls.empty() && calls.front().kind == Call::Kind::Done; ++first_call)
        calls.pop_front();
    const std::uint32_t slot = slot_of(call.session);
    if (--sessions[slot].open == 0 && sessions[slot].closed) closed.push_back(slot);
    return call;
}

void History::Judge::refuse(const Refusal& refusal) {
    refusals.push_back(refusal);
    while (!lowest.empty() && lowest.back().first >= refusal.called) lowest.pop_back();
    lowest.push_back({refusal.called, refusals_told++});
}

void History::Judge::release_without_effect(const Call& call, bool unknown, std::int64_t answered) {
    std::int64_t asked = never;
    if (!unknown)
        for (std::size_t i = 0; i < calls.size(); ++i) {
            const Call& other = calls[i];
            if (other.kind == Call::Kind::Release && other.lock == call.lock &&
                other.session == call.session && other.token == call.token)
                asked = std::min(asked, other.called);
        }
    for_each_hold(
        call.lock, call.session, call.token, [&](Schedule& schedule, Schedule::HoldId hold) {
            if (unknown) {
                schedule.hold(hold).lapse = std::min(schedule.hold(hold).lapse, call.called);
            } else {
                schedule.hold(hold).asked = asked;
                schedule.not_held(hold, answered);
            }
        });
}

// --- judging -----------------------------------------------------------------------------------

void History::Judge::advance(std::int64_t to) {
    LOCKSTEP_ASSERT(to >= now, "a report of {} ns came after a report of {} ns", to, now);
    if (to == now) return;
    if (!done && now != always) judge(calls.empty() ? to : std::min(to, calls.front().called));
    now = to;
}

/// Call this when everything of the current instant was reported, so that all events of the same
/// time are known. No open call and no later call began before the horizon.
void History::Judge::judge(std::int64_t horizon) {
    settle_all();
    while (!done && !refusals.empty() && refusals.front().answered < horizon) {
        const Refusal refusal = refusals.front();
        refusals.pop_front();
        if (!lowest.empty() && lowest.front().second == refusals_judged) lowest.pop_front();
        ++refusals_judged;
        judge_refusal(refusal);
        changed.push_back(refusal.lock);
    }
    if (done) return;
    // Comparing all schedules with each other is slow. It seldom helps if none was added.
    constexpr std::uint32_t thin_out_every = 16;
    if (schedules.size() > 1 && (schedules.size() > thinned || ++judged_since >= thin_out_every))
        thin_out();
    forget(lowest.empty() ? horizon : std::min(horizon, lowest.front().first));
}

void History::Judge::settle_all() {
    keep_if([&](Schedule& schedule) {
        schedule.keep_promises([&](std::uint32_t slot) {
            // The session may be closed at the next instant, which was not reported yet.
            return std::min({sessions[slot].promised, sessions[slot].may_end, now + 1});
        });
        return schedule.settle();
    });
}

bool History::Judge::has_choice(const Schedule& schedule, const Refusal& refusal) const {
    const std::vector<Maybe>& maybes = schedule.lock(refusal.lock).maybes;
    return std::ranges::any_of(
        maybes, [&](const Maybe& maybe) { return schedule.may_explain(maybe, refusal); });
}

void History::Judge::judge_refusal(const Refusal& refusal) {
    if (schedules.size() == 1 && !has_choice(schedules.front(), refusal)) [[likely]] {
        Schedule& schedule = schedules.front();
        const auto last = schedule.started_by(refusal.lock, refusal.answered);
        if (last == Schedule::none) schedule.unexplained(refusal);
        if (last == Schedule::none ||
            (!schedule.explains(last, refusal) && !schedule.occupy(last, refusal))) {
            object(schedule);
            return;
        }
        schedule.refuse(refusal);
        return;
    }
    std::vector<Schedule> out;
    failed.reset();
    tries = 0;
    for (Schedule& schedule : schedules) explain(std::move(schedule), {refusal}, out);
    schedules = std::move(out);
    // A search that has given up can reach no verdict, so it ends here, without an objection.
    if (gave_up)
        done = true;
    else if (schedules.empty())
        object(*failed);
    failed.reset();
}

void History::Judge::come_to_nothing(Schedule schedule) {
    if (!failed) failed = std::move(schedule);
}

/// Explains the refusals in `todo` in every way that may matter. Appends the resulting schedules to
/// `out`.
void History::Judge::explain(Schedule schedule, std::vector<Refusal> todo,
                             std::vector<Schedule>& out) {
    if (out.size() >= timelines_followed || ++tries > tries_for_one_refusal) {
        gave_up = true;
        come_to_nothing(std::move(schedule));
        return;
    }
    while (!todo.empty()) {
        const Refusal refusal = todo.back();
        todo.pop_back();
        const auto last = schedule.started_by(refusal.lock, refusal.answered);
        if (schedule.explains(last, refusal)) {
            schedule.refuse(refusal);
        } else if (has_choice(schedule, refusal)) {
            branch(schedule, refusal, std::move(todo), out);
            return;
        } else {
            if (last == Schedule::none) schedule.unexplained(refusal);
            if (last == Schedule::none || !schedule.occupy(last, refusal)) {
                come_to_nothing(std::move(schedule));
                return;
            }
            schedule.refuse(refusal);
        }
    }
    out.push_back(std::move(schedule));
}

/// Follows each way to explain the refusal. Either the last hold that had started explains it, or
/// an acquire of unknown outcome.
///
/// If the hold explains the refusal and limits no unknown acquire, the unknown acquires need not be
/// tried. The hold limits an unknown acquire if it raises the end of the acquire's session, or if
/// the acquire was over before the refused call. Otherwise the hold raises bounds only to a time
/// before which no more calls begin. An unknown acquire cannot do better.
void History::Judge::branch(const Schedule& schedule, const Refusal& refusal,
                            std::vector<Refusal> todo, std::vector<Schedule>& out) {
    const auto last = schedule.started_by(refusal.lock, refusal.answered);
    if (last != Schedule::none) {
        Schedule held = schedule;
        held.raised_lasting();
        if (held.occupy(last, refusal)) {
            const bool harmless = !held.raised_lasting() && !held.hinders(refusal.called);
            held.refuse(refusal);
            explain(std::move(held), todo, out);
            if (harmless) return;
        } else {
            come_to_nothing(std::move(held));
        }
    }
    const std::size_t count = schedule.lock(refusal.lock).maybes.size();
    for (std::size_t i = 0; i < count; ++i) {
        if (!schedule.may_explain(schedule.lock(refusal.lock).maybes[i], refusal)) continue;
        for (auto before = last;; before = schedule.hold(before).before) {
            Schedule placed = schedule;
            if (placed.place(refusal.lock, i, before, refusal)) {
                std::vector<Refusal> again = placed.take_refusals(refusal.lock);
                again.append_range(todo);
                placed.refuse(refusal);
                explain(std::move(placed), std::move(again), out);
            } else {
                come_to_nothing(std::move(placed));
            }
            // Further to the front, the acquire would have to end before this hold starts, and so
            // before the refused call. Then it could not explain the refusal.
            if (before == Schedule::none || schedule.hold(before).start_latest < refusal.called)
                break;
        }
    }
}

/// Removes schedules that are covered by others. Two schedules may differ only in data that is
/// forgotten by now. Then one of them is enough.
void History::Judge::thin_out() {
    std::vector<Schedule> kept;
    for (Schedule& schedule : schedules) {
        const auto covered = [&](const Schedule& other) { return other.covers(schedule); };
        if (std::ranges::any_of(kept, covered)) continue;
        std::erase_if(kept, [&](const Schedule& other) { return schedule.covers(other); });
        kept.push_back(std::move(schedule));
    }
    schedules = std::move(kept);
    thinned = schedules.size();
    judged_since = 0;
}

// --- forgetting --------------------------------------------------------------------------------

void History::Judge::forget(std::int64_t horizon) {
    for (const std::uint32_t lock : changed)
        for (Schedule& schedule : schedules)
            schedule.forget(lock, horizon, [&](std::uint32_t slot) {
                if (sessions[slot].closed) closed.push_back(slot);
            });
    changed.clear();
    if (closed.empty()) return;
    for (const std::uint32_t slot : closed) forget_session(slot);
    closed.clear();
}

void History::Judge::forget_session(std::uint32_t slot) {
    Session& session = sessions[slot];
    if (!session.closed || session.open > 0) return;
    for (const Schedule& schedule : schedules)
        if (schedule.session(slot).kept > 0 || schedule.session(slot).maybes > 0) return;
    if (schedules.front().session(slot).latest != never) {
        const auto at = std::lower_bound(ended.begin(), ended.end(), session.id);
        if (at == ended.end() || *at != session.id) ended.insert(at, session.id);
    }
    session_of.erase(session.id);
    session = Session();
    spare.push_back(slot);
}

// --- refusals and what explains them -----------------------------------------------------------

Schedule::HoldId Schedule::started_by(std::uint32_t lock, std::int64_t at) const {
    HoldId id = locks_[lock].last;
    while (id != none && holds_[id].start.at > at) id = holds_[id].before;
    return id;
}

bool Schedule::may_explain(const Maybe& maybe, const Refusal& refusal) const {
    // After the acquire, a lock delay of any length may follow.
    const std::int64_t until = rules_.lock_delay ? always : refusal.called;
    return maybe.called <= refusal.answered &&
           sessions_[maybe.session].latest >= std::max(maybe.called, until);
}

bool Schedule::hinders(std::int64_t until) const {
    for (const Lock& lock : locks_)
        for (const Maybe& maybe : lock.maybes)
            if (sessions_[maybe.session].latest < until) return true;
    return false;
}

bool Schedule::occupy(HoldId id, const Refusal& refusal) {
    Hold& hold = holds_[id];
    hold.refusal = refusal;
    const When until{refusal.called, 0};
    if (rules_.lock_delay && !hold.released) {
        if (until > hold.free) {
            hold.free = until;
            touch(hold.after);
        }
    } else if (until > hold.end) {
        hold.end = until;
        hold.end_by = Cause::Refused;
        touch(id);
    }
    return settle();
}

bool Schedule::place(std::uint32_t index, std::size_t which, HoldId before,
                     const Refusal& refusal) {
    Lock& lock = locks_[index];
    Maybe& maybe = lock.maybes[which];
    const HoldId id = make_hold();
    Hold& hold = holds_[id];
    hold.lock = index;
    hold.session = maybe.session;
    hold.called = maybe.called;
    hold.start_latest = refusal.answered;
    hold.given_back = maybe.given_back;
    if (--maybe.times == 0) {
        uncount(maybe);
        lock.maybes.erase(lock.maybes.begin() + static_cast<std::ptrdiff_t>(which));
    }
    link(lock, id, before);
    if (!room(lock, id))
        return fail({Misfit::Kind::NoRoom, id, hold.session, index, {}, {}, {}, {}});
    return settle() && occupy(id, refusal);
}

void Schedule::refuse(const Refusal& refusal) {
    locks_[refusal.lock].refusals.push_back(refusal);
}

void Schedule::unexplained(const Refusal& refusal) {
    fail({Misfit::Kind::Refusal, none, 0, refusal.lock, {}, {}, {}, refusal});
}

}  // namespace lockstep::properties::lin
