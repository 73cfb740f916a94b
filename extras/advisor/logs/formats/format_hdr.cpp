// Interval logs of HdrHistogram and jHiccup, which have the same format, and the percentile output
// of HdrHistogram.
#include "core/base/format.hpp"
#include "extras/advisor/logs/formats/hdr_histogram.hpp"
#include "extras/advisor/logs/formats/hiccups.hpp"
#include "extras/advisor/logs/series/format.hpp"

#include <algorithm>
#include <map>

namespace lockstep::logs {
namespace {

/// A histogram of lengths never has more bounds than this.
constexpr std::size_t most_bounds = 1'000'000;

/// Counts by upper bound, summed over all intervals.
using Counts = std::map<std::int64_t, Bucket>;

void give(const Counts& counts, Measure measure, Sink& sink) {
    Duration above;
    for (const auto& [bound, bucket] : counts) {
        if (bucket.count == 0) continue;
        const Duration from = std::max(above, bucket.above);
        if (from > above) sink.bucket(measure, above, from, 0);
        sink.bucket(measure, from, bucket.up_to, bucket.count);
        above = bucket.up_to;
    }
}

class HdrLog final : public Format {
public:
    HdrLog(const ReadOptions& options, Measure measure)
        : unit_(unit_named(options.unit).value_or(1)), measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        if (text.starts_with('#')) {
            if (text.contains("jHiccup")) hiccups_ = true;
            return Line::Ours;
        }
        if (text.starts_with("\"StartTimestamp\"")) return Line::Ours;
        std::string_view rest = text;
        if (input::take(rest, "Tag=")) {
            const std::size_t comma = rest.find(',');
            if (comma == std::string_view::npos) return damaged(text, sink);
            if (tag_ && *tag_ != rest.substr(0, comma)) {
                sink.skip("intervals with a different tag than the first interval");
                return Line::Ours;
            }
            tag_ = std::string(rest.substr(0, comma));
            rest.remove_prefix(comma + 1);
        }
        const auto start = input::take_decimal(rest, false);
        if (!start || !input::take(rest, ",")) return damaged(text, sink);
        const auto length = input::take_decimal(rest, false);
        if (!length || !input::take(rest, ",")) return damaged(text, sink);
        const std::size_t comma = rest.find(',');
        if (comma == std::string_view::npos) {
            sink.unreadable("incomplete lines about intervals");
            return Line::Ours;
        }
        interval(input::scaled(*start, input::ns_per_s), input::scaled(*length, input::ns_per_s),
                 rest.substr(comma + 1), sink);
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        if (looked_.ns > 0) sink.looked(looked_);
        give(counts_, measure_, sink);
        if (!counts_.empty() && hiccups_)
            sink.note(
                "jHiccup counts each stop many times, once for each millisecond; Lockstep "
                "calculated the original stops from these counts, for jHiccup's default resolution "
                "of 1 ms");
    }

private:
    static Line damaged(std::string_view text, Sink& sink) {
        if (!input::after(text, "HIST") && !text.starts_with("Tag=") &&
            text.find_first_not_of("0123456789.,") != std::string_view::npos)
            return Line::Foreign;
        sink.unreadable("incomplete lines about intervals");
        return Line::Ours;
    }

