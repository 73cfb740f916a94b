#pragma once

#include "scenarios/format/scenario.hpp"

#include <string>
#include <string_view>

namespace lockstep::scenario {

/// The table for settings that had their defaults when the file was written. They keep these values
/// if a later version has other defaults. The same key outside of this table has priority.
inline constexpr std::string_view defaults_table = "defaults";

/// Like to_toml(), but what matters comes first: the faults, then the settings that differ from
/// their defaults. All other settings follow in [defaults].
std::string to_repro_toml(const Scenario& scenario);

}  // namespace lockstep::scenario
