#pragma once

#include "scenarios/scenario.hpp"

#include <optional>

namespace lockstep::scenario {

/// Times that are drawn independently may be valid and still useless: a lease shorter than a
/// request, or a million heartbeats in one lease. Returns the first such conflict.
std::optional<Objection> refuse_times(const Scenario& scenario);

}  // namespace lockstep::scenario
