#pragma once

#include "properties/facts/run_state.hpp"
#include "scenarios/world/recorder.hpp"

namespace lockstep::harness {

using properties::RunState;

/// Counts something in a run. Takes waits, holds, leaders and pauses from the RunState.
class Meter : public world::Observer, public RunState::Listener {};

}  // namespace lockstep::harness
