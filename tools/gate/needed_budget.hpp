#pragma once

#include "tools/gate/gate.hpp"

#include <chrono>

namespace lockstep::harness {

/// Estimates a budget in which this machine makes all required runs, from the speed of those that
/// it has made. Errs on the long side, and gives whole minutes from a minute on.
std::chrono::seconds needed_budget(const GateReport& report);

}  // namespace lockstep::harness
