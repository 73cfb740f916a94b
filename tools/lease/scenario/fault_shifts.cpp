#include "tools/lease/scenario/fault_shifts.hpp"

#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::lease {
namespace {

using scenario::Scenario;

/// Returns how long to delay the faults of this seed, as a multiple of the renewal interval. The
/// result has a triangular distribution from 0 to 2.
///
/// Faults should hit every moment between two renewals equally often. A uniform delay from 0 to 1
/// does that only if the interval is known exactly. If the real interval is 5% shorter, its first
/// 5% are hit twice as often. With the triangular distribution, this error stays below 1%.
double cycles_to_wait(std::uint64_t seed) {
    // Compute the fractional part of seed * golden ratio. These values cover the range from 0 to 1
    // evenly, even with few seeds.
    const double even = std::ldexp(static_cast<double>(seed * 0x9e3779b97f4a7c15ULL >> 11), -53);
    return even < 0.5 ? std::sqrt(2 * even) : 2 - std::sqrt(2 - 2 * even);
}

/// Returns the share of a cycle by which a gap grows. The seeds cover the range from 0 to 1 evenly.
/// Each gap has its own irrational step, so that the delays of several gaps do not cancel out.
double share_of_cycle(std::uint64_t seed, std::size_t gap) {
    constexpr std::array squares{2.0, 3.0, 7.0, 6.0, 19.0, 22.0, 11.0};
    return std::fmod(static_cast<double>(seed) * std::sqrt(squares.at(gap % squares.size())), 1.0);
}

Duration part_of(Duration cycle, double share) {
    return microseconds(static_cast<std::int64_t>(share * static_cast<double>(cycle.ns) / 1'000));
}

/// The loss of a whole `lockstepd` cluster is a service setting, and no entry of Scenario::faults.
constexpr const char* key_of_cluster_loss = "service_settings.lost_at";

std::optional<Duration> cluster_loss(const Scenario& pinned) {
    Duration at;
    if (harness::find_service(pinned.service)->built_in_as != "lockstepd" ||
        !scenario::parse(scenario::value_of(pinned, key_of_cluster_loss).value_or(""), at) ||
        at.ns <= 0)
        return std::nullopt;
    return at;
}

/// Delays everything that begins at `from` or later.
void delay_from(Scenario& pinned, Duration from, Duration delay) {
    delay = std::min(delay, scenario::limits::longest - pinned.run.faults_for);
    for (sim::Fault& fault : pinned.faults)
        if (fault.start >= from) fault.start += delay;
    for (scenario::Operation& operation : pinned.operations)
        if (operation.at >= from) operation.at += delay;
    if (const auto at = cluster_loss(pinned); at && *at >= from)
        (void)scenario::set_value(pinned, key_of_cluster_loss, scenario::text_of(*at + delay));
    pinned.run.faults_for += delay;
}

/// Returns the first start, and each start that follows a gap longer than `close_gap`, in order.
std::vector<Duration> free_starts(const Scenario& pinned) {
    std::vector<std::pair<Duration, Duration>> spans;
    spans.reserve(pinned.faults.size() + pinned.operations.size() + 1);
    for (const sim::Fault& fault : pinned.faults)
        spans.emplace_back(fault.start, fault.start + fault.duration);
    for (const scenario::Operation& operation : pinned.operations)
        spans.emplace_back(operation.at, operation.at);
    if (const auto at = cluster_loss(pinned)) spans.emplace_back(*at, *at);
    std::ranges::sort(spans);
    std::vector<Duration> starts;
    Duration last_end;
    for (const auto& [start, end] : spans) {
        if (starts.empty() || start - last_end > close_gap) starts.push_back(start);
        last_end = std::max(last_end, end);
    }
    return starts;
}

}  // namespace

bool shifts_faults(const Scenario& scenario) {
    return !scenario.run.exact_times && !scenario.repro &&
           (scenario.swarm || !scenario.faults.empty() || !scenario.operations.empty());
}

void shift_faults(Scenario& pinned, std::uint64_t seed, Duration cycle) {
    // Delay the faults until after the lock is first granted. The simulator would postpone an
    // earlier fault to that moment, so the fault would always hit the very start of a lease.
    const Duration first_grant = pinned.raft.election_max.max * 2;
    Duration first_fault = first_grant;
    for (const sim::Fault& fault : pinned.faults) first_fault = std::min(first_fault, fault.start);
    delay_from(pinned, {}, first_grant - first_fault + part_of(cycle, cycles_to_wait(seed)));
}

void widen_gaps(Scenario& pinned, std::uint64_t seed, Duration cycle) {
    const std::vector<Duration> starts = free_starts(pinned);
    // From the last to the first, so that the starts that are still to come stay in place.
    for (std::size_t i = starts.size(); i-- > 1;)
        delay_from(pinned, starts[i], part_of(cycle, share_of_cycle(seed, i - 1)));
}

std::set<std::size_t> close_faults(const Scenario& scenario, std::uint64_t seeds) {
    constexpr std::uint64_t least_seeds = 4;
    std::set<std::size_t> close;
    if (!shifts_faults(scenario) || scenario.faults.empty()) return close;
    // By listed fault: its distances from the last start that seeds move.
    std::map<std::size_t, std::set<Duration>> distances;
    for (std::uint64_t seed = 1; seed <= std::max(seeds, least_seeds); ++seed) {
        const scenario::Resolved run = harness::resolve(scenario, seed);
        const std::vector<Duration> starts = free_starts(scenario::pinned(scenario, run));
        for (std::size_t i = 0; i < run.listed_positions.size(); ++i)
            distances[run.listed_positions[i]].insert(
                run.plan[i].start -
                *std::prev(std::ranges::upper_bound(starts, run.plan[i].start)));
    }
    for (const auto& [fault, found] : distances)
        if (found.size() == 1 && found.begin()->ns > 0) close.insert(fault);
    return close;
}

}  // namespace lockstep::lease
