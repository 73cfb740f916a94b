#pragma once

#include "harness/engine/control_run.hpp"
#include "harness/explore/stop_signals.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace lockstep::harness {

/// Returns the control run that checked_run() reports in place of the seed's own run. Returns none
/// if only the seed's own run violates `failed`. To explain or shrink the failure, use the scenario
/// of the control run. All runs happen in child processes.
std::optional<ControlRun> control_with(std::optional<properties::PropertyId> failed,
                                       const scenario::Scenario& scenario, std::uint64_t seed);
/// The same for all failures of the seed.
std::optional<ControlRun> failing_control(const scenario::Scenario& scenario, std::uint64_t seed,
                                          const std::function<bool()>& stop = StopSignals::caught);

/// Says why a report is about the control, and what that lacks.
std::string control_text(const ControlRun& control);

}  // namespace lockstep::harness
