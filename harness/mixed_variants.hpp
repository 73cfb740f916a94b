#pragma once

#include "scenarios/scenario.hpp"

#include <string_view>

/// A mixed variant of a scenario switches its servers between an old version and the current one
/// (scenarios/world/upgrade_plan.hpp). Every scenario with random faults for `lockstepd` has such a
/// variant. Variants are generated, so they have no scenario files.
namespace lockstep::harness {

inline constexpr std::string_view mixed_suffix = "-mixed";
/// The name of an extra variant, whose low limits make the lock table refuse many requests.
inline constexpr std::string_view full_table_variant = "lockstepd-limits-mixed";

/// True if the scenario draws random faults for `lockstepd`.
bool has_mixed_variant(const scenario::Scenario& scenario);
/// Returns the name of the scenario on which the mixed variant `name` is based, or "".
std::string_view source_of_mixed(std::string_view name);
/// Turns `scenario` into its mixed variant `name`. Each seed of the variant chooses a kind of
/// upgrade and low limits at random.
void make_mixed(scenario::Scenario& scenario, std::string_view name);

}  // namespace lockstep::harness
