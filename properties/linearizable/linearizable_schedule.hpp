#pragma once

#include "properties/linearizable/linearizable_history.hpp"

#include <algorithm>
#include <compare>
#include <cstdint>
#include <utility>
#include <vector>

namespace lockstep::properties::lin {

/// A position in a sequential order: a time, and the number of earlier steps at the same time.
struct When {
    std::int64_t at = INT64_MIN;
    std::uint32_t step = 0;
    constexpr auto operator<=>(const When&) const = default;
    constexpr When next() const { return {at, step + 1}; }
};
inline constexpr std::int64_t always = INT64_MIN;
inline constexpr std::int64_t never = INT64_MAX;

/// Adds a duration to a time. Returns `never` instead of overflowing.
constexpr std::int64_t plus(std::int64_t at, Duration d) {
    return d.ns > never - std::max<std::int64_t>(at, 0) ? never : at + d.ns;
}

/// A refused acquire: at some time in [called, answered], the lock was not free.
struct Refusal {
    std::uint32_t lock = 0;
    SessionId session;
    std::int64_t called = 0;
    std::int64_t answered = 0;
};

/// The times of a call and of its answer, and the places of both in the source.
struct Interval {
    std::int64_t called = always;
    std::int64_t answered = never;
    std::uint64_t called_in = 0;
    std::uint64_t answered_in = 0;
};

/// An acquire of unknown outcome.
struct Maybe {
    std::uint32_t session = 0;
    std::int64_t called = 0;
    bool given_back = false;  ///< the lock may have been released at any time
    std::uint32_t times = 1;  ///< how many similar acquires are kept as this one
};

/// One way in which the calls of unknown outcome may have happened, and the earliest times that it
/// allows.
///
/// The grants of a lock form a list in the order of their tokens. Each grant is a hold. A hold
/// starts inside its acquire. It ends inside its release, or with its session. The times have lower
/// bounds, which depend on each other:
///
///     start >= call of the acquire            start > end of the hold before
///     end > start                             end >= call of the release that was answered
///     end >= the least of: its session's end, a release of unknown outcome, the end of hold
///     session's end >= its lease's bound      session's end >= each of its holds' ends
///
/// The upper bounds are constants: the times of the answers. Lower bounds of this kind have a least
/// solution, in which each time is as early as possible. `settle` computes it and raises only what
/// must be raised. The history has an explanation if and only if the least solution is below all
/// upper bounds. A session has one end for all its locks. This end is one variable among others and
/// needs no special treatment. If the order is circular, the bounds would be raised without end.
/// `settle` detects this because the reasons of a bound lead back to the same hold.
///
/// A refusal needs a hold with start <= answer and end >= call. The holds of a lock are in order
/// and do not overlap. So if any hold explains the refusal, the last hold that started by the
/// answer does. Let H be this hold in the least solution. In any other solution, starts are the
/// same or later. So the last hold that started by the answer is H or an earlier one. If it is an
/// earlier one, H starts after the answer and ends even later. Therefore H has end >= call in every
/// solution, and `occupy` can demand this like the other bounds.
///
/// A refusal stays explained when bounds are raised. Only the end of the previous hold can raise a
/// start beyond the refusal, and then the previous hold explains it. Only a new hold that is
/// inserted between them can undo an explanation.
///
/// So there is a choice only for acquires of unknown outcome, and only where a refusal needs one.
/// It never helps to assume without need that such an acquire was granted. Each choice becomes a
/// separate schedule (`place`).
///
/// Sources: the bounds are a system of difference constraints (Bellman 1958; Cormen et al.,
/// "Introduction to Algorithms", 24.4). The checked property is that of Herlihy and Wing,
/// "Linearizability" (TOPLAS 1990).
class Schedule {
public:
    using HoldId = std::uint32_t;
    static constexpr HoldId none = UINT32_MAX;

