#pragma once

#include "tools/testing/common/plan.hpp"
#include "tools/testing/common/strand.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

namespace lockstep::tools::testing {

class Run;

/// Decides when a run is over. Objects to deadlocks, and to turns that never end.
class EndChecker {
public:
    explicit EndChecker(Run& run) : run_(run) {}

    void add(Strand& strand) { strands_.push_back(&strand); }
    void remove(const Strand& strand) { std::erase(strands_, &strand); }
    void on_begin(Strand& strand) const;
    void on_call(Strand& strand);
    /// The worker of this turn makes a call that belongs to no loop.
    void on_new_call(const Strand& turn);
    /// The calls of this turn's worker since it began, with those of its tasks.
    std::uint64_t calls_during(const Strand& turn) const;
    void on_progress() { has_progress_ = true; }
    void on_turn_ended(const Strand& strand, Actor worker);

    /// The faults are over. If nobody says so, wants_more_time() does.
    void on_fault_free();
    /// After the faults, call this until it returns false. Then tell the workers to stop.
    bool wants_more_time();
    /// Then call this until it returns true. A lock that can come at all comes within `settle`.
    /// `is_still`: nothing will happen any more. Unless `judges`, turns may last for any time.
    bool is_over(Duration settle, bool is_still, bool checks = true);

    std::uint64_t calls() const { return calls_; }  ///< each turn counts as one more
    /// Finds the worker with the fewest calls since on_fault_free(), and returns its count times
    /// the number of workers. Blocked workers are left out. A plain sum would let one busy worker
    /// use up the allowance of all others.
    std::uint64_t fault_free_calls() const;
    /// True if a turn that began by then may still show that its worker ends its turns.
    bool awaits_turn(Duration begun_by) const;
    std::uint64_t turns() const { return turns_; }
    bool has_checked_end() const { return has_checked_end_; }
    /// True once several turns have done some work.
    bool has_seen_enough() const;
    /// What this run has shown, on top of the pace that it was given.
    const Pace& seen() const { return seen_; }

private:
    bool finds_deadlock(Duration settle);
    bool is_service(const Strand& strand) const;
    bool waits_for_service(const Strand& strand) const;
    Duration time_of_a_turn() const;
    bool is_overdue(const Strand& strand) const;
    void report(const Strand& strand);
    void measure(const Strand& turn, std::uint64_t calls);
    std::size_t worker_of(const Strand& strand) const;
    std::uint64_t calls_of_other_kinds(std::size_t worker) const;

    Run& run_;
    std::vector<Strand*> strands_;
    Pace seen_;
    std::uint64_t calls_ = 0;
    using ByWorker = std::array<std::uint64_t, most_workers>;
    ByWorker calls_of_{};
    ByWorker calls_before_fault_free_{};
    std::uint32_t kinds_with_locks_ = 0;  ///< a bit for each first worker of a kind that has asked
    std::uint64_t turns_ = 0;
    std::uint64_t working_turns_ = 0;
    bool has_checked_end_ = false;
    bool has_progress_ = false;  ///< since the stop, or since any turn has ended
    std::optional<std::uint64_t> fault_free_since_;  ///< in calls
    Duration fault_free_from_;
    std::optional<Duration> all_blocked_since_;
    std::optional<Duration> stopped_at_;
    Duration last_end_;  ///< of a turn, or the stop
};

}  // namespace lockstep::tools::testing
