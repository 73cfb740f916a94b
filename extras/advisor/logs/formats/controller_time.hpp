#pragma once

#include "core/base/time.hpp"

#include <optional>
#include <span>
#include <string_view>

/// The times in the log of a Kubernetes controller. Its libraries log in different formats, and
/// klog writes neither a year nor a zone.
namespace lockstep::logs {

struct ControllerTime {
    WallTime wall;
    bool has_year = true;  ///< false: `wall` is in the leap year 1972, until add_years()
    Duration zone = {};    ///< how far the written time was ahead of UTC
};

/// Finds the time of a line of klog, zap, logrus, slog or Go's log package.
std::optional<ControllerTime> controller_time(std::string_view line);

/// Gives each time without a year the year and zone of its neighbours. `times` is in the order of
/// the lines.
void add_years(std::span<ControllerTime* const> times);

}  // namespace lockstep::logs
