#pragma once

#include "tools/gate/gate.hpp"

#include <string>
#include <vector>

/// What the gate does if too few runs have put the two promises to the test.
namespace lockstep::harness {

/// Warns if fencing never had to act, and names a fault that would make it act.
std::vector<std::string> fencing_warnings(const GateReport& report);

/// The gate of the whole catalogue demands that some of the core's runs have a late write, and some
/// a grant at risk. Adds nothing to any other gate, and to one that has failed or is undecided.
void add_minimums_of_promises(GateReport& report);

}  // namespace lockstep::harness
