#pragma once

#include "scenarios/format/resolve.hpp"

#include <string_view>

namespace lockstep::harness {

/// Services need the list of locks before the workers have named any. So a run has numbered locks,
/// whose names begin like this and end with four digits.
inline constexpr std::string_view numbered_lock = "lock-no-";
/// Adds these locks, and random faults between the calls of the workers.
void resolve_for_worker(scenario::Resolved& resolved, const scenario::Scenario& scenario);

}  // namespace lockstep::harness
