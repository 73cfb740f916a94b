#pragma once

#include "tools/gate/change.hpp"
#include "tools/gate/gate_runs.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

/// Compares metrics, such as latency and takeover time, between this program and another build.
namespace lockstep::gate {

/// Compares this program with the program `baseline`, by running a few scenarios with the same
/// seeds in both. Uses at most 40% of the plan's budget. Writes scenario files for the baseline
/// into `directory`. `are_named` is true if the user has chosen the scenarios.
Comparison compare_with_baseline(const GatePlan& plan, bool are_named, const std::string& baseline,
                                 const std::string& directory, const GateProgress& on_progress);

/// One measurement for one seed: {value of the old program, value of this program}.
using FigurePair = std::pair<std::int64_t, std::int64_t>;
/// Returns {old mean, new mean} if the two means clearly differ. The difference must be
/// statistically significant, at least 10% of the old mean, and at least `least`.
std::optional<FigurePair> clear_shift(std::span<const FigurePair> pairs, std::int64_t least);

}  // namespace lockstep::gate
