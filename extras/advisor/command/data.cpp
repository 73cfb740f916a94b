#include "core/base/format.hpp"
#include "extras/advisor/command/commands.hpp"
#include "extras/advisor/command/pause_faults.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/read.hpp"
#include "extras/advisor/model/input.hpp"
#include "support/text/json_writer.hpp"
#include "support/text/status_line.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <string>
#include <unistd.h>

namespace lockstep::advisor::command {
namespace {

using logs::Summary;
using text::Paint;
using text::Tone;

struct Share {
    std::uint64_t ppm;
    const char* name;  ///< name in tables
    const char* key;   ///< key in JSON
};
constexpr std::array<Share, 5> shares{{
    {500'000, "p50", "p50_ns"},
    {900'000, "p90", "p90_ns"},
    {990'000, "p99", "p99_ns"},
    {999'000, "p99.9", "p99_9_ns"},
    {999'900, "p99.99", "p99_99_ns"},
}};

/// Formats a duration with three significant digits.
std::string short_span(Duration d) {
    std::int64_t step = 1;
    while (d.ns / step >= 1'000) step *= 10;
    return text::span_text(Duration{(d.ns + step / 2) / step * step});
}

const char* noun(logs::Measure measure) {
    switch (measure) {
        case logs::Measure::Pause:
            return "pauses";
        case logs::Measure::RoundTrip:
            return "round trips";
        case logs::Measure::DiskSync:
            return "disk syncs";
        case logs::Measure::Outage:
            return "outages";
        case logs::Measure::LeadershipLost:
            return "expired leases";
    }
    return "";
}

std::uint64_t count_of(const Summary& summary) {
    std::uint64_t count = summary.histogram.count();
    for (const auto& bucket : summary.series.buckets) count += bucket.count;
    return count;
}

std::string observed_text(const Summary& summary) {
    const Duration observed = summary.series.observed;
    if (observed.ns <= 0) return "over an unknown time";
    const auto hundredths_in = [&](std::uint64_t period_seconds) {
        const auto events =
            static_cast<unsigned __int128>(count_of(summary)) * period_seconds * 100;
        const auto ns = static_cast<std::uint64_t>(observed.ns);
        return static_cast<std::uint64_t>(
            std::min<unsigned __int128>((events * 1'000'000'000 + ns / 2) / ns, UINT64_MAX));
    };
    // Use the shortest period with at least one event. Otherwise the rate of rare events would be
    // rounded to zero.
    struct Period {
        std::uint64_t seconds;
        const char* name;
    };
    static constexpr std::array<Period, 3> periods{
        {{3'600, "an hour"}, {86'400, "a day"}, {30 * 86'400, "a month"}}};
    const Period* period = periods.data();
    while (period != &periods.back() && hundredths_in(period->seconds) < 100) ++period;
    const std::uint64_t hundredths = hundredths_in(period->seconds);
    return fmt::format("in {}: {}.{:02} {}",
                       observed < lockstep::seconds(60) ? text::span_text(observed)
                                                        : text::long_span_text(observed),
                       text::grouped(hundredths / 100), hundredths % 100, period->name);
}

struct Bar {
    std::string range;
    std::uint64_t count;
};

/// Returns the bars of a histogram. The limits are 1 and 3 times each power of ten.
std::vector<Bar> bars_of(const logs::Histogram& tally) {
    std::vector<Bar> bars;
    const Duration longest = tally.longest().length;
    std::int64_t decade = 1'000;
    std::int64_t from = 0;
    while (from < longest.ns || bars.empty()) {
        for (const std::int64_t step : {1, 3}) {
            const std::int64_t to = decade * step;
            const std::uint64_t count = tally.longer_than({from}) - tally.longer_than({to}) +
                                        (from == 0 ? tally.count() - tally.longer_than({0}) : 0);
            if (count > 0 || !bars.empty())
                bars.push_back({fmt::format("up to {}", text::span_text({to})), count});
            from = to;
            if (from >= longest.ns && !bars.empty()) break;
        }
        decade *= 10;
    }
    while (!bars.empty() && bars.back().count == 0) bars.pop_back();
    return bars;
}

std::vector<Bar> bars_of(const std::vector<logs::Bucket>& buckets) {
    std::vector<Bar> bars;
    for (const auto& bucket : buckets)
        bars.push_back({bucket.up_to == Duration::max()
                            ? fmt::format("over {}", short_span(bucket.above))
                            : fmt::format("up to {}", short_span(bucket.up_to)),
                        bucket.count});
    // Join neighbouring bars until the histogram is short enough to print.
    while (bars.size() > 24) {
        std::vector<Bar> half;
        for (std::size_t i = 0; i < bars.size(); i += 2) {
            const bool pair = i + 1 < bars.size();
            half.push_back({pair ? bars[i + 1].range : bars[i].range,
                            bars[i].count + (pair ? bars[i + 1].count : 0)});
        }
        bars = std::move(half);
    }
    return bars;
}

/// Returns the length of a bar. The length grows with the logarithm of the count, so that counts of
/// any size fit.
std::size_t bar_length(std::uint64_t count) {
    std::size_t length = 0;
    for (; count > 0; count /= 2) ++length;
    return length;
}

std::string histogram_text(const std::vector<Bar>& bars, const Paint& paint) {
    using Align = text::Table::Align;
    text::Table table({Align::Right, Align::Right, Align::Left});
    for (const Bar& bar : bars)
        table.row({{bar.range, Tone::Faint},
                   {text::grouped(bar.count)},
                   {std::string(bar_length(bar.count), '#')}});
    return table.text(paint, "    ");
}

std::string skipped_text(const logs::Series& series, const Paint& paint, std::size_t width) {
    std::string out;
    for (const auto& skipped : series.skipped) {
        const std::string where =
            fmt::format("{}:{}", text::printable(series.files[skipped.file]), skipped.first_line);
        out +=
            "  " +
            (skipped.unreadable ? paint(Tone::Bad, "unreadable") : paint(Tone::Faint, "skipped")) +
            "  " +
            text::wrapped(fmt::format("{} {}, first {}", text::grouped(skipped.lines),
                                      text::printable(skipped.why), where),
                          skipped.unreadable ? 14 : 11, width) +
            "\n";
    }
    for (const auto& note : series.notes)
        out += "  " + paint(Tone::Warn, "note") + "     " +
               text::wrapped(text::printable(note), 11, width) + "\n";
    return out;
}

std::string quantiles_text(const Summary& summary, const Paint& paint) {
    using Align = text::Table::Align;
    std::vector<text::Table::Cell> names;
    std::vector<text::Table::Cell> values;
    for (const Share& share : shares) {
        names.push_back({share.name, Tone::Faint});
        const auto value = summary.histogram.quantile(share.ppm);
        values.push_back({value ? short_span(*value) : "-"});
    }
    names.push_back({"longest", Tone::Faint});
    values.push_back({text::span_text(summary.histogram.longest().length), Tone::Strong});
    text::Table table(std::vector<Align>(names.size(), Align::Right));
    table.row(std::move(names));
    table.row(std::move(values));
    return table.text(paint, "  ");
}

std::string text_of(const Summary& summary, const Paint& paint, std::size_t width) {
    const auto& series = summary.series;
    std::string files = text::printable(series.files.front());
    if (series.files.size() > 1) files += fmt::format(" and {} more", series.files.size() - 1);
    std::string out = fmt::format("{}  {}  {}\n", paint(Tone::Strong, noun(series.measure)),
                                  series.format, files);
    out += fmt::format(
        "  {} {}, {}\n", text::grouped(count_of(summary)), observed_text(summary),
        series.timed ? "with times, so bursts are known" : "without times, so bursts are unknown");
    if (summary.histogram.count() > 0 && series.measure != logs::Measure::LeadershipLost) {
        out += quantiles_text(summary, paint);
        out +=
            fmt::format("  longest at {}\n", place_of(summary.series, summary.histogram.longest()));
        out += histogram_text(bars_of(summary.histogram), paint);
    } else if (!series.buckets.empty()) {
        out += histogram_text(bars_of(series.buckets), paint);
    }
    if (series.none_below.ns > 0)
        out += fmt::format(
            "  {}     the log leaves out values shorter than {}, and does not count them\n",
            paint(Tone::Warn, "note"), text::span_text(series.none_below));
    return out + skipped_text(series, paint, width);
}

std::string json_of(const Summary& summary) {
    const auto& series = summary.series;
    text::JsonObject object;
    object.text("measure", logs::to_string(series.measure)).text("format", series.format);
    const auto quoted = [](const auto& text) { return text::quoted(text::printable(text)); };
    object.raw("files", text::array_of(series.files, quoted)).number("count", count_of(summary));
    object.number("observed_ns", series.observed.ns).raw("timed", series.timed ? "true" : "false");
    object.number("none_below_ns", series.none_below.ns);
    if (summary.histogram.count() > 0) {
        for (const Share& share : shares) {
            const auto value = summary.histogram.quantile(share.ppm);
            object.raw(share.key, value ? std::to_string(value->ns) : "null");
        }
        const auto& longest = summary.histogram.longest();
        object.number("longest_ns", longest.length.ns)
            .number("total_ns", summary.histogram.total().ns);
        object.text("longest_file", text::printable(series.files[longest.file]));
        object.number("longest_line", std::uint64_t{longest.line});
    }
    const auto bucket_json = [](const auto& bucket) {
        return text::JsonObject()
            .number("above_ns", bucket.above.ns)
            .raw("up_to_ns",
                 bucket.up_to == Duration::max() ? "null" : std::to_string(bucket.up_to.ns))
            .number("count", bucket.count)
            .str();
    };
    const auto skipped_json = [&](const auto& one) {
        return text::JsonObject()
            .text("why", one.why)
            .number("lines", one.lines)
            .text("file", text::printable(series.files[one.file]))
            .number("first_line", std::uint64_t{one.first_line})
            .raw("unreadable", one.unreadable ? "true" : "false")
            .str();
    };
    return object.raw("buckets", text::array_of(series.buckets, bucket_json))
        .raw("skipped", text::array_of(series.skipped, skipped_json))
        .raw("notes", text::array_of(series.notes, quoted))
        .str();
}

/// An export that lacks messages must be made again: no edit of the file brings them back.
ExitCode exit_code_of(const std::vector<Summary>& summaries) {
    for (const Summary& summary : summaries)
        for (const logs::Skipped& skipped : summary.series.skipped)
            if (skipped.why == logs::journal_left_out) return ExitCode::Undecided;
    return ExitCode::AsExpected;
}

/// Adds a note for each option that none of the formats takes.
void note_unused_options(const logs::ReadOptions& options, std::vector<Summary>& summaries) {
    std::string formats;
    for (const Summary& summary : summaries) formats += summary.series.format + " ";
    for (const auto& [option, value] : {std::pair{"--column", options.column},
                                        {"--unit", options.unit},
                                        {"--decimal", options.decimal},
                                        {"--dates", options.dates}})
        if (!value.empty() && !summaries.empty() && !any_reader_uses(formats, option))
            summaries.front().series.notes.push_back(
                fmt::format("{} has no effect: the format of each input settles this", option));
}

void show_bytes(text::StatusLine& line, std::uint64_t read, std::uint64_t size) {
    if (!line.due()) return;
    line.show(
        fmt::format("data: {} MB{}", read / 1'000'000,
                    size == 0 ? "" : fmt::format(", {}%", std::min(read, size) * 100 / size)));
}

}  // namespace

bool any_reader_uses(std::string_view formats, std::string_view option) {
    const auto has = [formats](std::string_view name) { return formats.contains(name); };
    if (has("csv") || has("numbers")) return true;
    if (option == "--column") return has("prometheus");
    if (option == "--unit") return has("pattern") || has("prometheus-range") || has("hdr");
    return has("pattern") || (option == "--dates" && has("ping"));
}

namespace {

ExitCode summarise_files(const DataArguments& arguments) {
    logs::ReadOptions options;
    options.format = arguments.format;
    options.column = arguments.column;
    options.unit = arguments.unit;
    options.decimal = arguments.decimal;
    options.dates = arguments.dates;
    options.pattern = arguments.pattern;
    options.where = arguments.where;
    options.cumulative = arguments.cumulative;
    if (!arguments.as.empty()) options.as = logs::measure_named(arguments.as);
    text::StatusLine line;
    options.progress = [&line](std::uint64_t read, std::uint64_t size) {
        show_bytes(line, read, size);
    };
    auto summaries = logs::summarise(arguments.files, options);
    line.finish();
    if (!summaries) return cli::bad_input(summaries.error());
    note_unused_options(options, summaries.value());
    if (arguments.faults) {
        const auto faults = pauses_as_faults(summaries.value());
        if (!faults) return cli::bad_input(faults.error());
        const logs::Series& series = summaries.value().front().series;
        fmt::print(stderr, "{}", skipped_text(series, text::paint_for(STDERR_FILENO), 0));
        fmt::print("{}", faults.value());
        return exit_code_of(summaries.value());
    }
    if (arguments.json) {
        const std::string all =
            text::array_of(summaries.value(), [](const Summary& one) { return json_of(one); });
        fmt::print("{}\n", text::JsonObject().raw("series", all).str());
        return exit_code_of(summaries.value());
    }
    const auto paint = text::paint_for(STDOUT_FILENO);
    const std::size_t width = text::width_for(STDOUT_FILENO);
    bool first = true;
    for (const Summary& summary : summaries.value()) {
        fmt::print("{}{}", first ? "" : "\n", text_of(summary, paint, width));
        first = false;
    }
    return exit_code_of(summaries.value());
}

}  // namespace

ExitCode data(const DataArguments& arguments) {
    try {
        return summarise_files(arguments);
    } catch (const std::bad_alloc&) {
        std::fputs("data: out of memory. Give fewer or shorter files.\n", stderr);
        return ExitCode::Undecided;
    }
}

}  // namespace lockstep::advisor::command
