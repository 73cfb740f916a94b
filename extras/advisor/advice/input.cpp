#include "extras/advisor/model/input.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/logs/series/histogram.hpp"
#include "extras/advisor/model/account.hpp"
#include "extras/advisor/model/disk_stalls.hpp"
#include "extras/advisor/model/rate.hpp"
#include "extras/advisor/model/sweep.hpp"
#include "support/input/words.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace lockstep::advisor {
namespace {

std::string short_span(Duration d) {
    return seconds_text(static_cast<double>(d.ns) / 1e9);
}

std::string observed_text(Duration observed) {
    if (observed.ns <= 0) return "";
    if (observed < seconds(3'600)) return " in " + text::long_span_text(observed);
    const double hours = static_cast<double>(observed.ns) / 3'600e9;
    return hours < 48 ? fmt::format(" in {:.3g} h", hours)
                      : fmt::format(" in {:.0f} days", hours / 24);
}

/// Counts the lengths into buckets that end at 10^(n/4) ns, from the shortest to the longest
/// length.
std::vector<logs::Bucket> decades(const logs::Histogram& tally) {
    std::vector<logs::Bucket> buckets;
    Duration above{};
    for (int quarter = 12; above < tally.longest().length; ++quarter) {
        const Duration up_to{std::llround(std::pow(10.0, quarter / 4.0))};
        const std::uint64_t longer = above.ns == 0 ? tally.count() : tally.longer_than(above);
        const std::uint64_t count = longer - tally.longer_than(up_to);
        if (count > 0 || !buckets.empty()) buckets.push_back({above, up_to, count});
        above = up_to;
    }
    return buckets;
}

void measure(Input& input, const logs::Series& series) {
    input.measured = true;
    add_account(input, series);
    input.observed = series.observed;
    std::string quantiles;
    if (!series.points.empty()) {
        const logs::Histogram tally = logs::histogram_of(series);
        input.count = tally.count();
        input.longest = tally.longest().length;
        input.longest_where = place_of(series, tally.longest());
        input.lengths = decades(tally);
        for (const auto& [share, name] : {std::pair{500'000, "p50"}, {990'000, "p99"}})
            if (const auto value = tally.quantile(static_cast<std::uint64_t>(share)))
                quantiles += fmt::format(", {} {}", name, short_span(*value));
    } else {
        for (const logs::Bucket& bucket : series.buckets) {
            input.count += bucket.count;
            if (bucket.count == 0) continue;
            input.longest = bucket.up_to == Duration::max() ? bucket.above : bucket.up_to;
        }
        input.lengths = series.buckets;
    }
    input.about = text::grouped(input.count) + observed_text(series.observed) + quantiles;
    if (input.count > 0)
        input.about += fmt::format(", longest {}{}", open_ended(input) > 0 ? "over " : "",
                                   short_span(input.longest));
}

void add_stalls(Input& disk, const logs::Series& syncs) {
    disk.stalls = count_stalls(syncs);
    if (disk.stalls == 0) return;
    disk.about += disk.stalls == 1
                      ? "; 1 stall counts as an outage"
                      : fmt::format("; {} stalls count as outages", text::grouped(disk.stalls));
    if (syncs.observed.ns <= 0)
        disk.notes.push_back(
            fmt::format("the rate of stalls assumes that the file covers {:.0f} days; give its "
                        "time as 'FILE in 90d'",
                        lease::in_months(assumed_disk_log) * 30));
}

}  // namespace

std::string place_of(const logs::Series& series, const logs::Point& point) {
    std::string text;
    if (point.file < series.files.size())
        text = fmt::format("{}:{}", text::printable(series.files[point.file]), point.line);
    else
        text = fmt::format("line {}", point.line);
    if (!series.timed) return text;
    if (const auto wall = logs::wall_time_at(series, point.at))
        return text + ", " + input::wall_time_text(*wall);
    return text + fmt::format(", {} after the first line", text::long_span_text(point.at));
}

std::string_view name_of(Input::Kind kind) {
    constexpr std::array<std::string_view, 9> names{"pauses",  "round trips", "disk",
                                                    "outages", "partitions",  "failovers",
                                                    "crashes", "deploys",     "lost leases"};
    return names.at(static_cast<std::size_t>(kind));
}

Input::Kind Input::kind() const {
    auto known = Kind::Pauses;
    while (known != Kind::LostLeases && name_of(known) != name)
        known = static_cast<Kind>(static_cast<int>(known) + 1);
    return known;
}

const Input* find_input(const std::vector<Input>& inputs, Input::Kind kind) {
    const auto found = std::ranges::find(inputs, kind, &Input::kind);
    return found == inputs.end() ? nullptr : &*found;
}

bool has_stops(const Input& input) {
    return costs_leases(input) && input.kind() != Input::Kind::RoundTrips;
}

bool costs_leases(const Input& input) {
    return input.kind() == Input::Kind::Pauses || input.kind() == Input::Kind::Outages ||
           input.kind() == Input::Kind::Partitions || input.kind() == Input::Kind::Failovers ||
           input.kind() == Input::Kind::RoundTrips || input.stalls > 0;
}

Duration longest_event(const Input& input) {
    const auto assumed = assumed_source(input);
    if (!assumed) return input.longest;
    return assumed->per_day > 0 || input.kind() == Input::Kind::RoundTrips ? assumed->longest
                                                                           : Duration{};
}

std::uint64_t open_ended(const Input& input) {
    const bool open = !input.lengths.empty() && input.lengths.back().up_to == Duration::max();
    return open ? input.lengths.back().count : 0;
}

std::vector<Input> inputs_of(const Conditions& world) {
    std::vector<Input> inputs;
    for (const auto& [source, kind] : {std::pair{&world.pauses, Input::Kind::Pauses},
                                       {&world.round_trip, Input::Kind::RoundTrips},
                                       {&world.disk, Input::Kind::Disk},
                                       {&world.outages, Input::Kind::Outages},
                                       {&world.partitions, Input::Kind::Partitions},
                                       {&world.failovers, Input::Kind::Failovers},
                                       {&world.crashes, Input::Kind::Crashes},
                                       {&world.deploys, Input::Kind::Deploys}}) {
        for (const Source* part : parts_of(*source)) {
            const bool never_pauses = kind == Input::Kind::Pauses && !part->said.empty();
            if (!part->any() && !part->logged() && !never_pauses) continue;
            Input& input = inputs.emplace_back();
            input.name = name_of(kind);
            input.said = part->said;
            if (part->logged() && !part->rate_assumed)
                measure(input, part->series);
            else
                input.about = part->rate_assumed ? "assumed rate, simulated lengths" : "assumed";
            if (kind == Input::Kind::Disk) add_stalls(input, part->series);
        }
    }
    return inputs;
}

}  // namespace lockstep::advisor
