#pragma once

#include "harness/report/batch.hpp"
#include "scenarios/scenario.hpp"

#include <span>
#include <string>
#include <vector>

/// Finds out whether the runs of a user's scenario tested what its author meant: that they were
/// long enough, and that each fault touched something. The result never changes an exit code.
namespace lockstep::harness {

/// Reviews the runs of one scenario, and may repeat some of them. The review is empty for repros
/// and for unchanged built-in scenarios.
Review review_runs(const scenario::Scenario& scenario, const Repeat& repeat, const Tally& tally);

/// Stores a review in the tallies of the batch. `scenarios[i]` belongs to the tally at index i.
void review_runs(std::span<const scenario::Scenario> scenarios, Batch& batch);

/// Returns the warnings of all reviews, each after the name of its scenario.
std::vector<std::string> review_warnings(const Batch& batch);

}  // namespace lockstep::harness
