#pragma once

#include "harness/engine/engine.hpp"

#include <memory>

namespace lockstep::harness {

/// The usual engine: a Simulation, with the meters that measure it.
std::unique_ptr<Engine> make_simulator(const scenario::Scenario& scenario,
                                       scenario::Resolved settings, const RunOptions& options);

}  // namespace lockstep::harness
