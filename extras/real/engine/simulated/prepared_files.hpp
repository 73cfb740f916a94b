#pragma once

#include "extras/real/engine/setup.hpp"

#include <filesystem>

/// The first files of a database, as from PostgreSQL's initdb, cost up to ten times as much as the
/// rest of a run. So they are made once, in a world with a fixed seed, and each run gets a copy.
namespace lockstep::real {

/// Returns the files of reusable_files() in `store`, which several processes may share. Makes
/// them if they are missing, so this process must have no world yet. Returns an empty path if that
/// fails; the server's own start then says why.
std::filesystem::path prepared_files(const Setup& setup, const std::filesystem::path& store);

/// Copies a folder with its rights and owners.
void copy_prepared(const std::filesystem::path& from, const std::filesystem::path& to);

}  // namespace lockstep::real
