#pragma once

#include "scenarios/format/scenario_toml.hpp"

#include <string>
#include <string_view>
#include <vector>

/// Converts the keys of scenarios and repros that earlier releases read or wrote. A migration keeps
/// what a file says. It does not keep the digest: each file runs on today's models.
namespace lockstep::scenario {

/// Gives the keys of a file today's names and values. Returns a warning for each value that the
/// file's author should replace.
std::vector<std::string> migrate_keys(std::vector<Setting>& keys);

/// True for a key that is accepted and ignored, in files and in --set.
bool is_retired_key(std::string_view key);

}  // namespace lockstep::scenario
