#pragma once

#include "core/base/time.hpp"

#include <optional>
#include <string_view>

namespace lockstep::text {

/// Reads a length of time as users type it, and as Lockstep prints it: "250ms", "1.5 s", "10min",
/// "-2s", "2 h 05 min", "90 days", "0". Rounds to nanoseconds. A year has 365 days.
///
/// Returns std::nullopt for any other text, and for more than about 290 years. The caller checks
/// its own limits.
std::optional<Duration> read_length(std::string_view text);

}  // namespace lockstep::text
