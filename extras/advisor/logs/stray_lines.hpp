#pragma once

#include "extras/advisor/logs/formats/line_pattern.hpp"
#include "support/input/log_lines.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace lockstep::logs {

/// Notices the lines of a file that are not UTF-8. Logs often have a few, in messages that Lockstep
/// does not need.
class StrayLines {
public:
    /// `pattern` is that of --pattern, or empty.
    explicit StrayLines(const std::string& pattern);

    void take(const input::LogLine& line);
    /// The number of the first such line, or zero.
    std::uint64_t first() const { return first_; }
    /// The first such line that the pattern may have missed only because of its encoding, or zero.
    std::uint64_t first_missed() const { return first_missed_; }

private:
    std::optional<LinePattern> exact_;  ///< both are empty if the pattern is ASCII
    std::optional<LinePattern> blurred_;
    std::uint64_t first_ = 0;
    std::uint64_t first_missed_ = 0;
};

}  // namespace lockstep::logs
