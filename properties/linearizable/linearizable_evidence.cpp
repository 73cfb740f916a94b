#include "properties/facts/context.hpp"
#include "properties/linearizable/linearizable_judge.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind granted_early{Lin1, "granted-early"};
const ViolationKind grant_ended_early{Lin1, "grant-ended-early"};
const ViolationKind session_ended_early{Lin1, "session-ended-early"};
const ViolationKind circular_order{Lin1, "circular-order"};
const ViolationKind free_lock_refused{Lin1, "free-lock-refused"};
const ViolationKind token_granted_twice{Lin1, "token-granted-twice"};
const ViolationKind lin1_token_not_higher{Lin1, "token-not-higher"};
const ViolationKind no_token_left{Lin1, "no-token-left"};
const ViolationKind released_without_grant{Lin1, "released-without-grant"};
const ViolationKind released_after_next_grant{Lin1, "released-after-next-grant"};
const ViolationKind released_twice{Lin1, "released-twice"};
const ViolationKind no_order{Lin1, "no-order"};
}  // namespace lockstep::kinds

/// Writes the evidence of an objection: which answer does not fit, and the chain of reasons.
namespace lockstep::properties::lin {
namespace {

using Cause = Schedule::Cause;
using Misfit = Schedule::Misfit;

/// The evidence follows a chain of reasons for at most this many steps.
constexpr int links = 4;

const ViolationKind& identifier_of(Misfit::Kind kind) {
    switch (kind) {
        case Misfit::Kind::Start:
            return kinds::granted_early;
        case Misfit::Kind::End:
            return kinds::grant_ended_early;
        case Misfit::Kind::Session:
            return kinds::session_ended_early;
        case Misfit::Kind::Circle:
            return kinds::circular_order;
        case Misfit::Kind::Refusal:
            return kinds::free_lock_refused;
        case Misfit::Kind::SameToken:
            return kinds::token_granted_twice;
        case Misfit::Kind::LowToken:
            return kinds::lin1_token_not_higher;
        case Misfit::Kind::NoRoom:
            return kinds::no_token_left;
        case Misfit::Kind::NeverGranted:
            return kinds::released_without_grant;
        case Misfit::Kind::GoneSince:
            return kinds::released_after_next_grant;
        case Misfit::Kind::ReleasedTwice:
            return kinds::released_twice;
        case Misfit::Kind::None:
            break;
    }
    return kinds::no_order;
}

}  // namespace

/// Explains the bounds of a schedule in words. Collects the places in the source that the text
/// refers to.
struct History::Judge::Reasons {
    const Judge& judge;
    const Schedule& schedule;
    std::vector<std::uint64_t> places;

