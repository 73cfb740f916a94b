#pragma once

#include "tools/gate/gate_runs.hpp"

#include <cstdint>
#include <vector>

/// Mixed runs test upgrades: some servers run the code of the base commit, and the others run the
/// changed code. Only a program that script/gate has built contains both versions.
namespace lockstep::harness {

struct MixedRuns {
    Upgrades upgrades;
    std::vector<scenario::Scenario> scenarios = {};
    std::vector<Tally> tallies = {};  ///< one for each entry of `scenarios`
    std::vector<RunCounts> run_counts = {};
    std::vector<GateFailure> failures = {};
    Exploration exploration = {};
    bool blocks = false;  ///< the verdict is certain, so the gate needs no further runs
};

/// Removes the violations that came after two replicas diverged. They may be false positives,
/// because the checkers follow only one replica.
///
/// If the divergence is listed in `known`, keeps a crash of the run, and also the violations that
/// were seen at clients or stores. Neither depends on which replica the checkers follow.
void drop_echoes(Outcome& outcome, const std::vector<KnownFailure>& known);

/// Makes up to `runs` mixed runs, using the lockstepd scenarios with random faults. Stops early at
/// a failure that blocks the change. Once the required runs are done, it also stops when it has
/// used 1/4 of the plan's budget. `known` must not contain expired entries.
Result<MixedRuns> run_mixed(const GatePlan& plan, std::uint64_t runs,
                            const std::vector<KnownFailure>& known,
                            std::chrono::steady_clock::time_point begin,
                            const GateProgress& on_progress);

/// Appends the scenarios to the plan, and their results to the report.
void add_mixed_runs(MixedRuns mixed, GatePlan& plan, GateReport& report);

/// Returns the scenario that reproduces the failure, with the server versions that it needs.
scenario::Scenario scenario_of(const GatePlan& plan, const GateFailure& failure);

}  // namespace lockstep::harness
