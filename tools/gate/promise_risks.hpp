#pragma once

#include "tools/gate/gate.hpp"

#include <string>
#include <vector>

/// Checks that enough runs reach the two situations in which a lock service is put to the test:
/// - A late write: a former holder's write reaches the store after a request of a newer holder.
/// - A grant at risk: a client holds a lock while the leader changes or a server restarts.
namespace lockstep::gate {

/// Warns if fencing was never tested, because no former holder wrote late in any run. The warning
/// suggests a fault that causes such writes.
std::vector<std::string> fencing_warnings(const GateReport& report);

/// Adds two coverage requirements to the report. Enough runs must have a late write by a former
/// holder, and enough runs must hold a lock across a leader change or a restart. Does nothing if
/// the gate has failed, is undecided, or ran only some of the built-in scenarios.
void add_minimums_of_promises(GateReport& report);

}  // namespace lockstep::gate
