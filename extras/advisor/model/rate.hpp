#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/model/sweep.hpp"

#include <optional>
#include <string_view>

namespace lockstep::advisor {

/// Parses how often an event happens, and how long it takes: "2/month x 5s..90s", "1/weekx30s",
/// "2/day". The rate is per hour, day, week, month (30 days) or year (365 days). If the text has no
/// length, each event takes `otherwise`. A length without a rate ("5ms..20ms") is for sources that
/// need only lengths.
Result<Source> parse_rate(std::string_view option, std::string_view text, Duration otherwise);

/// Returns the rate and the lengths that the user assumed for an input of a report, or std::nullopt
/// if the input comes from files.
std::optional<Source> assumed_source(const Input& input);

/// The lengths of events whose rate the user gives without a length.
inline constexpr Duration usual_outage = seconds(10);
inline constexpr Duration usual_failover = seconds(3);

/// True if the text is meant for parse_rate and is not a file name. Such a text begins with a
/// number, and then has "/" and a period ("2/month") or a unit of time ("5ms").
bool looks_like_rate(std::string_view text);

}  // namespace lockstep::advisor
