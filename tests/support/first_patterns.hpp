#pragma once

#include "harness/services.hpp"
#include "scenarios/resolve.hpp"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace lockstep::test {

/// Returns the scenario of this seed without its last random faults. The given lines of
/// Resolved::drawn say how many to remove. Tests keep some seeds for a rare situation, and faults
/// that were added to the swarm later would prevent that situation.
inline scenario::Scenario without_last_faults(const scenario::Scenario& scenario,
                                              std::uint64_t seed,
                                              std::initializer_list<std::string_view> lines) {
    scenario::Resolved drawn = harness::resolve(scenario, seed);
    for (const std::string_view start : lines)
        for (const std::string& line : drawn.drawn)
            if (line.starts_with(start))
                drawn.plan.resize(drawn.plan.size() - std::stoul(line.substr(start.size())));
    return scenario::pinned(scenario, drawn);
}

inline scenario::Scenario without_late_writes(const scenario::Scenario& scenario,
                                              std::uint64_t seed) {
    return without_last_faults(scenario, seed, {"swarm late writes: "});
}

/// Also leaves out the late writes, which follow sim::Rhythm::message_patterns in a plan.
inline scenario::Scenario without_message_patterns(const scenario::Scenario& scenario,
                                                   std::uint64_t seed) {
    return without_last_faults(
        scenario, seed,
        {"swarm quick restarts: ", "swarm one kind of message is lost for long: ",
         "swarm late copies: ", "swarm late writes: "});
}

}  // namespace lockstep::test
