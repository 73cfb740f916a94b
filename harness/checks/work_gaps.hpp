#pragma once

#include "harness/outcome.hpp"
#include "properties/facts/ledger.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/recorder.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind too_long_without_work{Live5, "too-long-without-work"};
}  // namespace lockstep::kinds

namespace lockstep::harness {

/// Measures the longest time without work, and holds it against workload.work_within (LIVE-5).
///
/// A lock's gap lasts from one accepted write or call to the next. The first gap begins with the
/// first request, and the last one ends when the workers stop. Only two parts of a gap do not
/// count:
///
/// * the time in which a worker holds the lock, up to one `hold` (for an election, one `period`);
/// * the time in which no worker holds it or asks for it, up to one think time or period.
///
/// Workers that choose among several locks may leave one alone for any time. So such a lock has no
/// gap from the end of a turn that wrote until the next request for it. After a request that
/// failed, the time until the next one counts only if that one fails or waits, too. Instead, one
/// further gap lasts from each request or write of any lock to the next.
class WorkGaps {
public:
    /// What the workers do with a lock.
    enum class Use : std::uint8_t { None, Asked, Held };

    explicit WorkGaps(const scenario::Resolved& settings);

    /// A worker asks for a session or a lock.
    void begin(const world::Stamp& now);
    void on_request(const world::Stamp& now, LockId lock);
    void on_use(const world::Stamp& now, LockId lock, Use use);
    /// The lock's resource has accepted a write or a call.
    void on_work(const world::Stamp& now, LockId lock, bool has_waiters);
    /// Returns the longest time without work, or std::nullopt if work is not defined for this run.
    std::optional<TimeWithoutService> finish(const world::Stamp& now);

    /// Adds the violation of the limit, or else the reason why the run could not have shown one.
    /// The outcome must have its effects already.
    void judge(properties::Ledger& ledger, Outcome& outcome) const;

private:
    struct Gap {
        sim::SimTime from = sim::SimTime::never();  ///< `never` if the gap is not open
        sim::SimTime counted_to = {};
        Duration length = {};  ///< without the workload's own times
        sim::SimTime asked_at = {};
        Duration left_alone = {};  ///< since a request failed; not yet part of `length`
        Duration hold_left = {};
        Duration rest_left = {};
        Use use = Use::None;
        bool was_refused = false;  ///< the last turn ended without the lock
        bool is_wanted = false;    ///< a worker has asked for the lock, and no work has followed

        bool is_open() const { return from != sim::SimTime::never(); }
    };
    struct Miss {
        sim::SimTime at;
        std::uint64_t ordinal = 0;
        sim::SimTime from;
        LockId lock;  ///< zero for the gap of all locks
    };

    bool has_gap(LockId lock) const { return lock.value < gaps_.size(); }
    bool has_choice() const { return gaps_.size() > 2; }
    void count(const world::Stamp& now, LockId lock);
    void lengthen(const world::Stamp& now, LockId lock, Duration by);
    void restart(const world::Stamp& now, LockId lock);
    std::string evidence_of(const Miss& miss) const;
    bool has_skipped_ticks(const Outcome& outcome) const;

    const scenario::Resolved& settings_;
    const Duration limit_;
    const Duration hold_;
    const Duration rest_;
    /// By LockId, and first the gap of all locks. Empty if work is not defined.
    std::vector<Gap> gaps_;
    sim::SimTime began_ = sim::SimTime::never();
    TimeWithoutService longest_;
    std::optional<Miss> miss_;  ///< the earliest
    bool is_cut_short_ = false;
};

}  // namespace lockstep::harness