    /// Why a lower bound has its value.
    enum class Cause : std::uint8_t {
        Call,
        Before,
        Start,
        ReleaseCall,
        SessionEnd,
        Lapse,
        Refused,
        Promise,
        HoldEnd
    };
    struct Hold {
        FencingToken token;
        bool known = false;  ///< false for an acquire of unknown outcome, which has no token
        std::uint32_t lock = 0;
        std::uint32_t session = 0;
        HoldId before = none;
        HoldId after = none;
        When start;
        When end;
        When free;  ///< when the lock can be granted again; later than `end` only with a lock delay
        std::int64_t called = always;
        std::int64_t start_latest = never;
        std::int64_t end_latest = never;
        std::int64_t lapse = never;        ///< from this time on, the hold may have ended by itself
        std::int64_t asked = never;        ///< the earliest call of a release without an outcome
        std::int64_t release = never;      ///< the call of the successful release
        std::uint64_t called_in = 0;       ///< place of the acquire's call
        std::uint64_t told_in = 0;         ///< place of the acquire's answer
        std::uint64_t release_in = 0;      ///< place of the successful release's call
        std::int64_t start_told = always;  ///< time of the acquire's answer
        Refusal refusal;                   ///< the last refusal that this hold explains
        bool given_back = false;           ///< the lock may have been released at any time
        bool released = false;
        bool dirty = false;
        Cause start_by = Cause::Call;
        Cause end_by = Cause::Start;
    };
    struct Session {
        When end;
        std::int64_t latest = never;
        std::vector<HoldId> holds;  ///< holds that end with the session
        std::uint32_t kept = 0;     ///< number of holds of any kind
        std::uint32_t maybes = 0;   ///< acquires of unknown outcome that are in no list of holds
        std::uint32_t lasting = 0;  ///< those of `maybes` that end only with the session
        bool due = false;           ///< its promise must be checked again
        Cause end_by = Cause::Promise;
        HoldId because = none;
        bool told_over = false;
        bool gone = false;  ///< no more calls come from this session
    };
    struct Lock {
        HoldId first = none;
        HoldId last = none;
        FencingToken forgotten;          ///< the last token that was removed from the list
        std::uint64_t forgotten_in = 0;  ///< the place of the answer with that token
        /// How many grants of unknown outcome came after that token.
        std::uint64_t unknown_since = 0;
        std::vector<Maybe> maybes;
        std::vector<Refusal> refusals;  ///< explained by a hold that another hold may still move
    };
    /// The first contradiction that was found.
    struct Misfit {
        enum class Kind : std::uint8_t {
            None,
            Start,
            End,
            Session,
            Circle,
            Refusal,
            SameToken,
            LowToken,
            NoRoom,
            NeverGranted,
            GoneSince,
            ReleasedTwice
        } kind = Kind::None;
        HoldId hold = none;
        std::uint32_t session = 0;
        std::uint32_t lock = 0;
        FencingToken token;
        FencingToken other;
        Interval in;
        Refusal refusal;
    };

    explicit Schedule(Rules rules) : rules_(rules) {}

    Lock& lock(std::uint32_t index) { return locks_[index]; }
    const Lock& lock(std::uint32_t index) const { return locks_[index]; }
    Session& session(std::uint32_t slot) { return sessions_[slot]; }
    const Session& session(std::uint32_t slot) const { return sessions_[slot]; }
    Hold& hold(HoldId id) { return holds_[id]; }
    const Hold& hold(HoldId id) const { return holds_[id]; }
    const Misfit& misfit() const { return misfit_; }
    std::size_t holds() const { return holds_.size() - spare_.size(); }
    /// How many holds, refusals and acquires of unknown outcome are in memory.
    std::size_t kept() const;

    void add_lock() { locks_.emplace_back(); }
    /// Puts a new session into the slot.
    void add_session(std::uint32_t slot);

    // Reports of the history. They return false if the report does not fit, whatever the times are.
    bool grant(std::uint32_t lock, std::uint32_t session, FencingToken token, const Interval& in);
    /// Returns the hold with that token. Returns `none` if the hold is forgotten or belongs to
    /// another session.
    HoldId find(std::uint32_t lock, std::uint32_t session, FencingToken token) const;
    bool released(std::uint32_t lock, std::uint32_t session, FencingToken token,
                  const Interval& in);
    void not_held(HoldId hold, std::int64_t answered);
    void over(std::uint32_t session, std::int64_t by);
    void add_maybe(std::uint32_t lock, const Maybe& maybe);
    /// A clock is wrong, so the service may end a grant too early.
    void void_hold_least() {
        if (rules_.hold_least.ns > 0) rules_.hold_least = nanoseconds(1);
    }
    /// Marks the hold, so that settle() computes its bounds again.
    void touch(HoldId hold);
    /// Marks the session, so that keep_promises() checks its promise.
    void touch_session(std::uint32_t session);

