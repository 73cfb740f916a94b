#pragma once

#include <filesystem>
#include <string>
#include <vector>

/// The environment of guests. Its size moves their stacks, so it is an input of the run, even if no
/// guest reads it. All entries are NAME=VALUE.
namespace lockstep::real {

/// Returns `base`, with the entries of `changes` added or put in place of those of the same name.
std::vector<std::string> overlaid(std::vector<std::string> base,
                                  const std::vector<std::string>& changes);

/// For the commands of a user on the node that has this folder. It lacks the variables of this
/// process that differ between two shells, unless `commands` name them as $NAME or ${NAME}.
std::vector<std::string> users_environment(const std::filesystem::path& folder,
                                           const std::string& commands = "");
/// For an installed server of a known kind.
std::vector<std::string> servers_environment(const std::string& program,
                                             const std::filesystem::path& folder);

}  // namespace lockstep::real
