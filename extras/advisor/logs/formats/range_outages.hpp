#pragma once

#include "extras/advisor/logs/series/sink.hpp"

#include <string>
#include <vector>

namespace lockstep::logs {

struct RangeSample {
    WallTime at;
    std::string value;
};

/// The samples of one label set in the answer to a range query.
struct RangeSeries {
    std::string name;  ///< empty after a function such as max_over_time()
    std::string job;
    std::vector<RangeSample> samples;  ///< in the order of their times
};

/// The times between two samples of a series.
struct RangeSteps {
    Duration usual;
    Duration longest;

    /// True if a sample is missing between two that are this far apart.
    bool is_gap(Duration apart) const { return apart / 2 >= usual; }
};
RangeSteps steps_of(const std::vector<RangeSeries>& all);

/// Adds the outages that a metric such as `up` shows. The series of one job are the servers of one
/// service, which is down while most of them are. API servers need no majority, so all must be
/// down.
void add_range_outages(const std::vector<RangeSeries>& all, Sink& sink);

}  // namespace lockstep::logs
