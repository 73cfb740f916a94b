#pragma once

#include "tools/gate/gate_runs.hpp"

#include <cstdint>
#include <vector>

/// The runs in which some servers have the core of the base. They need a program that script/gate
/// has linked.
namespace lockstep::harness {

struct MixedRuns {
    Upgrades upgrades;
    std::vector<scenario::Scenario> scenarios = {};
    std::vector<Tally> tallies = {};  ///< by scenario, like GateFailure::subject
    std::vector<RunCounts> run_counts = {};
    std::vector<GateFailure> failures = {};
    Exploration exploration = {};
    bool blocks = false;  ///< the verdict is certain, so the gate needs no further runs
};

/// Once two replicas differ, the checkers follow only one of them. So what they report later may be
/// only the echo of that difference. If `known` excuses the difference, crashes and what clients
/// and stores suffer still count, because their checkers follow no replica.
void drop_echoes(Outcome& outcome, const std::vector<KnownFailure>& known);

/// Runs up to `runs` new seeds of the swarms of lockstepd, and stops at a failure that blocks. Once
/// it has its minimum, it takes at most a quarter of the plan's budget. `known` must not contain
/// expired entries.
Result<MixedRuns> run_mixed(const GatePlan& plan, std::uint64_t runs,
                            const std::vector<KnownFailure>& known,
                            std::chrono::steady_clock::time_point begin,
                            const GateProgress& on_progress);

/// Appends the scenarios to the plan, and their results to the report.
void add_mixed_runs(MixedRuns mixed, GatePlan& plan, GateReport& report);

/// Returns the scenario in which the failure shows: a control run has other `versions`.
scenario::Scenario scenario_of(const GatePlan& plan, const GateFailure& failure);

}  // namespace lockstep::harness
