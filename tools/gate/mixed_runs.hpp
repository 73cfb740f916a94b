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

/// Removes the violations that came after two replicas diverged. The checkers follow only one
/// replica, so these may be false positives. If `known` excuses the divergence, this keeps crashes
/// and harm to clients and stores, whose checkers do not depend on a replica.
void drop_echoes(Outcome& outcome, const std::vector<KnownFailure>& known);

/// Runs up to `runs` new seeds of the swarms of lockstepd, and stops at a blocking failure. Also
/// stops after a quarter of the plan's budget, if the required runs are done. `known` must not
/// contain expired entries.
Result<MixedRuns> run_mixed(const GatePlan& plan, std::uint64_t runs,
                            const std::vector<KnownFailure>& known,
                            std::chrono::steady_clock::time_point begin,
                            const GateProgress& on_progress);

/// Appends the scenarios to the plan, and their results to the report.
void add_mixed_runs(MixedRuns mixed, GatePlan& plan, GateReport& report);

/// Returns the scenario that reproduces the failure, with the server versions that it needs.
scenario::Scenario scenario_of(const GatePlan& plan, const GateFailure& failure);

}  // namespace lockstep::harness
