#pragma once

#include "scenarios/format/scenario.hpp"

#include <string_view>

/// Generates rolling-upgrade tests, called mixed variants because old and new servers run together.
/// For example, "lockstepd-chaos-mixed" is the scenario "lockstepd-chaos" with an upgrade added.
/// Every `lockstepd` scenario with random faults has such a variant. See also
/// scenarios/world/upgrade_plan.hpp.
namespace lockstep::harness {

inline constexpr std::string_view mixed_suffix = "-mixed";
/// An extra upgrade test, in which low limits make the lock table refuse many requests.
inline constexpr std::string_view full_table_variant = "lockstepd-limits-mixed";
/// Another one without faults, in which leaders often stop just after a rare entry.
inline constexpr std::string_view rare_entries_variant = "lockstepd-rare-entries-mixed";

/// True if the scenario runs `lockstepd` with random faults. Only such scenarios get an upgrade
/// test.
bool has_mixed_variant(const scenario::Scenario& scenario);
/// Maps the name of an upgrade test to its original scenario, such as "lockstepd-chaos-mixed" to
/// "lockstepd-chaos". Returns "" if `name` does not end in "-mixed".
std::string_view source_of_mixed(std::string_view name);
/// Turns `scenario` into the upgrade test called `name`. The seed then chooses the kind of upgrade
/// (complete, rollback or partial) and the servers' limits.
void make_mixed(scenario::Scenario& scenario, std::string_view name);

}  // namespace lockstep::harness
