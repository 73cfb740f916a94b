#pragma once

#include "scenarios/format/scenario.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The table [draw] of a scenario. It lists several values for a key, and each seed takes one of
/// them. So runs differ in their configuration, not only in their faults.
namespace lockstep::scenario {

/// Returns the scenario with one value for each key in `draws`, and with `draws` empty. The values
/// are drawn independently of each other. If `check` refuses a combination (for example more zones
/// than servers), another one is drawn. Adds a line for each value to `notes`.
///
/// Call `refuse_choices` first. If no combination is valid, this function fails an assertion.
Scenario choose(const Scenario& scenario, std::uint64_t seed, std::vector<std::string>& notes);

/// Returns what is wrong with the table, or std::nullopt if seeds can use it.
Checked refuse_choices(const Scenario& scenario);

/// Removes the key from the table, because its value was set directly.
void forget_choices(Scenario& scenario, std::string_view key);

}  // namespace lockstep::scenario
