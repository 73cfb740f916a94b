#pragma once

#include "scenarios/format/scenario.hpp"

#include <cstdint>
#include <optional>

namespace lockstep::repro {

/// Returns the scenario with the same faults, operations and moves at slightly other times, and
/// with a slightly later end. A shrunk repro only just fails, so a harmless change of the code can
/// move the failure out of its reach. Equal numbers give equal scenarios. Returns std::nullopt if
/// this number changes nothing, or gives a scenario that is not valid.
std::optional<scenario::Scenario> nearby_timing(const scenario::Scenario& scenario,
                                                std::uint64_t number);

/// Makes the run longer. A shrunk run without a quiet period ends right after its failure. A
/// setting that only delays the failure would then look like a repair.
void let_run_on(scenario::Scenario& scenario);

}  // namespace lockstep::repro
