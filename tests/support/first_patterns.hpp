#pragma once

#include "harness/services.hpp"
#include "scenarios/resolve.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace lockstep::test {

/// Returns what the seed draws, without the faults of sim::Rhythm::message_patterns. A seed that a
/// test keeps for a rare situation reaches that situation only without them.
inline scenario::Scenario without_message_patterns(const scenario::Scenario& scenario,
                                                   std::uint64_t seed) {
    scenario::Resolved drawn = harness::resolve(scenario, seed);
    for (const std::string_view pattern :
         {"swarm quick restarts: ", "swarm one kind of message is lost for long: ",
          "swarm late copies: "})
        for (const std::string& line : drawn.drawn)
            if (line.starts_with(pattern))
                drawn.plan.resize(drawn.plan.size() - std::stoul(line.substr(pattern.size())));
    return scenario::pinned(scenario, drawn);
}

}  // namespace lockstep::test
