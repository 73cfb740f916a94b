#pragma once

#include "core/base/result.hpp"
#include "scenarios/format/scenario.hpp"
#include "scenarios/format/scenario_toml.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Each scenario of the catalogue that tests `raft` has a variant that tests `lockstepd`. The
/// variant has no file of its own.
namespace lockstep::scenario {

/// `chaos-on-lockstepd` is `chaos` with `--set service=lockstepd`.
inline constexpr std::string_view variant_suffix = "-on-lockstepd";
inline constexpr std::string_view variant_service = "lockstepd";

/// The table [lockstepd] of a scenario's file. Most files need none.
struct Variant {
    std::vector<std::string> sets;  ///< KEY=VALUE; they apply before those of the command line
    std::string cannot;             ///< why the scenario does not apply; empty if it does
    int line = 0;                   ///< of the table's last key
};

Variant variant_of(const std::vector<Setting>& keys);
/// Returns an empty variant if the text is not TOML.
Variant variant_of(std::string_view text);

/// Gives the scenario the service `node`, which is this program's name for `lockstepd`. An error
/// names `file`.
Result<void> move_to_node(Scenario& scenario, const Variant& variant, const std::string& node,
                          const std::string& file);

}  // namespace lockstep::scenario
