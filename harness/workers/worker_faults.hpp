#pragma once

#include "scenarios/format/resolve.hpp"

namespace lockstep::harness {

/// No time passes between two calls of a worker, so a fault at a random time never strikes there.
/// Adds faults that wait for calls.
void draw_faults_between_calls(scenario::Resolved& run, const scenario::Swarm& swarm);

/// A swarm has so many faults each second that no long job would ever finish. Keeps about as many
/// as a run of a minute has. The plan must have no listed faults.
void thin_out_faults(scenario::Resolved& run);

}  // namespace lockstep::harness
