#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

/// What the gate must know about the git checkout in which it runs.
namespace lockstep::gate {

/// Returns the top folder of the checkout that contains `folder`, or std::nullopt.
std::optional<std::filesystem::path> checkout_of(const std::filesystem::path& folder);

/// Returns the path `name` in the working directory, and in each folder above it up to the top of
/// its checkout, in that order. The paths are relative, and need not exist.
std::vector<std::filesystem::path> paths_up_to_top(const std::filesystem::path& name);

/// Returns the commit that is checked out there, in hexadecimal digits. Returns "" outside of a
/// checkout, and before its first commit.
std::string commit_of(const std::filesystem::path& folder);

}  // namespace lockstep::gate
