#pragma once

#include "harness/report/batch.hpp"
#include "scenarios/scenario.hpp"

#include <span>
#include <string>
#include <vector>

/// Finds out whether the runs of a user's scenario tested what its author meant: that they were
/// long enough, and that each fault touched something. The result never changes an exit code.
namespace lockstep::harness {

/// May repeat some of the tally's runs. Finds nothing for repros and unchanged built-in scenarios.
Review review_runs(const scenario::Scenario& scenario, const Repeat& repeat, const Tally& tally);

/// Gives each tally its review. `scenarios` are those of the first tallies.
void review_runs(std::span<const scenario::Scenario> scenarios, Batch& batch);

/// Returns the warnings of all reviews, each after the name of its scenario.
std::vector<std::string> review_warnings(const Batch& batch);

}  // namespace lockstep::harness
