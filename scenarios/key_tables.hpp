#pragma once

#include <string>
#include <vector>

/// The keys that the reader knows, from the tables by which it reads them.
namespace lockstep::scenario {

/// Returns the keys outside of lists and of [repro], such as `lease.ttl` and `swarm.kinds`.
std::vector<std::string> setting_keys();
/// Returns the keys of a [[fault]] of any kind, such as `for` and `when.nth`.
std::vector<std::string> fault_keys();
std::vector<std::string> operation_keys();

}  // namespace lockstep::scenario
