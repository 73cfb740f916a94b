#pragma once

#include "core/base/flat_map.hpp"
#include "properties/linearizable/linearizable_schedule.hpp"

#include <utility>
#include <vector>

namespace lockstep::properties::lin {

/// A queue in one array. Taking the first item does not move the other items, except when much
/// unused space has built up.
template <class T>
class Queue {
public:
    bool empty() const { return first_ == items_.size(); }
    std::size_t size() const { return items_.size() - first_; }
    T& front() { return items_[first_]; }
    T& back() { return items_.back(); }
    T& operator[](std::size_t i) { return items_[first_ + i]; }
    void push_back(const T& item) { items_.push_back(item); }
    void pop_back() { items_.pop_back(); }
    void pop_front() {
        ++first_;
        if (first_ < 64 || first_ * 2 < items_.size()) return;
        items_.erase(items_.begin(), items_.begin() + static_cast<std::ptrdiff_t>(first_));
        first_ = 0;
    }

private:
    std::vector<T> items_;
    std::size_t first_ = 0;
};

/// The data that the history keeps outside of its schedules: open calls, refusals that cannot be
/// judged yet, and everything that is the same in all schedules.
struct History::Judge {
    struct Call {
        enum class Kind : std::uint8_t { Done, Acquire, Release } kind = Kind::Done;
        LockId lock;
        SessionId session;
        FencingToken token;
        std::int64_t called = 0;
        std::uint64_t place = 0;
    };
    struct Session {
        SessionId id;
        std::int64_t promised = always;
        std::int64_t may_end = never;
        std::uint64_t promised_in = 0;  ///< a place in the source, like the next two
        std::uint64_t may_end_in = 0;
        std::uint64_t over_in = 0;
        std::uint32_t open = 0;  ///< calls without an outcome
        bool closed = false;     ///< no more calls come: the session is over or gone
    };

    Judge(Rules r, EvidenceNames n) : rules(r), names(std::move(n)) { schedules.emplace_back(r); }

    std::uint32_t lock_index(LockId lock);
    std::uint32_t slot_of(SessionId session);

    CallId call(const Call& call);
    /// Closes the call and returns it. Returns std::nullopt if the history is no longer judged.
    std::optional<Call> outcome(CallId id, Call::Kind kind);
    void refuse(const Refusal& refusal);
    void release_without_effect(const Call& call, bool unknown, std::int64_t answered);

    void advance(std::int64_t to);
    /// Judges everything that was reported up to now.
    void judge(std::int64_t horizon);
    void settle_all();
    void judge_refusal(const Refusal& refusal);
    bool has_choice(const Schedule& schedule, const Refusal& refusal) const;
    /// Keeps the first schedule that failed for the current refusal. The evidence describes it.
    void come_to_nothing(Schedule schedule);
    void explain(Schedule schedule, std::vector<Refusal> todo, std::vector<Schedule>& out);
    void branch(const Schedule& schedule, const Refusal& refusal, std::vector<Refusal> todo,
                std::vector<Schedule>& out);
    void thin_out();
    void forget(std::int64_t horizon);
    void forget_session(std::uint32_t slot);
    /// Calls f(schedule) for each schedule, and removes the schedules for which it returns false.
    /// They explain nothing.
    template <class F>
    void keep_if(F&& f) {
        if (done) return;
        std::size_t kept = 0;
        for (std::size_t i = 0; i < schedules.size(); ++i) {
            if (!f(schedules[i])) {
                if (kept == 0 && i + 1 == schedules.size()) object(schedules[i]);
                continue;
            }
            if (kept != i) schedules[kept] = std::move(schedules[i]);
            ++kept;
        }
        schedules.erase(schedules.begin() + static_cast<std::ptrdiff_t>(kept), schedules.end());
    }
    /// Calls f(schedule, hold) for each schedule that still has the hold.
    template <class F>
    void for_each_hold(LockId lock, SessionId session, FencingToken token, F&& f) {
        const std::uint32_t index = lock_index(lock);
        const std::uint32_t slot = slot_of(session);
        for (Schedule& schedule : schedules)
            if (const auto hold = schedule.find(index, slot, token); hold != Schedule::none)
                f(schedule, hold);
    }
    struct Reasons;
    void object(const Schedule& schedule);

    Rules rules;
    EvidenceNames names;
    FlatMap<LockId, std::uint32_t> lock_of;
    std::vector<LockId> locks;
    FlatMap<SessionId, std::uint32_t> session_of;
    std::vector<Session> sessions;
    std::vector<std::uint32_t> spare;
    std::vector<SessionId> ended;  ///< sessions that are over and forgotten, sorted
    Queue<Call> calls;             ///< all calls from the oldest open one on
    std::uint64_t first_call = 1;  ///< the number of the first call in `calls`
    Queue<Refusal> refusals;       ///< not judged yet, in the order of their answers
    /// The earliest calls of `refusals`: time of the call and number of the refusal, both
    /// ascending.
    Queue<std::pair<std::int64_t, std::uint64_t>> lowest;
    std::uint64_t refusals_told = 0;
    std::uint64_t refusals_judged = 0;
    std::vector<std::uint32_t> changed;  ///< locks in which something may be forgotten
    std::vector<std::uint32_t> closed;   ///< sessions that may be forgotten
    std::vector<Schedule> schedules;     ///< never empty while the history is judged
    std::size_t thinned = 1;             ///< how many schedules the last thin_out() left
    std::uint32_t judged_since = 0;      ///< how often judge() has run since then
    std::optional<Schedule> failed;      ///< the first schedule that failed for the current refusal
    std::uint32_t tries = 0;             ///< schedules tried for the current refusal
    std::optional<Objection> objection;
    std::int64_t now = always;
    std::uint64_t place = 0;  ///< the place in the source of the current report
    std::uint64_t explained = 0;
    bool void_promises = false;
    bool gave_up = false;
    bool done = false;  ///< nothing more is judged
    bool finished = false;
};

}  // namespace lockstep::properties::lin
