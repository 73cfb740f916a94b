#pragma once

#include <string>
#include <vector>

/// Lists the valid keys of a scenario file. The lists come from the parser's own tables.
namespace lockstep::scenario {

/// Returns the keys of plain settings, such as `lease.ttl` and `swarm.kinds`. Leaves out [repro]
/// and repeated tables such as [[fault]].
std::vector<std::string> setting_keys();
/// True if the key is a plain setting, or belongs to a table that scenarios have. The rest of the
/// key may be misspelled.
bool is_in_known_table(const std::string& key);

}  // namespace lockstep::scenario
