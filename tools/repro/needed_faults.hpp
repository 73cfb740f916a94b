#pragma once

#include "harness/run.hpp"
#include "scenarios/format/scenario.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

namespace lockstep::repro {

/// Returns the positions in the plan of the faults that the violation needs: the seed fails in the
/// same way with only these, but not if any one of them is left out. `outcome` must have a log, and
/// its engine a fault plan.
///
/// Returns std::nullopt if `stop` ended the search, or if it would take more than a few seconds.
/// That limit counts events, so the result is the same on every machine.
std::optional<std::vector<std::size_t>> needed_faults(const scenario::Scenario& scenario,
                                                      const harness::Outcome& outcome,
                                                      const properties::Violation& violation,
                                                      const std::function<bool()>& stop);

/// True if the violation needs every earlier fault: it disappears whichever fault is removed.
bool needs_each_fault(const scenario::Scenario& scenario, const harness::Outcome& outcome,
                      const properties::Violation& violation, const std::function<bool()>& stop);

}  // namespace lockstep::repro
