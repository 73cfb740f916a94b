#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/logs/series/histogram.hpp"
#include "extras/advisor/logs/series/series.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Reads logs of pauses, latencies, disk syncs and lost leases.
namespace lockstep::logs {

struct ReadOptions {
    std::string format;  ///< a name from formats(); empty: detect it by the lines
    std::string column;  ///< CSV: name or number (from 1) of a column; Prometheus: the metric
    /// The unit of numbers that have none: "ns", "us", "ms", "s", "m", "h". Empty: the file must
    /// say it.
    std::string unit;
    std::optional<Measure> as;  ///< what the lengths measure; empty: what is usual for the format
    /// Called from time to time with the number of bytes read so far, and the size of the file (0:
    /// unknown).
    std::function<void(std::uint64_t read, std::uint64_t size)> progress;
    std::string decimal = {};  ///< tables: "point" or "comma"; empty: the column must show it
    std::string dates = {};    ///< tables: "dmy" or "mdy"; empty: the column must show it
    /// What the lengths measure if neither `as` nor the format says it, as in a table.
    std::optional<Measure> expected = {};
    /// `unit` was given for several inputs, so a unit in the name of a column or metric comes
    /// first.
    bool unit_is_shared = false;
    /// A regular expression that finds the length, and perhaps the time, in the lines of any log.
    std::string pattern = {};
    /// Tables: conditions that a row must all meet, as "COLUMN=VALUE" or "COLUMN!=VALUE". "all"
    /// accepts rows of several kinds.
    std::vector<std::string> where = {};
    /// "yes": the values are running totals. "no": they are lengths, even if they only grow.
    std::string cumulative = {};
    /// `pattern`, `where` and `cumulative` were given for several inputs, and may be meant for
    /// another one.
    bool may_not_apply = false;
};

/// Reads all files. "-" is standard input, and files may be compressed with gzip. Returns one
/// series for each measure and format, in the order in which they first appear. The files of one
/// series are ordered by their times, not by their names. Files whose times overlap count as
/// different processes, one after the other. So `observed` is the sum over all files. Fails with
/// file and line if the data cannot be trusted: see docs/data-formats.md.
Result<std::vector<Series>> read_series(const std::vector<std::string>& files,
                                        const ReadOptions& options);

/// A series without its points, and the distribution of its lengths.
struct Summary {
    Series series;
    Histogram histogram;
};
/// Like read_series, but in constant memory for files of any length.
Result<std::vector<Summary>> summarise(const std::vector<std::string>& files,
                                       const ReadOptions& options);

struct FormatNote {
    std::string_view name;   ///< "jdk-unified"
    std::string_view about;  ///< a short description
    Measure measure;         ///< unless ReadOptions::as says otherwise
};
/// Returns all formats that can be read.
std::vector<FormatNote> formats();

/// "pause", "rtt", "disk", "outage", "lost".
std::string_view to_string(Measure measure);
std::optional<Measure> measure_named(std::string_view name);
/// Returns a unit of time in nanoseconds, or std::nullopt if the name is not a unit of time.
std::optional<std::int64_t> unit_named(std::string_view name);

}  // namespace lockstep::logs
