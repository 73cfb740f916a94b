#pragma once

#include "tools/repro/shrink/shrink.hpp"

#include <string>
#include <vector>

/// How a shrunk run differs from the user's run, besides its size and its faults.
namespace lockstep::harness {

/// Returns texts such as "lease.ttl 15s to 10s". Those of the lease and the workload come first.
std::vector<std::string> changed_settings(const Shrunk& shrunk);

/// Names the violations of the original run that the shrunk run does not have. May be empty.
std::string dropped_violations(const Shrunk& shrunk);

}  // namespace lockstep::harness
