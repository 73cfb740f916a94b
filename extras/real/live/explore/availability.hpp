#pragma once

#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/trace.hpp"
#include "extras/real/live/situations/hand_overs.hpp"

/// Judges from a whole trace what the situations judge by their scripts.
namespace lockstep::real::live {

/// Finds a holder that has lost its lock to one fault that left it time to renew.
TimedVerdict judge_survival(const Trace& trace, const Setup& setup);
/// Finds a client that has lost two grants in a row, long after its last fault.
TimedVerdict judge_recovery(const Trace& trace, const Setup& setup);

}  // namespace lockstep::real::live
