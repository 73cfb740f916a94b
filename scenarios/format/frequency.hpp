#pragma once

#include "scenarios/format/scenario.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

/// How often something happens in production, such as "4/day".
namespace lockstep::scenario {

/// The aim of a fault whose frequency is that of each worker, and not of the whole fleet.
inline constexpr std::string_view each_client = "each-client";

/// Returns the length of an hour, day, week, month (30 days) or year, and zero for any other word.
std::int64_t seconds_of_period(std::string_view period);

struct Frequency {
    std::int64_t billionths = 0;  ///< of an event
    std::int64_t in_seconds = 1;
};
std::optional<Frequency> frequency_of(std::string_view text);

bool has_frequencies(const Scenario& scenario);
/// Returns the scenario in which each fault with a frequency happens once, at a time that the seed
/// draws. It must have no [draw].
Scenario with_one_incident_each(Scenario scenario, std::uint64_t seed,
                                std::vector<std::string>& notes);

}  // namespace lockstep::scenario
