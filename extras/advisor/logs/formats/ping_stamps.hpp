#pragma once

#include "extras/advisor/logs/series/sink.hpp"

#include <array>
#include <optional>
#include <string_view>

namespace lockstep::logs {

/// Reads the local times that a script writes before the lines of ping, which on Windows has no
/// times of its own: "3/14/2026 2:05:00 PM - Reply from ...".
///
/// If the date is missing or ambiguous, only the steps from line to line count, as an uptime.
class PingStamps {
public:
    /// `dates` is the value of --dates, and may be empty.
    explicit PingStamps(std::string_view dates) : possible_{dates != "mdy", dates != "dmy"} {}

    /// Removes the time from the line, and stamps the sink. Returns false if there is no time.
    bool take(std::string_view& line, Sink& sink);

private:
    /// One time, read with the day first and with the month first.
    using Readings = std::array<std::optional<WallTime>, 2>;

    bool stamp_date(std::string_view prefix, Sink& sink);
    bool stamp_time_of_day(std::string_view prefix, Sink& sink);
    void advance(Duration step, std::string_view why_no_date, Sink& sink);

    std::array<bool, 2> possible_;  ///< in the order of Readings
    Readings last_;
    std::optional<WallTime> last_time_of_day_;
    std::optional<Duration> up_;  ///< set once the steps count
};

}  // namespace lockstep::logs
