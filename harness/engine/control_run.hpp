#pragma once

#include "harness/run.hpp"
#include "scenarios/format/scenario.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

/// An excuse needs its cause. A broken assumption excuses all that follows it, also the harm of an
/// unrelated bug. So such a seed is repeated without the faults that broke the assumption.
namespace lockstep::harness {

struct ControlRun {
    scenario::Scenario scenario;  ///< with its plan written out, except for the faults left out
    Outcome outcome;
    std::vector<std::string> left_out;           ///< their labels
    std::vector<properties::Report> lacks = {};  ///< the failures that only the seed's own run has

    bool lacks_failure_of(std::optional<properties::PropertyId> id) const;
};

using RunScenario = std::function<Outcome(const scenario::Scenario&)>;

/// True if the seed has a fault of a kind that can break an assumption of safety.
bool may_need_control(const scenario::Scenario& scenario, std::uint64_t seed);

/// Returns the control of a run in which a broken assumption excuses a violation of safety. Some
/// checks end where an assumption breaks, so a break by a listed fault is enough, except in repros.
/// `run_seed` runs the same seed of another scenario.
std::optional<ControlRun> control_of(const scenario::Scenario& scenario, const Outcome& outcome,
                                     const RunScenario& run_seed);

/// The same, but only if the control has a failure that `outcome` lacks.
std::optional<ControlRun> failing_control_of(const scenario::Scenario& scenario,
                                             const Outcome& outcome, const RunScenario& run_seed);

/// Runs a seed for a verdict. Returns its own outcome, or that of its failing control with the
/// failures of both. Only the seed's own run gets `options`.
Outcome checked_run(const scenario::Scenario& scenario, std::uint64_t seed,
                    const RunOptions& options = {});

}  // namespace lockstep::harness
