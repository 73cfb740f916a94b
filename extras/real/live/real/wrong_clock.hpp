#pragma once

#include "core/base/time.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

/// Shifts the wall clock of a client with libfaketime. Its monotonic clock stays right.
namespace lockstep::real::live {

/// Returns the path of the library, or nothing if it is not installed.
std::optional<std::string> find_libfaketime();

/// Returns the client's further environment. Writes a file into the client's folder.
std::vector<std::string> wrong_clock_variables(Duration ahead, const std::filesystem::path& folder);

/// Says why one of these running processes reads the right time. Empty if none does.
std::string why_not_shifted(const std::vector<pid_t>& processes);

}  // namespace lockstep::real::live
