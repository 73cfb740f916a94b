#pragma once

#include "scenarios/scenario.hpp"

#include <string_view>

/// Each swarm of `lockstepd` has a variant whose servers change between two versions
/// (scenarios/world/upgrade_plan.hpp). The variant has no file of its own.
namespace lockstep::harness {

inline constexpr std::string_view mixed_suffix = "-mixed";
/// One more variant, in which the lock table refuses requests all the time.
inline constexpr std::string_view full_table_variant = "lockstepd-limits-mixed";

/// True if the scenario draws random faults for `lockstepd`.
bool has_mixed_variant(const scenario::Scenario& scenario);
/// Returns the name of the scenario on which the mixed variant `name` is based, or "".
std::string_view source_of_mixed(std::string_view name);
/// Turns `scenario` into its mixed variant `name`. Each seed of the variant chooses a kind of
/// upgrade and low limits at random.
void make_mixed(scenario::Scenario& scenario, std::string_view name);

}  // namespace lockstep::harness
