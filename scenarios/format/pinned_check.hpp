#pragma once

#include "scenarios/format/scenario.hpp"

#include <optional>

namespace lockstep::scenario {

/// Like check(), but accepts everything that a seed can draw. `check` refuses some values only
/// because a person cannot have meant them, such as a cut between a server and itself. A seed draws
/// them now and then, and they must stay as they are: the label of a fault decides random numbers.
/// For a scenario with [repro], both functions do the same.
Checked check_pinned(const Scenario& scenario);

}  // namespace lockstep::scenario
