#pragma once

#include "tools/repro/explain/explanation.hpp"

#include <string>

namespace lockstep::harness {

/// Tells a run of the adversary, whose log consists of notes. `ending` is the broken promise or the
/// crash, and `at` its time.
Explanation tell_moves(const Outcome& outcome, sim::SimTime at, const std::string& ending);

}  // namespace lockstep::harness
