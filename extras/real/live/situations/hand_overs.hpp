#pragma once

#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/trace.hpp"
#include "extras/real/engine/verdict.hpp"

#include <cstddef>
#include <string>

/// Times each grant of a trace for which a client has waited: after a release, a release that has
/// failed, a loss, or the death or silence of the holder. Only the patience limits a hand-over
/// during any other fault, or soon after a fault of a server.
namespace lockstep::real::live {

struct TimedVerdict {
    Verdict verdict;
    Time at = 0;
};

/// Finds a free lock that a waiter got too late, in a situation. Needs the survey.
Verdict judge_hand_overs(Trace trace, const Setup& setup);
/// The same for a seed. `newcomer` is the client that starts when all others are done.
TimedVerdict judge_drawn_hand_overs(const Trace& trace, const Setup& setup, std::size_t newcomer);

/// Says for how long the lock stayed taken after a release whose connection broke. Empty if the
/// lock moved as fast as usual.
std::string taken_after_lost_release(Trace trace, const Setup& setup);

}  // namespace lockstep::real::live
