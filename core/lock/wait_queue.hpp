#pragma once

#include "core/base/state_reader.hpp"
#include "core/base/strong.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace lockstep::lock {

struct Waiter {
    SessionId session;
    RequestSeq seq;
    /// The index of the entry that queued this waiter. It determines the order of the queue, and it
    /// is part of the hash.
    LogIndex since;
};

/// The queue of one lock, in the order of the log. Adding a waiter and serving the first waiter
/// take constant time. Removing another waiter takes a binary search and leaves an empty place in
/// the array. When there are about as many empty places as waiters, all empty places are removed
/// together.
class WaitQueue {
public:
    std::size_t size() const { return waiting_; }
    bool empty() const { return waiting_ == 0; }

    /// `waiter.since` must be higher than that of all earlier waiters.
    void push(const Waiter& waiter) {
        places_.push_back(waiter);
        ++waiting_;
    }
    /// The next waiter. The queue must not be empty.
    const Waiter& front() const { return places_[first_]; }
    void pop_front() {
        ++first_;
        left();
    }
    /// Returns the waiter that was queued at index `since`, or nullptr if it no longer waits.
    const Waiter* find(LogIndex since) const {
        const auto at = place_of(since);
        return at == places_.size() ? nullptr : &places_[at];
    }
    void leave(LogIndex since) {
        const auto at = place_of(since);
        if (at == places_.size()) return;
        places_[at].session = SessionId();
        left();
    }
    /// Calls visitor(const Waiter&) for each waiter, in the order in which they will get the lock.
    template <class Visitor>
    void for_each(Visitor&& visitor) const {
        for (std::size_t i = first_; i < places_.size(); ++i)
            if (places_[i].session) visitor(places_[i]);
    }

private:
    friend StateReader;

    std::size_t place_of(LogIndex since) const {
        const auto at =
            std::lower_bound(places_.begin() + static_cast<std::ptrdiff_t>(first_), places_.end(),
                             since, [](const Waiter& w, LogIndex s) { return w.since < s; });
        const bool waits = at != places_.end() && at->since == since && at->session;
        return waits ? static_cast<std::size_t>(at - places_.begin()) : places_.size();
    }
    void left() {
        --waiting_;
        while (first_ < places_.size() && !places_[first_].session) ++first_;
        if (places_.size() <= 2 * waiting_) return;
        places_.erase(places_.begin(), places_.begin() + static_cast<std::ptrdiff_t>(first_));
        std::erase_if(places_, [](const Waiter& w) { return !w.session; });
        first_ = 0;
    }

    std::vector<Waiter> places_;  ///< in order of `since`; session zero: removed
    std::size_t first_ = 0;       ///< place of the next waiter to serve
    std::size_t waiting_ = 0;
};

}  // namespace lockstep::lock
