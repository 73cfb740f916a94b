#pragma once

#include "tools/gate/gate.hpp"

#include <string>
#include <vector>

/// Warnings and minimums for a gate in which too few runs had a late write or a grant at risk.
namespace lockstep::harness {

/// Warns if fencing never had to act, and names a fault that would make it act.
std::vector<std::string> fencing_warnings(const GateReport& report);

/// Requires that some runs of the core have a late write, and that some have a grant at risk.
/// Applies only to a gate of the whole catalogue that has not failed and is not undecided.
void add_minimums_of_promises(GateReport& report);

}  // namespace lockstep::harness
