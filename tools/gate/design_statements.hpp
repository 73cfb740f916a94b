#pragma once

#include "properties/facts/design.hpp"
#include "scenarios/format/scenario.hpp"

#include <span>
#include <string>
#include <vector>

namespace lockstep::gate {

/// Returns the design's waivers and declarations if one of the scenarios runs Lockstep's own core.
/// They limit what its runs can show.
std::vector<std::string> design_statements(std::span<const scenario::Scenario> scenarios,
                                           const properties::Design& design);

}  // namespace lockstep::gate
