#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"

#include <string>
#include <string_view>

namespace lockstep::serve {

/// Reads CLOCK_BOOTTIME. Unlike CLOCK_MONOTONIC, it goes on while the machine is suspended.
LocalTime boot_time();

/// Parses "250ms", "1.5s", "10m", "2h" or "0", up to a year. An error names `option`.
Result<Duration> parse_duration(std::string_view option, std::string_view text);
/// Writes whole milliseconds as an option takes them, in the largest unit that is exact: "90m".
std::string option_text(Duration duration);

}  // namespace lockstep::serve
