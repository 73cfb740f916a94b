#pragma once

#include "core/base/assert.hpp"
#include "core/base/flat_map.hpp"
#include "core/base/state_reader.hpp"
#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "core/base/tree_map.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep::server {

/// The timers of one leader for leases, holds or delays, on the leader's own monotonic clock. A
/// renewal is cheap, because it changes only the timer's due time and not its alarm. The alarm
/// may therefore be too early. When that time comes, the key moves to its real due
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
        running_[key] = {span, due, due};
        alarms_[{due, key}];
    }
    /// Restarts the full span at `from`. Does nothing if a later renewal came before.
    void renew(const Key& key, LocalTime from) {
        Timer* timer = running_.find(key);
        LOCKSTEP_ASSERT(timer != nullptr && !timer->taken, "running={}", running_.size());
        timer->due = std::max(timer->due, end_of(timer->span, from));
    }
    /// Gives a timer another due time, earlier or later. Does nothing if it is taken or has ended.
    void move(const Key& key, LocalTime due) {
        Timer* timer = running_.find(key);
        if (timer == nullptr || timer->taken) return;
        alarms_.erase({timer->alarm, key});
        timer->due = timer->alarm = due;
        alarms_[{due, key}];
    }
    void end(const Key& key) {
        if (const Timer* timer = running_.find(key)) alarms_.erase({timer->alarm, key});
        running_.erase(key);
    }
    /// True if take_due() has returned the key. The leader has then proposed its end, and must not
    /// renew it any more.
    bool taken(const Key& key) const {
        const Timer* timer = running_.find(key);
        return timer != nullptr && timer->taken;
    }

    /// Returns a key that is due by `now`, and marks it as taken. Returns the earliest one first,
    /// and std::nullopt if none is due.
    std::optional<Key> take_due(LocalTime now) {
        while (!alarms_.empty() && next_due() <= now) {
            const Alarm alarm = alarms_.begin()->first;
            const Key& key = alarm.second;
            alarms_.erase(alarm);
            Timer* timer = running_.find(key);
            if (timer->due > now) {
                timer->alarm = timer->due;
                alarms_[{timer->alarm, key}];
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
    LocalTime next_due() const {
        return alarms_.empty() ? LocalTime::never() : alarms_.begin()->first.first;
    }
    std::size_t size() const { return running_.size(); }
    /// Calls visitor(Key, LocalTime due) for each timer that is not taken, in the order of the
    /// keys.
    template <class Visitor>
    void for_each(Visitor&& visitor) const {
        for (const auto& [key, timer] : running_)
            if (!timer.taken) visitor(key, timer.due);
    }

private:
    friend StateReader;

    struct Timer {
        Duration span;
        LocalTime due;
        LocalTime alarm;
        bool taken = false;
    };
    using Alarm = std::pair<LocalTime, Key>;
    static LocalTime end_of(Duration span, LocalTime from) {
        return span.ns > LocalTime::never().ns - from.ns ? LocalTime::never() : from + span;
    }

    TreeMap<Key, Timer> running_;
    TreeMap<Alarm, std::monostate> alarms_;  ///< of all timers that are not taken
};

using LeaseTimers = Timers<SessionId>;

}  // namespace lockstep::server
