#pragma once

#include "tools/gate/gate.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace lockstep::harness {

/// Names each demand that the gate did not check, with its scenario and the reason. What scenarios
/// demand themselves comes first, then the minimums of faults, then what does not apply.
std::vector<std::string> unchecked_demands(const GateReport& report);

/// Returns them as lines for a terminal.
std::string unchecked_text(const GateReport& report, std::size_t width);

}  // namespace lockstep::harness
