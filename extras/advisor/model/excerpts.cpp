#include "extras/advisor/model/excerpts.hpp"

#include "extras/advisor/model/disk_stalls.hpp"
#include "extras/advisor/model/occurrences.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::advisor {
namespace {

constexpr Duration longest_ordinary_pause = seconds(1);

/// Returns the factor by which the log became longer.
double spread_incident(Source& source) {
    logs::Series& series = source.series;
    if (!source.from_series() || source.rate_assumed || !covers_an_excerpt(series.observed))
        return 1;
    return lease::in_seconds(excerpt_recurs) /
           lease::in_seconds(std::exchange(series.observed, excerpt_recurs));
}

double ordinary_share_of(const logs::Series& pauses) {
    double sum_s = 0;
    for (const logs::Point& point : pauses.points)
        if (point.length <= longest_ordinary_pause) sum_s += lease::in_seconds(point.length);
    for (const logs::Bucket& bucket : pauses.buckets)
        if (bucket.up_to <= longest_ordinary_pause)
            sum_s += lease::in_seconds(bucket.above + bucket.up_to) / 2 *
                     static_cast<double>(bucket.count);
    return sum_s / lease::in_seconds(pauses.observed);
}

}  // namespace

bool covers_an_excerpt(Duration observed) {
    // The log of one day seldom has a line in its first and last minute.
    constexpr Duration about_a_day = seconds(std::int64_t{23} * 3'600);
    return observed.ns > 0 && observed < about_a_day;
}

bool may_be_one_incident(const Input& input) {
    if (!input.measured || !covers_an_excerpt(input.observed)) return false;
    if (input.kind() == Input::Kind::Pauses) return input.longest > longest_ordinary_pause;
    if (input.kind() == Input::Kind::Disk) return input.stalls > 0;
    return input.kind() != Input::Kind::RoundTrips && input.count > 0;
}

logs::Series take_slow_answers(logs::Series& trips) {
    // In the simulation, each value of a list without times lasts for one slot.
    const Duration observed = trips.observed.ns > 0
                                  ? trips.observed
                                  : Lengths::slot * static_cast<std::int64_t>(trips.points.size());
    if (!covers_an_excerpt(observed) || count_stalls(trips) == 0) return {};
    logs::Series outages = part_of_syncs(trips, true);
    outages.measure = logs::Measure::Outage;
    outages.observed = observed;
    outages.skipped.clear();  // the round trips keep the account
    outages.notes.clear();
    outages.points.clear();
    bool follows_slow = false;
    for (const logs::Point& point : trips.points) {
        const bool is_slow = trips.none_below.ns > 0 || point.length > longest_usual_sync;
        if (is_slow && !follows_slow) outages.points.push_back(point);
        if (is_slow && point.length > outages.points.back().length) outages.points.back() = point;
        follows_slow = is_slow;
    }
    logs::Series usual = part_of_syncs(trips, false);
    trips.points = std::move(usual.points);
    trips.buckets = std::move(usual.buckets);
    trips.observed = observed;
    return outages;
}

Excerpts::Excerpts(Conditions world) : world_(std::move(world)) {
    if (longest_of(world_.pauses) > longest_ordinary_pause) {
        stops_spread_by_ = spread_incident(world_.pauses);
        if (stops_spread_by_ > 1)
            ordinary_share_ = ordinary_share_of(world_.pauses.series) * (stops_spread_by_ - 1);
    }
    for (Source* source :
         {&world_.outages, &world_.partitions, &world_.failovers, &world_.disk_stalls})
        stops_spread_by_ = std::max(stops_spread_by_, spread_incident(*source));
    spread_by_ = std::max(
        {stops_spread_by_, spread_incident(world_.crashes), spread_incident(world_.deploys)});
}

void Excerpts::correct(Figures& figures) const {
    if (!any()) return;
    for (Figure* figure : {&figures.losses, &figures.stood_down, &figures.taken_over,
                           &figures.refused_writes, &figures.double_belief})
        figure->data.high += (figure->data.high - figure->assumed) * (stops_spread_by_ - 1);
    Figure& share = figures.without_holder;
    for (double* part : {&share.value, &share.simulation.low, &share.simulation.high})
        *part = std::min(*part + ordinary_share_, 1.0);
    share.data = {std::min(share.data.low, share.value), 1};
}

}  // namespace lockstep::advisor
