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
/// Returns the scenario of which `name` would be a variant, or "".
std::string_view source_of_mixed(std::string_view name);
/// Turns that scenario into the variant. Each seed draws the course of an upgrade, and low limits.
void make_mixed(scenario::Scenario& scenario, std::string_view name);

}  // namespace lockstep::harness