    /// Raises the ends of all marked sessions. `bound(slot)` returns the time before which the
    /// session cannot end.
    template <class Bound>
    void keep_promises(Bound&& bound) {
        for (const std::uint32_t slot : due_) {
            sessions_[slot].due = false;
            raise_session(slot, {bound(slot), 0}, Cause::Promise, none);
        }
        due_.clear();
    }
    /// Computes the least solution. Returns false if there is none.
    bool settle();

    /// Returns the last hold of the lock that can have started at time `at` or before, or `none`.
    HoldId started_by(std::uint32_t lock, std::int64_t at) const;
    bool explains(HoldId hold, const Refusal& refusal) const {
        return hold != none && holds_[hold].free.at >= refusal.called;
    }
    /// True if the unknown acquire may explain the refusal.
    bool may_explain(const Maybe& maybe, const Refusal& refusal) const;
    /// True if some unknown acquire was over before the time `until`. Holds that last until this
    /// time may leave no room for it.
    bool hinders(std::int64_t until) const;
    /// Lets this hold explain the refusal. Returns false if that is impossible.
    bool occupy(HoldId hold, const Refusal& refusal);
    /// Lets an unknown acquire explain the refusal. `maybe` is its position in the lock's list. The
    /// acquire is placed right after the hold `before`. Returns false if that is impossible.
    bool place(std::uint32_t lock, std::size_t maybe, HoldId before, const Refusal& refusal);
    void refuse(const Refusal& refusal);
    /// Records that nothing explains the refusal.
    void unexplained(const Refusal& refusal);
    /// Returns and removes the refusals whose hold may be moved by another hold. They must be
    /// explained again.
    std::vector<Refusal> take_refusals(std::uint32_t lock) {
        return std::exchange(locks_[lock].refusals, {});
    }
    /// True if the end of a session was raised since the last call, and unknown acquires of that
    /// session end only with it.
    bool raised_lasting() {
        const bool raised = raised_lasting_;
        raised_lasting_ = false;
        return raised;
    }

    /// Forgets everything that calls at `horizon` or later cannot change. Calls emptied(session)
    /// for each session of which something was forgotten.
    template <class Emptied>
    void forget(std::uint32_t index, std::int64_t horizon, Emptied&& emptied) {
        Lock& lock = locks_[index];
        while (lock.first != none && first_is_past(lock, horizon)) {
            const std::uint32_t session = holds_[lock.first].session;
            forget_first(lock);
            emptied(session);
        }
        forget_refusals(lock, horizon);
        if (lock.maybes.empty()) [[likely]]
            return;
        const std::int64_t before = over_by(lock, horizon);
        std::erase_if(lock.maybes, [&](const Maybe& maybe) {
            if (sessions_[maybe.session].latest >= before) return false;
            uncount(maybe);
            emptied(maybe.session);
            return true;
        });
    }
    /// True if this schedule can explain every future report that `other` can explain.
    bool covers(const Schedule& other) const;

private:
    bool fail(Misfit misfit);
    bool room(const Lock& lock, HoldId hold) const;
    void link(Lock& lock, HoldId hold, HoldId before);
    void unlink(Lock& lock, HoldId hold);
    HoldId make_hold();
    void raise_session(std::uint32_t session, When end, Cause cause, HoldId because);
    bool update(HoldId id);
    bool in_circle(HoldId id) const;
    std::int64_t next_lapse(std::int64_t after) const;
    bool update_end(HoldId id, Hold& hold);
    std::int64_t by_itself(const Hold& hold) const;
    bool first_is_past(const Lock& lock, std::int64_t horizon) const;
    void forget_first(Lock& lock);
    std::int64_t over_by(const Lock& lock, std::int64_t horizon) const;
    void forget_refusals(Lock& lock, std::int64_t horizon);
    void uncount(const Maybe& maybe);
    Rules rules_;
    std::vector<Hold> holds_;
    std::vector<HoldId> spare_;
    std::vector<Lock> locks_;
    std::vector<Session> sessions_;
    std::vector<HoldId> dirty_;
    std::vector<std::uint32_t> due_;
    Misfit misfit_;
    bool raised_lasting_ = false;
    /// The slot at which covers() begins. The session that decided one comparison mostly decides
    /// the next one, too.
    mutable std::size_t tight_session_ = 0;
};

}  // namespace lockstep::properties::lin
