#pragma once

#include "extras/advisor/logs/formats/line_pattern.hpp"
#include "extras/advisor/logs/formats/log_times.hpp"
#include "extras/advisor/logs/reading.hpp"

#include <map>
#include <string>
#include <unordered_set>
#include <vector>

namespace lockstep::logs {

/// Reads a log in which a format may begin at any line, and in which the lines of several processes
/// may alternate. Each process has its own clock and its own open records, so it gets its own
/// readers.
class MixedLog {
public:
    /// `only`: the format that the user chose, or null. `pattern`: the compiled pattern of the
    /// options, or null. It and `options` must outlive this object.
    MixedLog(const FormatEntry* only, const ReadOptions& options, LinePattern* pattern,
             bool keep_points);

    void take(const input::LogLine& line);
    const std::optional<Error>& refused() const { return refused_; }
    /// Returns a part for each process and format, and a last part that counts the other lines.
    /// Returns no part if no format was recognised.
    std::vector<FileFound> finish();
    /// True if a line so far was of a known format.
    bool recognised_any() const { return has_election_ || !readings_.empty(); }
    /// The first line that cannot be read although its format is unknown, or null.
    const Skipped* damage() const;

private:
    struct KeptLine {
        input::LogLine line;  ///< its views are no longer valid
        std::string text;
    };

    const FormatEntry* format_of(std::string_view text);
    bool take_warning(const std::string& process, const input::LogLine& line);
    Format::Line offer(const std::string& process, const input::LogLine& line);
    void pass_over(const std::string& process, const input::LogLine& line);
    LogTimes& times_of(const std::string& process);
    void begin(const FormatEntry& entry, const std::string& process, const input::LogLine& line);
    void look_for_server(const std::string& process, const input::LogLine& line);
    void keep(const std::string& process, const input::LogLine& line);

    const FormatEntry* only_;
    const ReadOptions& options_;
    LinePattern* pattern_;
    bool has_match_ = false;  ///< of the pattern
    bool keep_points_;
    std::map<std::string, LogTimes> times_;  ///< by process; the readers point into it
    std::map<std::string, std::vector<Reading>> readings_;  ///< by process
    /// The first and the latest lines of each process without a reader. They may turn out to be a
    /// header, or to say when the log began.
    std::map<std::string, std::vector<KeptLine>> kept_;
    /// Replicas compete for one lease, so all processes share this reader. It gets every line of no
    /// other format, because their times show how long the controller was observed.
    Reading election_;
    bool has_election_;
    Sink others_{false};
    std::uint64_t foreign_ = 0;
    std::uint64_t first_foreign_ = 0;
    /// The first line that shows a server which warns, and the format of its warnings. They matter
    /// only if the log has no line of any format.
    const FormatEntry* server_ = nullptr;
    KeptLine server_line_;
    std::string server_process_;
    std::optional<Error> refused_;
    std::unordered_set<std::string> foreign_shapes_;  ///< lines of no format, with 0 for each digit
    std::string shape_;                               ///< a member, to reuse its memory
};

}  // namespace lockstep::logs
