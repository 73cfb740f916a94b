#pragma once

#include "harness/report/batch.hpp"
#include "scenarios/format/scenario.hpp"
#include "tools/gate/command/commands.hpp"

#include <vector>

namespace lockstep::gate::command {

/// Finds out why runs failed, and lists the kinds of failures with their causes. Then shrinks and
/// explains one failure of each kind. Prints the reports and writes the repros to the folder of the
/// results. Failures are of the same kind if they have the same scenario and fingerprint.
void tell_failures(const ExploreArguments& arguments, const harness::Batch& batch,
                   const std::vector<scenario::Scenario>& scenarios);

}  // namespace lockstep::gate::command
