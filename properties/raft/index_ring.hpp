#pragma once

#include "core/base/assert.hpp"
#include "core/base/strong.hpp"

#include <cstddef>
#include <vector>

namespace lockstep::properties {

/// Values by log index, for the window (floor, top]. Both ends of the window can move. All
/// operations take constant time, except when the ring grows, which doubles its size. Slots that
/// were never written hold Value().
template <class Value>
class IndexRing {
public:
    LogIndex floor() const { return floor_; }  ///< the last index before the window
    LogIndex top() const { return top_; }      ///< the last index in the window
    bool holds(LogIndex i) const { return i > floor_ && i <= top_; }

    Value& at(LogIndex i) {
        LOCKSTEP_ASSERT(holds(i), "index={} floor={} top={}", i.value, floor_.value, top_.value);
        return slots_[i.value & mask_];
    }
    const Value& at(LogIndex i) const {
        LOCKSTEP_ASSERT(holds(i), "index={} floor={} top={}", i.value, floor_.value, top_.value);
        return slots_[i.value & mask_];
    }

    /// Returns the value at the index, or nullptr if the index is outside of the window.
    Value* find(LogIndex i) {
        if (i.value - floor_.value - 1 >= top_.value - floor_.value) return nullptr;
        return &slots_[i.value & mask_];
    }
    const Value* find(LogIndex i) const { return const_cast<IndexRing*>(this)->find(i); }

    /// Appends the value to the window. Returns false if the index is not the next one or the ring
    /// is full.
    bool push(LogIndex i, const Value& value) {
        if (i != top_.next() || i.value - floor_.value > slots_.size()) return false;
        top_ = i;
        slots_[i.value & mask_] = value;
        return true;
    }

    /// Extends the window to include the index, which must be above the floor. If the index is more
    /// than `max_gap` above the top, the window is emptied and restarts just below the index. Real
    /// logs have no such gap.
    void extend(LogIndex i) {
        LOCKSTEP_ASSERT(i > floor_, "index={} floor={}", i.value, floor_.value);
        if (i <= top_) return;
        if (i.value - top_.value > max_gap) restart(i.prev());
        if (i.value - floor_.value > slots_.size()) grow(i);
        while (top_ < i) {
            top_ = top_.next();
            slots_[top_.value & mask_] = Value();
        }
    }
    /// Forgets everything up to and including the index.
    void prune(LogIndex up_to) {
        if (up_to <= floor_) return;
        floor_ = up_to;
        if (top_ < floor_) top_ = floor_;
    }
    /// Moves the floor down. The new slots hold Value().
    void lower(LogIndex floor) {
        if (floor >= floor_) return;
        const LogIndex old = floor_;
        if (old.value - floor.value > max_gap) return restart(floor);
        if (top_.value - floor.value > slots_.size()) grow_from(floor, top_);
        floor_ = floor;
        for (LogIndex i = floor.next(); i <= old; i = i.next()) slots_[i.value & mask_] = Value();
    }
    /// Forgets everything above the index.
    void cut(LogIndex last) {
        if (last >= top_) return;
        if (last < floor_) floor_ = last;
        top_ = last;
    }
    /// Empties the window. The next index is the one after `floor`.
    void restart(LogIndex floor) { floor_ = top_ = floor; }

private:
    static constexpr std::uint64_t max_gap = std::uint64_t{1} << 20;

    void grow(LogIndex to) { grow_from(floor_, to); }
    void grow_from(LogIndex from, LogIndex to) {
        std::size_t size = slots_.empty() ? 64 : slots_.size();
        while (to.value - from.value > size) size *= 2;
        std::vector<Value> larger(size);
        for (LogIndex i = floor_.next(); i <= top_; i = i.next())
            larger[i.value & (size - 1)] = slots_[i.value & mask_];
        slots_.swap(larger);
        mask_ = size - 1;
    }

    LogIndex floor_;
    LogIndex top_;
    std::vector<Value> slots_;  ///< the size is zero or a power of two
    std::uint64_t mask_ = 0;
};

}  // namespace lockstep::properties
