#pragma once

#include "lease/logs/sink.hpp"

#include <optional>
#include <string_view>

namespace lockstep::data {

/// Returns the longest pause, timeout, sync or outage that a line of any format says has happened.
/// Settings such as "sessionTimeout=30000" or "pause target 200ms" are none. The result has no line
/// number.
std::optional<NamedStop> named_stop(std::string_view line);

/// True if a series of this measure is incomplete without the stop.
bool belongs_to(const NamedStop& stop, Measure measure);

}  // namespace lockstep::data
