#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/logs/series/histogram.hpp"
#include "extras/advisor/logs/series/series.hpp"
#include "extras/advisor/logs/series/time_axis.hpp"
#include "support/input/words.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::logs {

/// What one file contains about one measure.
struct Found {
    Measure measure = Measure::Pause;
    std::vector<Point> points;  ///< `at` is on the axis of the file
    Histogram histogram;        ///< the lengths that are not kept as points
    std::vector<Bucket> buckets;
    std::uint64_t count = 0;
    bool timed = true;
    Duration none_below;
    std::vector<std::uint64_t> without_collection = {};  ///< lines of pauses in which no GC ran
    bool may_be_empty = false;                           ///< see Sink::saw_all()
};

/// An event that a skipped line names.
struct NamedStop {
    /// Timeout: something waited or was held up, which does not show that the process stood still.
    enum class Topic : std::uint8_t { Pause, Timeout, Sync, Outage };
    Topic topic = Topic::Pause;
    Duration length;
    std::uint64_t line = 0;
};

/// Collects what a format finds in the lines of one file.
class Sink {
public:
    /// With `keep_points`, all points are kept. Otherwise they are only counted, in constant
    /// memory.
    explicit Sink(bool keep_points) : keep_points_(keep_points) {}

    /// Keeps a limited number of points even without `keep_points`, above all the long ones,
    /// because another log may report the same pauses.
    void keep_comparable_points() { keep_comparable_ = true; }

    /// A longer length is an error: the clock was set, or the line is damaged.
    static constexpr Duration longest_length = seconds(30 * 86'400);

    void begin_line(std::uint64_t number);

    /// A later wall time is an error: the clock was never set, or the line is damaged.
    static constexpr WallTime last_wall_time{seconds(std::int64_t{130} * 365 * 86'400).ns};

    /// Sets the time of the current line. Call it before you report what happened at this time.
    /// Refuses wall times before 1970 or after last_wall_time. Refuses uptimes that are negative or
    /// longer than TimeAxis::longest, and a stamp that makes the whole log longer than that.
    void stamp(const Stamp& stamp);
    /// Like `stamp`, for formats whose times go back only if the file is damaged.
    void stamp_in_order(const Stamp& stamp);
    /// Like `stamp`, for rows that are not sorted. Use no other kind of stamp in the same file.
    void stamp_in_any_order(WallTime wall);
    /// The time of the current line, on the axis of the file.
    Duration now() const { return now_; }
    bool has_now() const { return !time_axis_.empty(); }

    /// Adds a length that ended, or began, at the time of the current line. If the file has no
    /// stamps, the length is a sample without a time.
    void ended(Measure measure, Duration length);
    void began(Measure measure, Duration length);
    /// Adds a length that began at the time `at` of the axis.
    void at(Measure measure, Duration at, Duration length);
    /// Adds `count` samples in (above, up_to]. Each bucket must begin where the one before ended.
    void bucket(Measure measure, Duration above, Duration up_to, std::uint64_t count);
    /// Says that the file was searched for this measure, even if nothing was found.
    void looked_for(Measure measure) { found(measure); }
    /// Says that the file would show each event of this measure. If it has none, none happened.
    void saw_all(Measure measure) { found(measure).may_be_empty = true; }
    /// Says that the file leaves out shorter lengths.
    void none_below(Measure measure, Duration length) { found(measure).none_below = length; }
    /// Sets how long the source was observed, for files that say so. Otherwise the stamps show it.
    void looked(Duration length);

    /// Counts lines without usable data.
    void skip(std::string_view why, std::uint64_t lines = 1);
    /// Counts a line that looks like a measurement, but cannot be read. `lease` then recommends
    /// nothing. `what` is a plural, such as "pauses without a length".
    void unreadable(std::string_view what) { unreadable_at(what, line_); }
    void unreadable_at(std::string_view what, std::uint64_t line);
    /// Searches a line that is not read. If it names a longer stop than any of the series, it will
    /// count as unreadable, or get a note.
    void pass_over(std::string_view text);
    void note(std::string text) { notes_.push_back(std::move(text)); }
    /// Sets the error message for the case that the file has no measurement.
    void explain_empty(std::string why) { why_empty_ = std::move(why); }
    /// Rejects the file, because its data cannot be trusted. The first call counts, and ends the
    /// reading.
    void refuse(std::string why);
    void refuse_at(std::string why, std::uint64_t line);

    const std::optional<Error>& refused() const { return refused_; }
    std::uint64_t line() const { return line_; }
    bool empty() const { return found_.empty(); }
    std::vector<Found>& all() { return found_; }
    const std::vector<Skipped>& skipped() const { return skipped_; }
    std::vector<std::string> notes() const;
    const std::vector<NamedStop>& named_stops() const { return named_stops_; }
    const std::string& why_empty() const { return why_empty_; }
    const TimeAxis& time_axis() const { return time_axis_; }
    Duration looked() const { return looked_; }

private:
    struct Jumps {
        std::uint64_t times = 0;
        std::uint64_t first_line = 0;
        Duration first_distance;
    };
    Found& found(Measure measure);
    void add(Measure measure, Duration at, Duration length, bool timed);
    bool believes(const Stamp& stamp);
    TimeAxis::Moment moment_of(const Stamp& stamp);
    void jumped(const TimeAxis::Moment& moment);

    bool keep_points_;
    bool keep_comparable_ = false;
    std::uint64_t line_ = 0;
    Duration now_;
    TimeAxis time_axis_;
    Duration looked_;
    std::vector<Found> found_;
    std::vector<Skipped> skipped_;
    std::vector<std::string> notes_;
    std::vector<NamedStop> named_stops_;  ///< the longest of each topic
    std::string why_empty_;
    Jumps back_, wall_off_, restarts_;
    std::optional<Error> refused_;
};

}  // namespace lockstep::logs
