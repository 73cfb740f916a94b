#include "tools/lease/logs/formats/range_outages.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"
#include "tools/lease/logs/series/line_search.hpp"

#include <algorithm>
#include <map>

namespace lockstep::data {
namespace {

/// The shortest and the longest time between two samples of a series.
struct SampleSteps {
    Duration shortest = Duration::max();
    Duration longest;
};

SampleSteps steps_of(const std::vector<RangeSeries>& all) {
    SampleSteps steps;
    for (const RangeSeries& series : all)
        for (std::size_t i = 1; i < series.samples.size(); ++i) {
            const Duration apart = series.samples[i].at - series.samples[i - 1].at;
            if (apart.ns > 0) steps.shortest = std::min(steps.shortest, apart);
            steps.longest = std::max(steps.longest, apart);
        }
    return steps;
}

/// How the numbers of servers that are up and down change at one time.
struct ServerChange {
    int up = 0;
    int down = 0;
};
using ServerChanges = std::map<WallTime, ServerChange>;

/// A zero holds until the next sample. A server without samples may have been replaced, so any
/// other state holds for at most `stale`.
void add_states(const RangeSeries& series, Duration stale, ServerChanges& changes) {
    const auto& samples = series.samples;
    for (std::size_t i = 0; i < samples.size(); ++i) {
        const bool down = samples[i].value == "0";
        WallTime until = samples[i].at + stale;
        if (i + 1 < samples.size() && (down || samples[i + 1].at < until))
            until = samples[i + 1].at;
        const auto count = down ? &ServerChange::down : &ServerChange::up;
        ++(changes[samples[i].at].*count);
        --(changes[until].*count);
    }
}

void add_outages_of_job(const ServerChanges& changes, bool needs_majority, Sink& sink) {
    ServerChange servers;
    std::optional<WallTime> since;
    for (const auto& [at, change] : changes) {
        servers.up += change.up;
        servers.down += change.down;
        if (servers.up + servers.down == 0) continue;
        const bool down = needs_majority ? servers.down >= servers.up : servers.up == 0;
        if (down && !since) since = at;
        if (down || !since) continue;
        sink.stamp_in_any_order(*since);
        sink.began(Measure::Outage, at - *since);
        since.reset();
    }
    if (since) sink.unreadable("outages that last beyond the end of the query");
}

}  // namespace

void add_range_outages(const std::vector<RangeSeries>& all, Sink& sink) {
    const SampleSteps steps = steps_of(all);
    const Duration step = std::min(steps.shortest, seconds(86'400));
    std::map<std::string, ServerChanges> jobs;
    for (const RangeSeries& series : all) {
        for (const RangeSample& sample : series.samples) {
            sink.stamp_in_any_order(sample.at);
            // An average of states hides how long the service was down.
            if (!std::ranges::all_of(sample.value, is_digit))
                sink.unreadable("samples that are neither up (1) nor down (0)");
        }
        if (sink.refused()) return;
        add_states(series, step + step / 2, jobs[series.job]);
    }
    for (const auto& [job, changes] : jobs)
        add_outages_of_job(changes, !mentions(job, "apiserver"), sink);
    sink.saw_all(Measure::Outage);
    sink.note(all.size() == jobs.size()
                  ? "each run of zeros is an outage; outages between two samples are missing"
                  : "a job has an outage while at least half of its series are 0, or all for API "
                    "servers; "
                    "for another rule, query max(up) or min(up). Outages between two samples are "
                    "missing");
    if (steps.longest / 2 >= steps.shortest)
        sink.note(
            fmt::format("samples are missing for {}; if that was an outage, it is missing too",
                        harness::span_text(steps.longest - steps.shortest)));
}

}  // namespace lockstep::data
