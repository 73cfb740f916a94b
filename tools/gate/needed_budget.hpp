#pragma once

#include "tools/gate/gate.hpp"

#include <chrono>

namespace lockstep::gate {

/// Estimates the budget that this machine needs for all required runs, from its speed so far. The
/// estimate is generous. Above a minute, it is rounded to whole minutes. Returns zero if a gate
/// with mixed runs has finished no run at all.
std::chrono::seconds needed_budget(const GateReport& report);

}  // namespace lockstep::gate
