#pragma once

#include "extras/advisor/logs/combine.hpp"

#include <string_view>
#include <vector>

namespace lockstep::logs {

/// The part of a series that comes from one file, one process and one format.
struct Part {
    FileFound* file;
    Found* found;
    Duration offset = {};  ///< from the axis of the file to that of its track
};

/// Parts that describe the same process, on one axis.
using Track = std::vector<Part>;

/// True for the logs of the JVM's own collectors.
bool is_collector_log(std::string_view format);
/// True for the formats that may report a pause which another format has reported, too.
bool may_repeat_pauses(std::string_view format);

/// Sorts the parts of a series of pauses into tracks. Of the reports of one pause, only the longest
/// stays in its part. The others are counted as skipped lines.
std::vector<Track> merge_reports(const std::vector<Part>& parts);

}  // namespace lockstep::logs
