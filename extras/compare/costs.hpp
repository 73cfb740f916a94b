#pragma once

#include "core/base/result.hpp"
#include "extras/compare/effort.hpp"
#include "extras/compare/experiment.hpp"
#include "extras/compare/rows.hpp"
#include "harness/run.hpp"
#include "scenarios/format/scenario.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::compare {

/// The scenario in which nothing goes wrong.
inline constexpr const char* calm_scenario = "no-faults";

/// Clients that take turns with a lock. At each release, about `waiters` of them wait.
struct Queue {
    std::uint32_t waiters = 0;
    scenario::Scenario scenario;
    Effort effort;
    bool measured = false;
};

/// What a service costs while nothing goes wrong, and how long it takes to replace a dead holder.
struct Costs {
    // From these scenarios, the costs are measured.
    scenario::Scenario crash;  ///< the holder crashes
    scenario::Scenario alone_scenario;

    Effort alone;  ///< one client, and nobody else wants the lock
    std::vector<Queue> queues;
    /// The longest time without a holder in each run in which the holder crashed, in ns.
    std::vector<std::int64_t> crashes;

    /// Returns for how long a lock may have no holder although somebody waits for it: twice as long
    /// as after a crash of the holder, and at least two leases.
    Duration normal_vacancy(const Experiment& experiment) const;
    /// The messages that one turn takes: to acquire the lock and to release it. Leaves out what the
    /// idle service sends, such as heartbeats.
    double messages_per_turn(const Effort& effort) const;
    double syncs_per_turn(const Effort& effort) const;
};

/// Returns the row's costs before anything was measured. Of the settings `sets`, only those apply
/// that describe the service, and not the trouble or the workload. For `waiters`, see Question.
Result<Costs> costs_of(const Row& row, const std::vector<std::string>& sets,
                       const std::vector<std::uint32_t>& waiters);

// Run one seed and measure its effort.
Effort run_alone(const scenario::Scenario& scenario, std::uint64_t seed);
Effort run_queue(const scenario::Scenario& scenario, std::uint64_t seed);

/// Returns the smallest value that is not below this share of the values. Returns zero if there are
/// none.
std::int64_t percentile(std::vector<std::int64_t> values, double share);

}  // namespace lockstep::compare
