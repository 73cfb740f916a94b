#pragma once

#include "scenarios/resolve.hpp"

#include <cstddef>
#include <vector>

namespace lockstep::scenario {

/// A run's plan begins with the listed faults, but a fault that is aimed at three processes has
/// three entries there. Returns the position in Scenario::faults for each of these first entries.
std::vector<std::size_t> listed_positions(const Scenario& scenario, const Resolved& run);

}  // namespace lockstep::scenario
