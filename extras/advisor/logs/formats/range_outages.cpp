#include "extras/advisor/logs/formats/range_outages.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <map>

namespace lockstep::logs {
namespace {

/// How the numbers of servers that are up and down change at one time.
struct ServerChange {
    int up = 0;
    int down = 0;
};
using ServerChanges = std::map<WallTime, ServerChange>;

/// True if the gap between two zeros is so short that the server was probably down all the time.
/// Prometheus itself holds a sample for 5 minutes.
bool is_one_outage(const RangeSample& last, const RangeSample& next, Duration step) {
    return last.value == "0" && next.value == "0" &&
           next.at - last.at <= step + std::max(step * 3, seconds(300));
}

/// A state holds until the next sample. Nothing is known about a gap, so a zero before it holds for
/// one step. Other states hold for half a step more, because series need not be aligned.
/// Returns the longest such gap.
Duration add_states(const RangeSeries& series, const RangeSteps& steps, ServerChanges& changes) {
    const auto& samples = series.samples;
    Duration missing;
    for (std::size_t i = 0; i < samples.size(); ++i) {
        const bool down = samples[i].value == "0";
        WallTime until = samples[i].at + steps.usual + steps.usual / 2;
        if (i + 1 < samples.size()) {
            const Duration apart = samples[i + 1].at - samples[i].at;
            if (!steps.is_gap(apart) || is_one_outage(samples[i], samples[i + 1], steps.usual)) {
                until = samples[i + 1].at;
            } else {
                missing = std::max(missing, apart - steps.usual);
                if (down) until = samples[i].at + steps.usual;
            }
        }
        const auto count = down ? &ServerChange::down : &ServerChange::up;
        ++(changes[samples[i].at].*count);
        --(changes[until].*count);
    }
    return missing;
}

/// Returns the longest time in which no server has a state.
Duration add_outages_of_job(const ServerChanges& changes, Duration step, bool needs_majority,
                            Sink& sink) {
    ServerChange servers;
    std::optional<WallTime> since;
    Duration longest_silence;
    for (const auto& [at, change] : changes) {
        servers.up += change.up;
        servers.down += change.down;
        if (servers.up + servers.down == 0) {
            const auto next = changes.upper_bound(at);
            if (next == changes.end() || next->first - at < step) continue;
            longest_silence = std::max(longest_silence, next->first - at);
        }
        const bool down =
            servers.down > 0 && (needs_majority ? servers.down >= servers.up : servers.up == 0);
        if (down && !since) since = at;
        if (down || !since) continue;
        sink.stamp_in_any_order(*since);
        sink.began(Measure::Outage, at - *since);
        since.reset();
    }
    if (since) sink.unreadable("outages that last beyond the end of the query");
    return longest_silence;
}

}  // namespace

RangeSteps steps_of(const std::vector<RangeSeries>& all) {
    std::vector<Duration> apart;
    for (const RangeSeries& series : all)
        for (std::size_t i = 1; i < series.samples.size(); ++i)
            if (series.samples[i].at > series.samples[i - 1].at)
                apart.push_back(series.samples[i].at - series.samples[i - 1].at);
    constexpr Duration day = seconds(86'400);
    if (apart.empty()) return {day, {}};
    std::ranges::sort(apart);
    // A low quantile, because a few samples may be off their times, and many may precede a gap.
    return {std::min(apart[apart.size() / 10], day * 365), apart.back()};
}

void add_range_outages(const std::vector<RangeSeries>& all, Sink& sink) {
    const RangeSteps steps = steps_of(all);
    std::map<std::string, ServerChanges> jobs;
    Duration missing;
    for (const RangeSeries& series : all) {
        for (const RangeSample& sample : series.samples) {
            sink.stamp_in_any_order(sample.at);
            // An average of states hides how long the service was down.
            if (!std::ranges::all_of(sample.value, input::is_digit))
                sink.unreadable("samples that are neither up (1) nor down (0)");
        }
        if (sink.refused()) return;
        missing = std::max(missing, add_states(series, steps, jobs[series.job]));
    }
    for (const auto& [job, changes] : jobs)
        missing = std::max(
            missing, add_outages_of_job(changes, steps.usual, !mentions(job, "apiserver"), sink));
    sink.saw_all(Measure::Outage);
    sink.note(all.size() == jobs.size()
                  ? "each run of zeros is an outage; outages between two samples are missing"
                  : "a job has an outage while at least half of its series are 0, or all for API "
                    "servers; "
                    "for another rule, query max(up) or min(up). Outages between two samples are "
                    "missing");
    if (missing.ns > 0)
        sink.note(
            fmt::format("samples are missing for {}; if that was an outage, it is missing too",
                        text::span_text(missing)));
}

}  // namespace lockstep::logs
