#pragma once

#include "extras/advisor/logs/series/sink.hpp"
#include "support/input/log_lines.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace lockstep::logs {

/// Returns the time that a program wrote at the front of its line. A time without a year is given
/// as an uptime. With `anywhere`, any text may stand before the time.
Stamp time_in_line(std::string_view text, bool anywhere);

/// The times of all lines of one process. A program reports a pause only now and then, so its other
/// lines must show how long it was observed.
struct LogTimes {
    Stamp earliest;
    Stamp latest;
    Stamp current;  ///< of the last line that had a time

    void see(const input::LogLine& line, bool anywhere);
};

/// A length that a program reported.
struct Report {
    Stamp time;
    Duration length;
    std::uint64_t line = 0;
    bool is_start = false;  ///< the length began at `time`; otherwise it ended then
};

/// Adds the reports to the sink, and extends its axis to all of `log`. Reports with wall times may
/// come in any order.
void add_reports(const std::vector<Report>& reports, const LogTimes& log, Measure measure,
                 Sink& sink);

}  // namespace lockstep::logs
