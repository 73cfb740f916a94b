#pragma once

#include "tools/live/situations/setup.hpp"

#include <filesystem>

/// PostgreSQL's initdb costs ten times as much as the rest of a run. So it runs once, in a world of
/// its own with a fixed seed, and each run gets a copy of its files.
namespace lockstep::adapter {

/// Returns the files of live::reusable_files() in `store`, which several processes may share. Makes
/// them if they are missing, so this process must have no world yet. Returns an empty path if that
/// fails; the server's own start then says why.
std::filesystem::path prepared_files(const Setup& setup, const std::filesystem::path& store);

/// Copies a folder with its rights and owners.
void copy_prepared(const std::filesystem::path& from, const std::filesystem::path& to);

}  // namespace lockstep::adapter
