#pragma once

#include "core/base/time.hpp"

#include <string>
#include <string_view>

/// Writes the lines of `lockstep probe`, which the format "lockstep-probe" reads.
namespace lockstep::logs {

std::string probe_title();
/// A line that begins with "begin", "alive", "lost" or "end".
std::string probe_line(std::string_view word, WallTime at, std::string_view rest = {});
/// A line that begins with "stall" or "rtt". The length began at `at`.
std::string probe_length(std::string_view word, WallTime at, Duration length);

}  // namespace lockstep::logs
