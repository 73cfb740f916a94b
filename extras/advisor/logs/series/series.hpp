#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// Measurements from logs, which are the input of the lease explorer.
namespace lockstep::logs {

/// What a length in a log measures.
enum class Measure : std::uint8_t {
    Pause,           ///< nothing of the process ran
    RoundTrip,       ///< from a request to its answer
    DiskSync,        ///< one sync of a disk
    Outage,          ///< the lock service could not be reached
    LeadershipLost,  ///< a holder lost its lease; has no length
};

/// One measurement.
struct Point {
    Duration at;  ///< start, counted from the start of the observation; only if timed
    Duration length;
    std::uint32_t file = 0;  ///< position in Series::files
    std::uint32_t line = 0;  ///< line in that file, from 1
};

/// A bucket of a histogram: `count` lengths in (above, up_to].
struct Bucket {
    Duration above;
    Duration up_to;  ///< Duration::max(): no upper end
    std::uint64_t count = 0;
};

/// Lines that were not used, and the reason.
struct Skipped {
    std::string why;  ///< "concurrent phases, which do not stop the program"
    std::uint64_t lines = 0;
    std::uint32_t file = 0;
    std::uint32_t first_line = 0;
    /// The lines look like measurements, but cannot be read. They may contain the longest one.
    bool unreadable = false;
};

/// Converts times of a series to wall times. At the time `at`, the wall clock of the source showed
/// `wall`. From there to the next piece, it ran without a jump. The times of a series leave out
/// gaps between files and jumps of the clock, because nothing was observed in them.
struct Piece {
    Duration at;
    WallTime wall;
};

/// All lengths of one measure in some files. They are points, or buckets if the source counted into
/// a histogram.
struct Series {
    Measure measure = Measure::Pause;
    std::string format;  ///< "jdk-unified"
    std::vector<std::string> files;
    /// Ordered by `at` if the series is timed, otherwise in the order of the lines.
    std::vector<Point> points;
    std::vector<Bucket> buckets;  ///< in ascending order without gaps; empty if there are points
    /// How long the source was observed, including idle time. Zero: the source does not say.
    Duration observed;
    /// True if `at` is valid. Then a replay keeps bursts as they were. If false, the points are
    /// samples to draw from.
    bool timed = false;
    /// The source does not contain lengths shorter than this, although there may have been many.
    /// Zero: it contains all lengths.
    Duration none_below;
    std::vector<Skipped> skipped;
    /// Remarks for the user, one sentence each, such as "the clock was set back once, ..."
    std::vector<std::string> notes;
    std::vector<Piece> pieces;  ///< in ascending order; empty if the source has no wall times
};

/// Returns the wall time of a moment of the series, or std::nullopt if its source has no wall
/// times.
std::optional<WallTime> wall_time_at(const Series& series, Duration at);

}  // namespace lockstep::logs
