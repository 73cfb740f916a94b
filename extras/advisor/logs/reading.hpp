#pragma once

#include "extras/advisor/logs/combine.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "support/input/log_lines.hpp"

#include <memory>

namespace lockstep::logs {

/// Returns the format that a line must belong to, or null if several formats are possible.
const FormatEntry* recognised_format(std::string_view line);

/// True for the formats whose lines stand between other output of a program. One file may have
/// several of them.
bool is_program_log(const FormatEntry& entry);

/// True for the formats that have only a few lines among the messages of a program.
bool is_warning_log(const FormatEntry& entry);

/// The reader of one format, and what it has found.
class Reading {
public:
    Reading(const FormatEntry& entry, const ReadOptions& options, bool keep_points,
            const LogTimes* times = nullptr);

    Format::Line offer(const input::LogLine& line);
    /// Like `offer`, but counts a line of no format, and refuses a line of another format.
    void take(const input::LogLine& line);
    /// Call once, after the last line. The result's sink is empty if nothing was found.
    FileFound finish();

    const FormatEntry& entry() const { return *entry_; }
    const std::optional<Error>& refused() const { return sink_.refused(); }

private:
    const FormatEntry* entry_;
    std::unique_ptr<Format> format_;
    Sink sink_;
};

inline constexpr std::string_view foreign_lines = "lines that are not of this format";
inline constexpr std::string_view lines_after_zeros =
    "lines that begin with zeros, because the file was cut while a program wrote to it";

}  // namespace lockstep::logs