    void interval(Duration start, Duration length, std::string_view payload, Sink& sink) {
        if (start.ns < 0 || length.ns < 0 || length > Sink::longest_length)
            return sink.refuse(
                "this interval has a negative time or is longer than 30 days; is the line "
                "damaged?");
        if (start < last_start_)
            return sink.refuse("the time goes back: this interval begins before the one above it");
        last_start_ = start;
        looked_ = looked_ > Duration::max() / 4 ? looked_ : looked_ + length;
        const auto histogram = decode_hdr(input::trimmed(payload));
        if (!histogram) return sink.refuse(histogram.error().message);
        const auto counts = hiccups_
                                ? stops_behind(histogram.value(),
                                               std::max<std::int64_t>(input::ns_per_ms / unit_, 1))
                                : histogram.value();
        for (const HdrCount& count : counts) {
            const Duration up_to = input::scaled({count.up_to, 0}, unit_);
            if (up_to > Sink::longest_length)
                return sink.refuse(
                    "a length is over 30 days; if the values are not nanoseconds, give their unit "
                    "with --unit");
            Bucket& bucket = counts_[up_to.ns];
            bucket.above = input::scaled({count.from, 0}, unit_);
            bucket.up_to = up_to;
            bucket.count += count.count;
        }
        if (counts_.size() > most_bounds)
            sink.refuse("found more than a million different lengths; is the file damaged?");
    }

    std::int64_t unit_;
    Measure measure_;
    bool hiccups_ = false;
    std::optional<std::string> tag_;
    Duration last_start_{-1};
    Duration looked_;
    Counts counts_;
};

/// Reads lines such as "  1.234  0.500000000000  1234  2.00". The third number counts the values up
/// to the first number, including those of the lines before.
class HdrPercentiles final : public Format {
public:
    HdrPercentiles(const ReadOptions& options, Measure measure)
        : unit_(unit_named(options.unit)), measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        text = input::trimmed(text);
        if (text.empty() || text.starts_with('#') || text.starts_with("Value")) return Line::Ours;
        std::string_view rest = text;
        const auto value = input::take_decimal(rest, false);
        rest = input::trimmed(rest);
        const auto share = input::take_decimal(rest, false);
        rest = input::trimmed(rest);
        const auto total = input::take_decimal(rest, false);
        if (value && !total && (share || rest.empty() || rest.starts_with(','))) {
            sink.unreadable("incomplete lines about percentiles");
            return Line::Ours;
        }
        if (!value || !share || !total) return Line::Foreign;
        if (!unit_) {
            sink.refuse("the values have no unit; give it with --unit (wrk2 writes ms)");
            return Line::Ours;
        }
        const Duration up_to = input::scaled(*value, *unit_);
        const auto count = input::whole(*total);
        if (up_to.ns < 0 || up_to > Sink::longest_length || !count)
            sink.refuse("expected a length from 0 to 30 days, and a count that is not negative");
        else if (up_to < above_ || *count < before_)
            sink.refuse(
                "expected values and counts in ascending order; one of them is lower than in the "
                "line above");
        else if (*count > before_) {
            sink.bucket(measure_, above_, std::max(up_to, above_ + Duration{1}), *count - before_);
            above_ = std::max(up_to, above_ + Duration{1});
            before_ = *count;
        }
        return Line::Ours;
    }

private:
    std::optional<std::int64_t> unit_;
    Measure measure_;
    Duration above_;
    std::uint64_t before_ = 0;
};

bool is_log(std::string_view line) {
    return line.starts_with("#[Histogram log format version") ||
           line.starts_with("\"StartTimestamp\"") || line.contains(",HISTF");
}

bool is_percentiles(std::string_view line) {
    std::string_view rest = line;
    return input::take_word(rest) == "Value" && input::take_word(rest) == "Percentile" &&
           input::take_word(rest) == "TotalCount";
}

}  // namespace

const FormatEntry hdr_log_format{
    {"hdr-log", "interval logs of HdrHistogram and jHiccup", Measure::Pause},
    is_log,
    nullptr,
    [](const ReadOptions& options, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<HdrLog>(options, measure);
    },
    "no interval has a value"};

const FormatEntry hdr_percentiles_format{
    {"hdr-percentiles", "HdrHistogram's table of percentiles, as wrk2 prints it; needs --unit",
     Measure::RoundTrip},
    is_percentiles,
    nullptr,
    [](const ReadOptions& options, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<HdrPercentiles>(options, measure);
    },
    "no line has a value, its percentile and a count"};

}  // namespace lockstep::logs
