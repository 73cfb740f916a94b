#include "core/base/format.hpp"
#include "tests/extras/advisor/known/comparison.hpp"

#include <algorithm>

namespace lockstep::advisor {
namespace {

/// Replays the longest pause with different leases: from a little shorter than the pause to nearly
/// twice as long.
Comparison longest_stop(const logs::Series& pauses, std::uint64_t seed) {
    const Duration stop = std::ranges::max_element(pauses.points, {}, &logs::Point::length)->length;
    std::vector<Duration> leases;
    for (const std::int64_t percent : {87, 99, 105, 116, 130, 145, 151, 180})
        leases.push_back(milliseconds((stop.ns / 1'000'000 * percent / 100 + 50) / 100 * 100));
    return compare_longest_stop(pauses, leases, seed);
}

}  // namespace

std::vector<Comparison> all_comparisons(const logs::Series& pauses, std::uint64_t seed) {
    std::vector<Comparison> all{compare_closed_form(seed), compare_takeover(seed),
                                compare_traffic(seed)};
    if (pauses.timed && !pauses.points.empty()) all.push_back(longest_stop(pauses, seed));
    all.push_back(compare_kubernetes(seed));
    all.push_back(compare_fidelities(seed, seconds(3'600) * 20));
    return all;
}

std::string comparison_text(const Comparison& comparison) {
    std::string text = fmt::format("{}\n  {:<52} {:>9} {:>9}  99.9% interval\n", comparison.title,
                                   comparison.unit, "known", "ours");
    for (const Compared& row : comparison.rows)
        text += fmt::format("  {:<52} {:>9.4g} {:>9.4g}  {:.4g} to {:.4g}  {}\n", row.what,
                            row.known, row.ours, row.interval.low, row.interval.high,
                            row.agrees() ? "agrees" : "DISAGREES");
    return text + fmt::format("  Source of the known results: {}.\n\n", comparison.source);
}

}  // namespace lockstep::advisor
