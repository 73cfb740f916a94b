// Readers of logs take any bytes. What they find is ordered and in bounds, and the same when the
// bytes come again.
#include "extras/advisor/logs/series/format.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"
#include "tests/fuzz/fuzz.hpp"

#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace lockstep;
    // The first line has the options: a format and a blank, and then letters. Without a format, it
    // is recognised.
    std::string_view text(reinterpret_cast<const char*>(data), size);
    std::string_view flags = text.substr(0, text.find('\n'));
    if (flags.size() == size) return 0;
    text.remove_prefix(flags.size() + 1);
    logs::ReadOptions options;
    for (const logs::FormatNote& format : logs::formats())
        if (input::take(flags, std::string(format.name) + " ")) options.format = format.name;
    for (const char flag : flags) {
        if (flag == 'u') options.unit = "ms";
        if (flag == '1' || flag == '2') options.column = std::string(1, flag);
        if (flag == '.' || flag == ',') options.decimal = flag == '.' ? "point" : "comma";
        if (flag == 'd' || flag == 'm') options.dates = flag == 'd' ? "dmy" : "mdy";
        if (flag == 'o') options.as = logs::Measure::Outage;
    }
    const auto all = logs::read_text("log", text, options);
    const auto again = logs::read_text("log", text, options);
    fuzz::demand(all.has_value() == again.has_value(), "the second reading ends otherwise");
    if (!all) {
        fuzz::demand(!all.error().message.empty(), "no reason is given");
        return 0;
    }
    for (const auto& series : all.value()) {
        fuzz::demand(series.points.empty() || series.buckets.empty(), "two forms in one");
        for (std::size_t i = 0; i < series.points.size(); ++i) {
            const auto& point = series.points[i];
            fuzz::demand(point.length.ns >= 0, "a length is negative");
            fuzz::demand(point.length <= logs::Sink::longest_length, "a length is absurd");
            if (series.timed && i > 0)
                fuzz::demand(series.points[i - 1].at <= point.at, "points are not in order");
            if (series.timed) fuzz::demand(point.at.ns >= 0, "a point lies before the beginning");
        }
        for (std::size_t i = 0; i < series.buckets.size(); ++i) {
            const auto& bucket = series.buckets[i];
            fuzz::demand(bucket.above < bucket.up_to, "a bucket is empty by its bounds");
            if (i > 0)
                fuzz::demand(series.buckets[i - 1].up_to == bucket.above, "buckets have gaps");
        }
    }
    return 0;
}
