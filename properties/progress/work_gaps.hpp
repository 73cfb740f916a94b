#pragma once

#include "properties/facts/ledger.hpp"
#include "properties/progress/workers.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind too_long_without_work{Live5, "too-long-without-work"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// Measures the longest time without work, and holds it against workload.work_within (LIVE-5).
///
/// A lock's gap lasts from one accepted write or call to the next. The first gap begins with the
/// first request, and the last one ends when the workers stop. Only two parts of a gap do not
/// count:
///
/// * the time in which a worker holds the lock, up to one `hold` (for an election, one `period`);
/// * the time in which no worker holds it or asks for it, up to one think time or period.
///
/// Workers that choose among several locks may leave one of them alone for any time. That is their
/// choice, and no failure of the service. So with several locks, these rules apply as well:
///
/// * A lock's gap grows only while a worker asks for it, holds it, or has not noticed its loss.
/// * A worker whose request fails still wants the lock. So up to one lease after that counts, too,
///   but only if the next request also fails or waits.
/// * One further gap covers all locks together, so that a standstill of all workers shows. It
///   begins anew with each request or write.
class WorkGaps {
public:
    /// What the workers do with a lock.
    enum class Use : std::uint8_t { None, Asked, Held };

    struct Terms {
        std::size_t locks = 0;  ///< that guard work; zero if work is not defined for this run
        Duration limit;
        Duration hold;
        Duration rest;
        Duration unseen_turn;  ///< the longest turn with a lock that guards nothing
        Duration election;     ///< the longest election timeout
        Duration faults_for;
        Duration lease = Duration::max();
    };
    struct Longest {
        Duration length;
        sim::SimTime from;
    };

    WorkGaps(Terms terms, Workers workers);

    /// A worker asks for a session or a lock.
    void begin(const Stamp& now);
    void on_request(const Stamp& now, LockId lock);
    /// `is_overdue`: a worker's deadline for the lock has passed, and it does not know that yet.
    void on_use(const Stamp& now, LockId lock, Use use, bool is_overdue);
    /// The lock's resource has accepted a write or a call.
    void on_work(const Stamp& now, LockId lock, bool has_waiters);
    void finish(const Stamp& now);

    bool applies() const { return !gaps_.empty(); }
    /// True if the workers choose among several locks.
    bool has_choice() const { return gaps_.size() > 2; }
    const Longest& longest() const { return longest_; }
    /// True if the workers stopped before a gap could have passed the limit.
    bool is_cut_short() const { return is_cut_short_; }
    /// Records the earliest violation of the limit. Returns false if there is none.
    bool report_miss(LedgerPage& page) const;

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
        bool is_overdue = false;
        bool is_wanted = false;  ///< a worker has asked for the lock, and no work has followed

        bool is_left_alone() const { return use == Use::None && !is_overdue; }
        bool is_open() const { return from != sim::SimTime::never(); }
    };
    struct Miss {
        sim::SimTime at;
        std::uint64_t ordinal = 0;
        sim::SimTime from;
        LockId lock;  ///< zero for the gap of all locks
    };

    bool has_gap(LockId lock) const { return lock.value < gaps_.size(); }
    void count(const Stamp& now, LockId lock);
    void lengthen(const Stamp& now, LockId lock, Duration by);
    void restart(const Stamp& now, LockId lock);
    std::string evidence_of(const Miss& miss) const;

    const Terms terms_;
    const Workers workers_;
    /// By LockId, and first the gap of all locks. Empty if work is not defined.
    std::vector<Gap> gaps_;
    sim::SimTime began_ = sim::SimTime::never();
    Longest longest_;
    std::optional<Miss> miss_;  ///< the earliest
    bool is_cut_short_ = false;
};

}  // namespace lockstep::properties
