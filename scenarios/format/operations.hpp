#pragma once

#include "scenarios/format/scenario.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The [[operation]] tables of a scenario, and the keys about groups.
namespace lockstep::scenario {

/// True for `raft` and `lockstepd`, which have shards, operations, rude clients and mixed settings.
/// If a user's service has taken the second name, only harness::check_service can tell them apart.
bool may_be_own_service(std::string_view service);

/// One line for people, such as `replace n2, which has lost its disk`.
std::string label(const Operation& operation);

/// The servers that the scenario has in addition to `cluster.servers`.
std::uint32_t spares_of(const Scenario& scenario);
/// How many voters each group has at first.
std::uint32_t group_size_of(const Scenario& scenario);

/// Returns the listed operations, with one for each server in place of the aim `servers`.
std::vector<Operation> single_operations(const Scenario& scenario);
/// Draws up to `swarm.operations` operations to follow the listed ones.
std::vector<Operation> draw_operations(const Scenario& scenario, std::uint64_t seed);

Checked check_groups(const Scenario& scenario);
Checked check_operations(const Scenario& scenario);

}  // namespace lockstep::scenario
