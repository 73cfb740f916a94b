#pragma once

#include "sim/types.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace lockstep::sim {

/// The kind of a step. The numbers are part of the digest.
enum class StepKind : std::uint32_t {
    Control = 1,       ///< a function passed to World::at is called
    Message = 2,       ///< a message arrives at its destination
    Held = 3,          ///< a message reaches a cut: it is held on an ordered link, else lost
    Timer = 4,         ///< a timer of a program expires
    FiberTimer = 5,    ///< a fiber's sleep ends, or its wait times out
    Fiber = 6,         ///< a fiber runs because it was spawned or notified, or yielded
    Io = 7,            ///< a device completes an operation
    Deadline = 8,      ///< a clock reaches a watched deadline
    Backlog = 9,       ///< a resumed process does one thing that had to wait
    LinkTimeout = 10,  ///< a connection times out
    ResetNotice = 11,  ///< one end learns that its connection is gone
};

/// One event in the queue. `slot` identifies what it is about; its meaning depends on the kind.
struct QueueEntry {
    SimTime time;
    std::uint64_t tie = 0;
    std::uint64_t sequence = 0;
    StepKind kind{};
    std::uint32_t slot = 0;

    [[gnu::always_inline]] bool before(const QueueEntry& o) const {
        if (time != o.time) return time < o.time;
        if (tie != o.tie) return tie < o.tie;
        return sequence < o.sequence;
    }
};
static_assert(sizeof(QueueEntry) == 32);

/// A priority queue: a 4-ary heap ordered by (time, tie, sequence). Sequence numbers count the
/// pushes from 1, so no two entries are equal. Entries are never removed early. An owner remembers
/// the sequence number of its entry and ignores all others.
///
/// Most steps are messages, disk operations and woken fibers. They are few at a time and come soon,
/// while the many timers come late. So a short sorted list keeps them out of the heap.
class EventQueue {
public:
    bool empty() const { return size() == 0; }
    std::size_t size() const { return heap_.size() + listed_; }
    /// Returns the sequence number of the new entry.
    [[gnu::always_inline]] std::uint64_t push(SimTime time, std::uint64_t tie, StepKind kind,
                                              std::uint32_t slot) {
        const std::uint64_t sequence = ++sequence_;
        const bool soon =
            kind == StepKind::Message || kind == StepKind::Io || kind == StepKind::Fiber;
        if (soon && listed_ < list_.size()) {
            QueueEntry* at = list_.data() + listed_++;
            for (; at != list_.data() && at[-1].time < time; --at) *at = at[-1];
            for (; at != list_.data() && at[-1].time == time && at[-1].tie <= tie; --at)
                *at = at[-1];
            *at = {time, tie, sequence, kind, slot};
        } else {
            rise({time, tie, sequence, kind, slot});
        }
        return sequence;
    }

    /// Removes the first entry and stores it in `taken`. Returns false if the queue is empty or if
    /// the entry's time is after `end`.
    [[gnu::always_inline]] bool take(SimTime end, QueueEntry& taken) {
        if (listed_ > 0 && (heap_.empty() || list_[listed_ - 1].before(heap_.front()))) {
            if (list_[listed_ - 1].time > end) return false;
            taken = list_[--listed_];
            return true;
        }
        if (heap_.empty() || heap_.front().time > end) return false;
        taken = heap_.front();
        const QueueEntry last = heap_.back();
        heap_.pop_back();
        if (!heap_.empty()) sink(last);
        return true;
    }

private:
    [[gnu::noinline]] void rise(const QueueEntry& entry) {
        heap_.push_back(entry);
        QueueEntry* const heap = heap_.data();
        std::size_t at = heap_.size() - 1;
        while (at > 0) {
            const std::size_t parent = (at - 1) / 4;
            if (!entry.before(heap[parent])) break;
            heap[at] = heap[parent];
            at = parent;
        }
        heap[at] = entry;
    }

    /// Puts `entry` into the heap, starting at the root, whose place is free.
    void sink(const QueueEntry& entry) {
        const std::size_t size = heap_.size();
        QueueEntry* const heap = heap_.data();
        QueueEntry* at = heap;
        for (std::size_t child = 1; child < size;) {
            QueueEntry* const first = heap + child;
            QueueEntry* least = first;
            if (child + 4 <= size) {
                QueueEntry* const left = first + (first[1].before(first[0]) ? 1 : 0);
                QueueEntry* const right = first + (first[3].before(first[2]) ? 3 : 2);
                least = right->before(*left) ? right : left;
            } else {
                for (QueueEntry* other = first + 1; other < heap + size; ++other)
                    if (other->before(*least)) least = other;
            }
            if (!least->before(entry)) break;
            *at = *least;
            at = least;
            child = 4 * static_cast<std::size_t>(at - heap) + 1;
        }
        *at = entry;
    }

    std::array<QueueEntry, 16> list_;  ///< the first `listed_` are valid; the earliest comes last
    std::size_t listed_ = 0;
    std::vector<QueueEntry> heap_;
    std::uint64_t sequence_ = 0;
};

}  // namespace lockstep::sim
