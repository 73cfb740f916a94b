#pragma once

#include <cstdint>
#include <string_view>

/// Divides the plan of the default gate by what a run costs, and by what it finds. The weights are
/// fixed, so that each machine has the same plan.
namespace lockstep::gate {

/// Returns an adversary's runs, in percent of --adversary-seeds and of --min-random-runs.
std::uint64_t adversary_percent(std::string_view scenario);
/// True for a swarm that repeats one of `raft` behind HTTP. It seldom finds what that one misses.
bool is_repeated_swarm(std::string_view scenario);
/// True for a scenario with listed faults whose run costs as much as ten others. It runs last, and
/// gets only its required seeds.
bool is_dear(std::string_view scenario);

}  // namespace lockstep::gate
