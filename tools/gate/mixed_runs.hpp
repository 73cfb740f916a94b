#pragma once

#include "tools/gate/gate_runs.hpp"

#include <cstdint>
#include <vector>

/// A "mixed run" tests an upgrade: some servers run an older commit, and the others run the current
/// code. This needs a program that contains both versions, which script/gate builds.
namespace lockstep::gate {

struct MixedRuns {
    Upgrades upgrades;
    std::vector<scenario::Scenario> scenarios = {};
    std::vector<harness::Tally> tallies = {};  ///< one for each entry of `scenarios`
    std::vector<RunCounts> run_counts = {};
    std::vector<GateFailure> failures = {};
    harness::Exploration exploration = {};
    bool blocks = false;  ///< true if a failure was found that makes the gate fail
};

/// Keeps the violations after a difference of two replicas from counting as failures of their own.
/// They may be false positives, because the checkers follow only one replica.
///
/// Does nothing if `known` accepts the difference. The run has then excused them, except for
/// crashes and for violations seen at clients or stores. Those do not depend on which replica is
/// right.
void drop_echoes(harness::Outcome& outcome, const std::vector<KnownFailure>& known);

/// Runs up to `runs` upgrade tests, using the lockstepd scenarios with random faults. Stops at the
/// first failure that makes the gate fail. Also stops after a quarter of the plan's time budget, if
/// the minimum number of runs is done. `known` must not contain expired entries.
Result<MixedRuns> run_mixed(const GatePlan& plan, std::uint64_t runs,
                            const std::vector<KnownFailure>& known,
                            std::chrono::steady_clock::time_point begin,
                            const GateProgress& on_progress);

/// Appends the scenarios of `mixed` to `plan`, and their results to `report`.
void add_mixed_runs(MixedRuns mixed, GatePlan& plan, GateReport& report);

/// Returns the scenario that reproduces the failure, with the server versions that it needs.
scenario::Scenario scenario_of(const GatePlan& plan, const GateFailure& failure);

}  // namespace lockstep::gate
