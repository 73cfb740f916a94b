#pragma once

#include "scenarios/format/scenario.hpp"
#include "tools/gate/gate.hpp"

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::gate {

struct GatePlan {
    std::vector<scenario::Scenario> scenarios;
    std::vector<harness::Repeat> repeats;  ///< how to reproduce the runs of each scenario
    bool whole_catalogue = false;
    std::string base;
    std::uint64_t corpus = 20;  ///< runs seeds 1, 2, ... of each scenario
    std::uint64_t seeds = 50;   ///< fresh seeds for each scenario
    std::uint64_t min_seeds = 5;
    std::chrono::milliseconds budget{300'000};
    unsigned jobs = 1;
    /// Share of the runs that are run a second time, in millionths.
    std::uint64_t twice_ppm = 20'000;
    bool pr = false;
    /// More fresh seeds for each scenario that draws random faults for the service under test, as
    /// far as the budget allows. These scenarios find the bugs that nobody wrote a scenario for.
    /// Beside others, those of the service `lockstepd` get half of this number. The whole catalogue
    /// has further weights, also for the adversaries (plan_weights.hpp).
    std::uint64_t swarm_seeds = 0;
    /// Neither known.toml nor a baseline can let a failure pass. A gate with swarm seeds then ends
    /// at its first failure; without `min_random_runs`, after the corpus and `min_seeds`.
    bool every_failure_blocks = false;
    /// known.toml names a cause, so the gate must find the cause of each failing run. It keeps time
    /// for that.
    bool causes_decide = false;
    /// The most fresh seeds that each scenario of the adversary gets beyond `seeds`.
    std::uint64_t adversary_seeds = 0;
    /// The gate passes only after so many fresh runs of all swarms together, and of each scenario
    /// of the adversary, or after all planned ones. Zero: the corpus and `min_seeds` run first.
    std::uint64_t min_random_runs = 0;
    /// True if an upgrade test has already failed. The gate then skips its ordinary runs.
    bool has_failed = false;
    bool has_names = false;  ///< the user has named the scenarios
    std::vector<Rate> rates = {};
};

/// Returns GatePlan::swarm_seeds for a gate that names none: 5,000. The swarms of the whole
/// catalogue share a fixed number of runs, so that a new scenario does not make the gate longer.
std::uint64_t usual_swarm_seeds(const GatePlan& plan);
/// Returns GatePlan::min_random_runs for a gate that names none: 1,000, or less for a few
/// scenarios.
std::uint64_t usual_random_runs(const GatePlan& plan);

/// Returns the time until `percent` of the budget is used up, and at least a millisecond. Returns
/// zero, which means "no limit", if the plan has no budget.
std::chrono::milliseconds time_left(const GatePlan& plan,
                                    std::chrono::steady_clock::time_point begin, int percent = 100);

/// Called a few times a second. `what` is "corpus", "fresh seeds", "swarm seeds", "adversary",
/// "second runs" or "causes". The first four share one count of runs.
using GateProgress = std::function<void(const std::string& what, const harness::ExploreProgress&)>;

/// Runs the corpus and fresh seeds in turns, then a sample of both a second time, within the
/// budget. The report does not yet contain the regressions, the reasons of failures, and the
/// minimums. `begin` is the time at which the gate started.
GateReport run_corpus_and_fresh(const GatePlan& plan, std::chrono::steady_clock::time_point begin,
                                const GateProgress& on_progress);

struct Reason {
    repro::Fingerprint why;
    std::vector<properties::PropertyId> also;
};
/// Returns why a run failed, given everything that was found in it. The reason is the first
/// fingerprint that is not known; `also` lists the other unknown ones. If all are known, the reason
/// is the first one. Returns std::nullopt if nothing was found.
std::optional<Reason> reason_of(const std::vector<repro::Fingerprint>& of_run,
                                const std::vector<KnownFailure>& known);

/// Runs failing seeds again to find out why they fail, and groups them by reason. A failure in
/// `known` becomes the reason only if the run has no other failure. `known` must not contain
/// expired entries. Examines the first hundred failures of each kind, scenario and stage
/// (Tally::failures_kept), or all with GatePlan::causes_decide. After SIGINT or SIGTERM, leaves out
/// the runs that were not examined. Looks for causes only in what `report.elapsed` has left of the
/// budget.
void find_reasons(const GatePlan& plan, const std::vector<KnownFailure>& known, GateReport& report,
                  const GateProgress& on_progress = {});

}  // namespace lockstep::gate
