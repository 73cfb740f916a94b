#pragma once

#include "tools/lease/logs/series/histogram.hpp"
#include "tools/lease/logs/series/time_axis.hpp"

#include <chrono>
#include <cstdint>

/// Names of release d62095c. Only the forwarding headers of cmake/headers.txt include this file.
namespace lockstep::data {

using Tally = Histogram;
using Timeline = TimeAxis;

inline Tally tally_of(const Series& series) {
    return histogram_of(series);
}

inline std::int64_t days_from_civil(std::int64_t year, unsigned month, unsigned day) {
    const std::chrono::year_month_day date(std::chrono::year(static_cast<int>(year)),
                                           std::chrono::month{month}, std::chrono::day{day});
    return std::chrono::sys_days(date).time_since_epoch().count();
}

}  // namespace lockstep::data
