#pragma once

#include "extras/real/engine/engine.hpp"
#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/engine/setup.hpp"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace lockstep::real {

/// What a client is told about its lock (docs/other-locks/live.md).
struct Environment {
    std::vector<std::string> variables;               ///< NAME=VALUE, or NAME to remove it
    std::map<std::string, std::string> placeholders;  ///< of a wrapper, without {job}
};

/// `servers` has the addresses at which this client reaches each server. All clients of a trial
/// share `folder`. Also writes the files that the variables name.
Environment environment_of(const Setup& setup, const Role& role, const std::vector<Node>& servers,
                           const std::filesystem::path& folder);

}  // namespace lockstep::real
