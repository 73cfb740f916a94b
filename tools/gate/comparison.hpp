#pragma once

#include "tools/gate/change.hpp"
#include "tools/gate/gate_runs.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

/// Compares the figures of this program with those of another build.
namespace lockstep::harness {

/// Runs the same seeds of a few of the plan's scenarios with both programs, within 40% of the
/// plan's budget. Writes the scenarios below `directory`, for the baseline. `are_named` is true if
/// the user has chosen the scenarios.
Comparison compare_with_baseline(const GatePlan& plan, bool are_named, const std::string& baseline,
                                 const std::string& directory, const GateProgress& on_progress);

/// One figure of one seed: that of the baseline, and that of this program.
using FigurePair = std::pair<std::int64_t, std::int64_t>;
/// Returns the two means if they differ by at least 10% and by at least `least`, and if the
/// difference is statistically significant.
std::optional<FigurePair> clear_shift(std::span<const FigurePair> pairs, std::int64_t least);

}  // namespace lockstep::harness
