#pragma once

#include "harness/run.hpp"

#include <cstdint>
#include <string>

/// A late write of a built-in worker that the store accepted because `resource.fencing` allows it.
namespace lockstep::tools::testing {

/// False if FENCE-1 has reported that write.
bool has_unfenced_write(const harness::Outcome& outcome);
/// Runs the seed again, and tells its first such write.
std::string unfenced_write_report(const scenario::Scenario& scenario, std::uint64_t seed);

}  // namespace lockstep::tools::testing
