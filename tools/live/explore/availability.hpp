#pragma once

#include "tools/live/situations/setup.hpp"
#include "tools/live/situations/trace.hpp"
#include "tools/live/situations/verdict.hpp"

/// Judges from a whole trace what the situations judge by their scripts.
namespace lockstep::adapter {

struct TimedVerdict {
    Verdict verdict;
    Time at = 0;
};

/// Finds a released lock that a waiting client got too late.
/// `newcomer` is the number of the client that starts when all others are done.
TimedVerdict judge_hand_overs(const Trace& trace, const Setup& setup, std::size_t newcomer);
/// Finds a holder that has lost its lock to one fault that left it time to renew.
TimedVerdict judge_survival(const Trace& trace, const Setup& setup);
/// Finds a client that has lost two grants in a row, long after its last fault.
TimedVerdict judge_recovery(const Trace& trace, const Setup& setup);

}  // namespace lockstep::adapter
