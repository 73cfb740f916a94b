#pragma once

#include "harness/report/batch.hpp"
#include "scenarios/scenario.hpp"

#include <span>
#include <string>
#include <vector>

/// Checks that a user's scenario tested what its author meant to test. Warns if the runs were too
/// short, or if a fault had no effect. These warnings never change the exit code.
namespace lockstep::harness {

/// Reviews the runs of one scenario, and may repeat some of them. The review is empty for repros
/// and for unchanged built-in scenarios.
Review review_runs(const scenario::Scenario& scenario, const Repeat& repeat, const Tally& tally);

/// Reviews each scenario, and stores the review of `scenarios[i]` in `batch.tallies[i]`.
void review_runs(std::span<const scenario::Scenario> scenarios, Batch& batch);

/// Returns the warnings of all reviews. Each warning begins with the name of its scenario.
std::vector<std::string> review_warnings(const Batch& batch);

}  // namespace lockstep::harness
