#include "extras/advisor/command/pause_faults.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/amounts.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>

namespace lockstep::advisor::command {
namespace {

/// No lease notices a shorter pause.
constexpr Duration shortest_pause = milliseconds(125);

/// Each band is twice as long as the one before. The last one ends at the longest pause.
std::vector<logs::Bucket> bands_of(const logs::Histogram& pauses) {
    const Duration longest = pauses.longest().length;
    std::vector<logs::Bucket> bands;
    for (Duration from = shortest_pause; from < longest; from = from * 2) {
        const bool is_last = from * 2 >= longest;
        const std::uint64_t longer = is_last ? 0 : pauses.longer_than(from * 2);
        const std::uint64_t count =
            std::max<std::uint64_t>(pauses.longer_than(from) - longer, is_last ? 1 : 0);
        // Spread over its band, a single pause would mostly be shorter than it was.
        bands.push_back(
            {is_last && count == 1 ? longest : from, std::min(from * 2, longest), count});
    }
    return bands;
}

}  // namespace

Result<std::string> pauses_as_faults(const std::vector<logs::Summary>& summaries) {
    if (summaries.size() != 1 || summaries.front().series.measure != logs::Measure::Pause)
        return Error{
            "--faults: expected the pauses of one process, in one format. If that is what "
            "the file has, add --as pause",
            {}};
    const logs::Series& series = summaries.front().series;
    if (series.observed.ns <= 0)
        return Error{
            "--faults: this log has no times, so it does not say how often its pauses "
            "come. Use a log with times, or write the frequencies yourself",
            series.files.front()};
    std::string out =
        fmt::format("\n# The pauses above {} in {} of {}. A longer log may have longer ones.\n",
                    text::span_text(shortest_pause), text::long_span_text(series.observed),
                    text::printable(series.files.front()));
    const std::size_t empty = out.size();
    const auto in_milliseconds = [](Duration time) {
        return milliseconds((time.ns + million - 1) / million);
    };
    for (const logs::Bucket& band :
         series.buckets.empty() ? bands_of(summaries.front().histogram) : series.buckets) {
        if (band.count == 0 || band.up_to <= shortest_pause) continue;
        if (band.up_to == Duration::max())
            return Error{
                fmt::format("--faults: the histogram does not say how long its pauses above {} "
                            "are. Use a log of single pauses",
                            text::span_text(band.above)),
                series.files.front()};
        out += fmt::format(
            "[[fault]]\nkind = \"gc-pause\"\naim = \"each-client\"\nfrequency = \"{}/day\"\nfor = "
            "\"{}\"\n\n",
            lease::number_text(static_cast<double>(band.count) * 86'400 /
                               lease::in_seconds(series.observed)),
            scenario::text_of(
                scenario::DurationRange{in_milliseconds(std::max(band.above, milliseconds(1))),
                                        in_milliseconds(band.up_to)}));
    }
    return out.size() > empty ? out : out + "# There were none.\n";
}

}  // namespace lockstep::advisor::command
