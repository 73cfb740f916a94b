#pragma once

#include "extras/advisor/logs/series/read.hpp"
#include "extras/advisor/logs/series/sink.hpp"

#include <array>
#include <memory>
#include <span>
#include <string_view>

namespace lockstep::logs {

struct LogTimes;

/// Reads the lines of one file format.
class Format {
public:
    virtual ~Format() = default;

    enum class Line : std::uint8_t {
        Ours,     ///< of this format, even if the line has no data
        Foreign,  ///< not of this format
        Unknown,  ///< has the shape of this format, but may be a message of the program
    };
    /// `text` is valid only during the call.
    virtual Line line(std::string_view text, Sink& sink) = 0;
    /// Called after the last line.
    virtual void finish(Sink& sink) { static_cast<void>(sink); }

    /// Sets the time that a container runtime or a system log wrote before the next line. A time
    /// without a year is given as an uptime.
    void set_received(const Stamp& time) { received_ = time; }
    /// Sets the pod, container or process that wrote the next line.
    void set_source(std::string_view source) { source_ = source; }
    /// `times` must outlive this object.
    void set_log_times(const LogTimes* times) { log_times_ = times; }

protected:
    /// Valid only during a call of `line`.
    std::string_view source() const { return source_; }
    /// The times of all lines of the process so far, whatever their format.
    const LogTimes& log_times() const;
    const Stamp& received() const { return received_; }
    /// Stamps the line with its own times. The received time stands in for those that it lacks.
    void stamp_line(Stamp own, Sink& sink) const {
        // Some JVMs count their uptime from 1970.
        if (own.up && *own.up > TimeAxis::longest && own.up->ns <= Sink::last_wall_time.ns)
            own = {own.wall.value_or(WallTime{own.up->ns}), std::nullopt};
        if (!own.wall && !own.up) own = received_;
        if (!own.wall) own.wall = received_.wall;
        if (own.wall || own.up) sink.stamp(own);
    }

private:
    Stamp received_;
    std::string_view source_;
    const LogTimes* log_times_ = nullptr;
};

struct FormatEntry {
    FormatNote note;
    /// True if a line can only be of this format. Null: the format is tried only if no line at the
    /// beginning of the file belongs to another format.
    bool (*recognises)(std::string_view line);
    /// If `recognises` is null: true if a file that begins like this can be of this format.
    bool (*may_be)(std::string_view beginning);
    std::unique_ptr<Format> (*make)(const ReadOptions& options, Measure measure);
    /// If nothing was found in a file of this format, the error message ends with this explanation.
    std::string_view if_empty;
};

/// The text before the length of a stop in the logs of every JDK.
inline constexpr std::string_view jdk_stopped = "application threads were stopped: ";

/// Follows the name of a collector whose log has no pauses. Another file of the set may have them.
inline constexpr std::string_view jdk_lacks_pauses =
    " stops the program too, but this log does not contain its pauses; run Java with "
    "-Xlog:safepoint";

/// Why a line is unreadable, unless the next file of a rotated set goes on with the pause.
inline constexpr std::string_view pause_at_end_of_file =
    "full collections that have no end in their file";

inline constexpr std::string_view repeated_pauses = "further reports of a pause that is counted";

inline constexpr std::string_view journal_left_out =
    "long messages that journalctl left out (add --all to journalctl)";

inline constexpr const char* answer_too_large =
    "the answer is larger than 64 MiB; query a shorter range for each file";

/// Returns the process and worker that wrote a line of Node's --trace-gc, or an empty text.
std::string_view node_isolate(std::string_view line);

/// Returns the format of the warnings that the writer of this line would log, or null. A log of
/// such a server without a warning shows that nothing happened.
const FormatEntry* warning_format_of_server(std::string_view line);

/// If a file that begins like this is a table beyond one of the limits, returns the error.
Result<void> check_table_limits(std::string_view beginning);

/// All formats, in the order in which they are tried.
std::span<const FormatEntry* const> all_formats();

extern const FormatEntry jdk_unified_format;
extern const FormatEntry jdk8_format;
extern const FormatEntry openj9_format;
extern const FormatEntry node_format;
extern const FormatEntry go_gctrace_format;
extern const FormatEntry ping_format;
extern const FormatEntry hdr_log_format;
extern const FormatEntry hdr_percentiles_format;
extern const FormatEntry prometheus_format;
extern const FormatEntry prometheus_range_format;
extern const FormatEntry fio_format;
extern const FormatEntry etcd_format;
extern const FormatEntry zookeeper_format;
extern const FormatEntry pause_monitor_format;
extern const FormatEntry cassandra_format;
extern const FormatEntry elasticsearch_format;
extern const FormatEntry pattern_format;
extern const FormatEntry throttle_format;
extern const FormatEntry election_format;
extern const FormatEntry probe_format;
extern const FormatEntry csv_format;
extern const FormatEntry numbers_format;

}  // namespace lockstep::logs
