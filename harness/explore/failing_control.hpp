#pragma once

#include "harness/engine/control_run.hpp"
#include "harness/explore/stop_signals.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace lockstep::harness {

/// Returns the control that checked_run() takes in place of the seed's own run, unless only that
/// run violates `failed`. Whoever explains or shrinks this failure must use its scenario. All runs
/// happen in child processes.
std::optional<ControlRun> control_with(std::optional<properties::PropertyId> failed,
                                       const scenario::Scenario& scenario, std::uint64_t seed);
/// The same for all failures of the seed.
std::optional<ControlRun> failing_control(const scenario::Scenario& scenario, std::uint64_t seed,
                                          const std::function<bool()>& stop = StopSignals::caught);

/// Says why a report is about the control, and what that lacks.
std::string control_text(const ControlRun& control);

}  // namespace lockstep::harness