    std::string sentence();
    std::string name(LockId lock) const;

private:
    const Schedule::Hold& hold(Schedule::HoldId id) const { return schedule.hold(id); }
    void at(std::uint64_t place) {
        if (place != 0 && !std::ranges::contains(places, place)) places.push_back(place);
    }
    void at(const Interval& in) {
        at(in.called_in);
        at(in.answered_in);
    }
    std::string name(std::uint32_t slot) const { return name(judge.sessions[slot].id); }
    std::string name(SessionId session) const;
    std::string when(std::int64_t at) const {
        return judge.names.time ? judge.names.time({at}) : say(sim::SimTime{at});
    }
    std::string token(std::uint32_t lock, std::string_view before, FencingToken token,
                      std::string_view otherwise) const;
    std::string name_hold(const Schedule::Hold& hold);
    std::string because_start(const Schedule::Hold& hold, int depth);
    std::string because_end(const Schedule::Hold& hold, int depth);
    std::string with_session(const Schedule::Hold& hold, int depth);
    std::string because_session(std::uint32_t slot, int depth);
    std::string bound_of(std::uint32_t slot);
    std::string of_bounds(const Misfit& misfit);
    std::string of_tokens(const Misfit& misfit);
};

std::string History::Judge::Reasons::name(LockId lock) const {
    return judge.names.lock ? judge.names.lock(lock) : fmt::format("lock {}", lock.value);
}

std::string History::Judge::Reasons::name(SessionId session) const {
    return judge.names.session ? judge.names.session(session)
                               : fmt::format("session {}", cite(session));
}

/// Returns `before` and the token. Returns `otherwise` if the history has no tokens for this lock.
std::string History::Judge::Reasons::token(std::uint32_t lock, std::string_view before,
                                           FencingToken token, std::string_view otherwise) const {
    if (judge.names.has_tokens && !judge.names.has_tokens(judge.locks[lock]))
        return std::string(otherwise);
    return fmt::format("{}token {}", before, token.value);
}

std::string History::Judge::Reasons::name_hold(const Schedule::Hold& hold) {
    at(hold.called_in);
    at(hold.told_in);
    const std::string who = name(hold.session);
    if (!hold.known) return fmt::format("the acquire of unknown outcome by {}", who);
    return fmt::format("the grant{} to {}", token(hold.lock, " of ", hold.token, ""), who);
}

std::string History::Judge::Reasons::because_start(const Schedule::Hold& hold, int depth) {
    if (hold.start_by == Cause::Call || hold.before == Schedule::none)
        return fmt::format("its acquire was called only at {}", when(hold.called));
    const Schedule::Hold& before = schedule.hold(hold.before);
    const std::string what = name_hold(before);
    return what + " " + because_end(before, depth);
}

std::string History::Judge::Reasons::because_end(const Schedule::Hold& hold, int depth) {
    const bool asked_for = hold.free > hold.end || hold.end_by == Cause::Refused;
    if (asked_for)
        return fmt::format(
            "must have blocked the lock until {}, because {} was refused the lock between then and "
            "{}",
            when(hold.free.at), name(hold.refusal.session), when(hold.refusal.answered));
    const std::string until = fmt::format("cannot have ended before {}", when(hold.end.at));
    switch (hold.end_by) {
        case Cause::ReleaseCall:
            at(hold.release_in);
            return fmt::format("was released only by a call at {}", when(hold.release));
        case Cause::Lapse:
            return fmt::format(
                "{}, the earliest time at which a release, a reported loss or its own time limit "
                "may have ended it",
                until);
        case Cause::HoldEnd:
            return fmt::format("{}, because the service never ends a grant sooner", until);
        case Cause::SessionEnd:
            return depth <= 0 ? until : with_session(hold, depth);
        case Cause::Start:
        default:
            if (depth <= 0) return until;
            return fmt::format("cannot have begun before {}, because {}", when(hold.start.at),
                               because_start(hold, depth - 1));
    }
}

/// Explains the end of a hold that was not released and ended with its session.
std::string History::Judge::Reasons::with_session(const Schedule::Hold& hold, int depth) {
    const Schedule::Session& session = schedule.session(hold.session);
    if (session.end_by != Cause::Promise && session.because != Schedule::none)
        return fmt::format("ends with its session, and {}",
                           because_session(hold.session, depth - 1));
    const Session& known = judge.sessions[hold.session];
    if (known.promised == never && known.may_end == never)
        return "has no TTL and had not been released";
    return fmt::format("was not released, and cannot have ended before {}", bound_of(hold.session));
}

/// Returns the time before which the session cannot end by itself, and the reason.
std::string History::Judge::Reasons::bound_of(std::uint32_t slot) {
    const Session& session = judge.sessions[slot];
    if (session.may_end < session.promised) {
        at(session.may_end_in);
        return fmt::format("{}, when its client gave it up", when(session.may_end));
    }
    at(session.promised_in);
    return fmt::format("{}, when its lease expires", when(session.promised));
}

std::string History::Judge::Reasons::because_session(std::uint32_t slot, int depth) {
    const Schedule::Session& session = schedule.session(slot);
    const std::string id = name(slot);
    if (session.end_by == Cause::Promise || session.because == Schedule::none) {
        const Session& known = judge.sessions[slot];
        if (known.promised == never && known.may_end == never)
            return fmt::format("{} has no TTL", id);
        return fmt::format("the lease of {} cannot have ended before {}", id, bound_of(slot));
    }
    const Schedule::Hold& hold = schedule.hold(session.because);
    const std::string what = name_hold(hold);
    const std::string text = fmt::format("the lease of {} cannot have ended before {}, because", id,
                                         when(session.end.at));
    const std::string lock = name(judge.locks[hold.lock]);
    if (depth <= 0) return fmt::format("{} of {} on {}", text, what, lock);
    return fmt::format("{} {} on {} {}", text, what, lock, because_end(hold, depth - 1));
}

/// Explains a contradiction of times: something had happened by one time, but cannot have happened
/// before a later time.
std::string History::Judge::Reasons::of_bounds(const Misfit& misfit) {
    if (misfit.kind == Misfit::Kind::Session) {
        const std::string who = name(misfit.session);
        at(judge.sessions[misfit.session].over_in);
        const Schedule::Session& session = schedule.session(misfit.session);
        return fmt::format("the lease of {} had ended by {}{}, but {}", who, when(session.latest),
                           session.told_over ? "" : ", when its lock was granted to somebody else",
                           because_session(misfit.session, links));
    }
    const Schedule::Hold& it = hold(misfit.hold);
    const std::string what = name_hold(it);
    if (misfit.kind == Misfit::Kind::Circle)
        return fmt::format("{} would have to come before itself, because {}", what,
                           because_start(it, links));
    if (misfit.kind == Misfit::Kind::Start)
        return fmt::format("{} happened no later than {}, but {}", what, when(it.start_latest),
                           because_start(it, links));
    at(it.release_in);
    return fmt::format(
        "{} had ended by {}, but {}", what, when(it.end_latest),
        it.end > it.start.next() ? "it " + because_end(it, links) : because_start(it, links));
}

/// Explains a contradiction of tokens: to whom a token was granted, and who released it.
std::string History::Judge::Reasons::of_tokens(const Misfit& misfit) {
    const std::string who = name(misfit.session);
    const std::string its = token(misfit.lock, "", misfit.token, "it");
    if (misfit.kind == Misfit::Kind::SameToken) name_hold(hold(misfit.hold));
    if (misfit.kind == Misfit::Kind::LowToken) at(schedule.lock(misfit.lock).forgotten_in);
    at(misfit.in);
    switch (misfit.kind) {
        case Misfit::Kind::SameToken:
            return fmt::format("{} was granted to {}, and by {} also to {}", its,
                               name(hold(misfit.hold).session), when(misfit.in.answered), who);
        case Misfit::Kind::LowToken:
            return fmt::format(
                "{} was granted {} for an acquire called at {}, after the higher token {} had been "
                "granted",
                who, its, when(misfit.in.called), misfit.other.value);
        case Misfit::Kind::NeverGranted:
            return fmt::format("{} released {} by {} without having been granted it", who, its,
                               when(misfit.in.answered));
        case Misfit::Kind::GoneSince:
            return fmt::format(
                "{} released {} by a call at {}, although the lock had been granted again before",
                who, its, when(misfit.in.called));
        default:
            return fmt::format("{} released {} a second time, by a call at {}", who, its,
                               when(misfit.in.called));
    }
}

std::string History::Judge::Reasons::sentence() {
    const Misfit& misfit = schedule.misfit();
    switch (misfit.kind) {
        case Misfit::Kind::Start:
        case Misfit::Kind::End:
        case Misfit::Kind::Session:
        case Misfit::Kind::Circle:
            return of_bounds(misfit);
        case Misfit::Kind::Refusal:
            return fmt::format(
                "{} was refused the lock between {} and {}, when nobody can have held it",
                name(misfit.refusal.session), when(misfit.refusal.called),
                when(misfit.refusal.answered));
        case Misfit::Kind::NoRoom:
            return fmt::format(
                "an acquire of unknown outcome must have been granted, but the tokens next to the "
                "grant to {} leave no number for it",
                name(misfit.session));
        case Misfit::Kind::SameToken:
        case Misfit::Kind::LowToken:
        case Misfit::Kind::NeverGranted:
        case Misfit::Kind::GoneSince:
        case Misfit::Kind::ReleasedTwice:
            return of_tokens(misfit);
        case Misfit::Kind::None:
            break;
    }
    return "no order explains the calls and answers";
}

void History::Judge::object(const Schedule& schedule) {
    done = true;
    if (gave_up) return;
    Reasons reasons{*this, schedule, {}};
    const Misfit& misfit = schedule.misfit();
    std::string text = reasons.sentence();
    LockId lock;
    if (misfit.kind != Misfit::Kind::Session) {
        lock = locks[misfit.lock];
        text = fmt::format("{}: {}", reasons.name(lock), text);
    }
    objection = Objection{sim::SimTime{now}, lock, std::move(text), std::move(reasons.places),
                          &identifier_of(misfit.kind)};
}

}  // namespace lockstep::properties::lin
