#include "extras/advisor/model/disk_stalls.hpp"

#include <algorithm>

namespace lockstep::advisor {
namespace {

/// A log of warnings has nothing but stalls.
bool is_stalled_sync(const logs::Series& syncs, Duration length) {
    return syncs.none_below.ns > 0 || length > longest_usual_sync;
}

/// A bucket counts as stalls by its middle. By its end, etcd's bucket from 0.512 to 1.024 s would.
Duration middle_of(const logs::Bucket& bucket) {
    return bucket.above / 2 + bucket.up_to / 2;
}

}  // namespace

logs::Series part_of_syncs(const logs::Series& syncs, bool stalls) {
    logs::Series part = syncs;
    std::erase_if(part.points, [&](const logs::Point& point) {
        return is_stalled_sync(syncs, point.length) != stalls;
    });
    std::erase_if(part.buckets, [&](const logs::Bucket& bucket) {
        return is_stalled_sync(syncs, middle_of(bucket)) != stalls;
    });
    const auto is_filled = [](const logs::Bucket& bucket) { return bucket.count > 0; };
    if (part.points.empty() && std::ranges::none_of(part.buckets, is_filled)) return {};
    return part;
}

std::uint64_t count_stalls(const logs::Series& syncs) {
    std::uint64_t count = 0;
    for (const logs::Point& point : syncs.points)
        if (is_stalled_sync(syncs, point.length)) ++count;
    for (const logs::Bucket& bucket : syncs.buckets)
        if (is_stalled_sync(syncs, middle_of(bucket))) count += bucket.count;
    return count;
}

Conditions with_disk_stalls(Conditions world) {
    if (count_stalls(world.disk.series) == 0) return world;
    Source& stalls = world.disk_stalls;
    stalls.said = world.disk.said;
    stalls.series = part_of_syncs(world.disk.series, true);
    stalls.rate_assumed = stalls.series.observed.ns <= 0;
    if (stalls.rate_assumed) stalls.series.observed = assumed_disk_log;
    world.disk.series = part_of_syncs(world.disk.series, false);
    return world;
}

}  // namespace lockstep::advisor
