#pragma once

#include "tools/gate/gate.hpp"

#include <string>
#include <vector>

/// Checks that enough runs reach the two risky situations that test the main promises:
/// - a late write, which reaches the store after a later holder's request;
/// - a grant at risk, which is held across a leader change or a server restart.
namespace lockstep::harness {

/// Warns if no run had a late write for fencing to reject. Suggests a fault that causes late
/// writes.
std::vector<std::string> fencing_warnings(const GateReport& report);

/// Adds two minimums to the report: for runs with a late write, and for runs with a grant at risk.
/// Does nothing if the gate has failed, is undecided, or ran only part of the catalogue.
void add_minimums_of_promises(GateReport& report);

}  // namespace lockstep::harness
