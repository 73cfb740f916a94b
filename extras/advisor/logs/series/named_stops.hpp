#pragma once

#include "extras/advisor/logs/series/sink.hpp"

#include <optional>
#include <string_view>

namespace lockstep::logs {

/// Returns the longest pause, timeout, sync or outage that a line of any format says has happened.
/// Settings such as "sessionTimeout=30000" or "pause target 200ms" are none. The result has no line
/// number.
std::optional<NamedStop> named_stop(std::string_view line);

/// True if the stop is of this measure, so that a series is incomplete without it.
bool belongs_to(const NamedStop& stop, Measure measure);
/// True if the stop may be a consequence of an event of this measure.
bool hints_at(const NamedStop& stop, Measure measure);

}  // namespace lockstep::logs
