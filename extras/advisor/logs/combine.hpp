#pragma once

#include "extras/advisor/logs/series/read.hpp"
#include "extras/advisor/logs/series/sink.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace lockstep::logs {

/// What was found in one file about one process. An empty sink still has skipped lines and notes.
struct FileFound {
    std::string name;
    std::string_view format;
    Sink sink;
    std::string process = {};  ///< the container or worker, if the lines name one
};

/// Joins the files into series. If `keep_points` is false, the series have no points, and the
/// histograms describe their distribution. Moves the data out of `files`.
std::vector<Summary> combine(std::vector<FileFound>& files, bool keep_points);

}  // namespace lockstep::logs
