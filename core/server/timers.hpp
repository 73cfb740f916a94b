#pragma once

#include "core/base/assert.hpp"
#include "core/base/flat_map.hpp"
#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "core/base/tree_map.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

namespace lockstep::server {

/// The timers of one leader for leases, holds or delays, on the leader's own monotonic clock. A
/// renewal is cheap, because it changes only the timer's due time and not the heap. The heap may
/// therefore hold a time that is too early. When that time comes, the key moves to its real due
/// time. A key that has ended must not be started again.
template <class Key>
class Timers {
public:
    /// Starts the full span at `now`.
    void start(const Key& key, Duration span, LocalTime now) { start(key, span, span, now); }
    /// Starts with only `left` of the span remaining. A renewal gives the full span again.
    void start(const Key& key, Duration span, Duration left, LocalTime now) {
        LOCKSTEP_ASSERT(!running_.contains(key), "running={}", running_.size());
        const LocalTime due = end_of(left, now);
        running_[key] = {span, due};
        push({due, key});
    }
    /// Restarts the full span at `from`. Does nothing if a later renewal came before.
    void renew(const Key& key, LocalTime from) {
        Timer* timer = running_.find(key);
        LOCKSTEP_ASSERT(timer != nullptr && !timer->taken, "running={}", running_.size());
        timer->due = std::max(timer->due, end_of(timer->span, from));
    }
    void end(const Key& key) { running_.erase(key); }
    /// True if take_due() has returned the key. The leader has then proposed its end, and must not
    /// renew it any more.
    bool taken(const Key& key) const {
        const Timer* timer = running_.find(key);
        return timer != nullptr && timer->taken;
    }

    /// Returns a key that is due by `now`, and marks it as taken. Returns the earliest one first,
    /// and std::nullopt if none is due.
    std::optional<Key> take_due(LocalTime now) {
        while (!heap_.empty() && heap_.front().at <= now) {
            const Key key = heap_.front().key;
            pop();
            Timer* timer = running_.find(key);
            if (timer == nullptr) continue;
            if (timer->due > now) {
                push({timer->due, key});
                continue;
            }
            timer->taken = true;
            return key;
        }
        return std::nullopt;
    }
    /// Returns LocalTime{} if the key has no timer.
    LocalTime due(const Key& key) const {
        const Timer* timer = running_.find(key);
        return timer == nullptr ? LocalTime{} : timer->due;
    }
    /// No timer is due before this time.
    LocalTime next_due() const { return heap_.empty() ? LocalTime::never() : heap_.front().at; }
    std::size_t size() const { return running_.size(); }
    /// Calls visitor(Key, LocalTime due) for each timer that is not taken, in the order of the
    /// keys.
    template <class Visitor>
    void for_each(Visitor&& visitor) const {
        for (const auto& [key, timer] : running_)
            if (!timer.taken) visitor(key, timer.due);
    }

private:
    struct Timer {
        Duration span;
        LocalTime due;
        bool taken = false;
    };
    struct Alarm {
        LocalTime at;
        Key key;
        /// Reversed: the heap functions put the greatest element in front, and the earliest alarm
        /// must be there.
        bool operator<(const Alarm& o) const { return at != o.at ? o.at < at : o.key < key; }
    };
    static LocalTime end_of(Duration span, LocalTime from) {
        return span.ns > LocalTime::never().ns - from.ns ? LocalTime::never() : from + span;
    }
    void push(const Alarm& alarm) {
        // A timer that ends early leaves its alarm in the heap. Remove such alarms when there are
        // too many.
        if (heap_.size() > 2 * running_.size()) drop_stale();
        heap_.push_back(alarm);
        std::push_heap(heap_.begin(), heap_.end());
    }
    void pop() {
        std::pop_heap(heap_.begin(), heap_.end());
        heap_.pop_back();
    }
    void drop_stale() {
        std::erase_if(heap_, [&](const Alarm& a) { return !running_.contains(a.key); });
        std::make_heap(heap_.begin(), heap_.end());
    }

    TreeMap<Key, Timer> running_;
    std::vector<Alarm> heap_;  ///< of all timers that are not taken, and of some that have ended
};

using LeaseTimers = Timers<SessionId>;

}  // namespace lockstep::server
