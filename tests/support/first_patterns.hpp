#pragma once

#include "harness/services.hpp"
#include "scenarios/resolve.hpp"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace lockstep::test {

/// Returns the scenario for this seed, with the last random faults removed from its plan. This lets
/// a test keep using a seed that was chosen before those kinds of faults existed.
///
/// `lines` holds prefixes of lines in Resolved::drawn, such as "swarm late writes: ". The number
/// after each prefix says how many faults to remove.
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

/// Removes the faults of sim::Rhythm::message_patterns. Also removes the late writes, because they
/// come later in the plan, and faults are removed from its end.
inline scenario::Scenario without_message_patterns(const scenario::Scenario& scenario,
                                                   std::uint64_t seed) {
    return without_last_faults(
        scenario, seed,
        {"swarm quick restarts: ", "swarm one kind of message is lost for long: ",
         "swarm late copies: ", "swarm late writes: "});
}

}  // namespace lockstep::test
