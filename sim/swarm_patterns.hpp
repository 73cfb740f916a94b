#pragma once

#include "sim/swarm.hpp"

#include <string>
#include <vector>

namespace lockstep::sim {

/// What patterns of faults need to know about the service.
struct Rhythm {
    Duration election;                        ///< the longest election timeout
    std::vector<std::string> election_steps;  ///< kinds of events around a change of leaders
    std::vector<std::string> rare_steps;  ///< other kinds of events after which a fault may strike
    /// Also draws quick restarts, the lasting loss of one kind of message, and late copies. These
    /// faults come last in the plan, and change none of the others.
    bool message_patterns = false;
};

/// Draws faults that independent draws hardly ever make: at the very start, right after an internal
/// step, in combinations that last, and messages that are late by several elections. Adds the
/// faults of draw_swarm, but often only few kinds of them, because many promises are judged only
/// while the situation stays the same.
SwarmPlan draw_patterns(const SwarmInput& input, const Rhythm& rhythm);

}  // namespace lockstep::sim
