#include "tools/repro/shrink/simpler.hpp"

#include "harness/services.hpp"
#include "scenarios/format/pinned_check.hpp"
#include "tools/repro/shrink/candidates.hpp"

#include <algorithm>

namespace lockstep::repro {
namespace {

/// Rounded numbers have at most this many digits. More digits would not help a reader.
constexpr int read_digits = 6;

std::int64_t first_digit(std::int64_t n) {
    std::int64_t power = 1;
    while (n / power >= 10) power *= 10;
    return power;
}

void add_once(std::vector<std::int64_t>& all, std::int64_t n) {
    if (!std::ranges::contains(all, n)) all.push_back(n);
}

bool could_be_written_by_hand(const Scenario& scenario) {
    return scenario::check(scenario) && harness::check_service(scenario);
}

}  // namespace

// Every chain of candidates ends. Each candidate lowers one of these, and raises none above it:
// * the number of faults, of operations and of members of the cluster
// * the rank of a fault's kind, a budget, a link or a workload, and the settings that differ from
//   their defaults
// * the width of ranges
// * the size of numbers
std::vector<Candidate> simpler(const Scenario& scenario) {
    Candidates candidates(scenario);
    without_faults(candidates);
    without_operations(candidates);
    without_members(candidates);
    with_shorter_horizon(candidates);
    with_simpler_faults(candidates);
    with_simpler_operations(candidates);
    with_plainer_settings(candidates);
    with_simpler_numbers(candidates);
    return candidates.take();
}

bool may_follow(const Scenario& origin, const Scenario& changed) {
    // A lease that comes close to its renewal interval would be a new cause of failures.
    if (changed.lease.ttl != origin.lease.ttl &&
        changed.lease.renew_every > changed.lease.ttl.min / 3)
        return false;
    if (could_be_written_by_hand(changed)) return true;
    if (!scenario::check_pinned(changed) || could_be_written_by_hand(origin)) return false;
    Scenario repro = changed;
    repro.repro.emplace();
    return harness::check_service(repro).has_value();
}

void Candidates::offer(Scenario changed, std::string what, bool removal) {
    // A fault at each client of a fleet would make thousands of candidates, each with all faults.
    constexpr std::size_t most_faults = 200'000;
    if (all_.size() * origin_.faults.size() > most_faults || changed == origin_) return;
    if (!(is_valid_ ? is_valid_(changed) : may_follow(origin_, changed))) return;
    all_.push_back({std::move(changed), std::move(what), removal});
}

std::vector<std::int64_t> rounder(std::int64_t n, std::int64_t least) {
    std::vector<std::int64_t> all;
    if (n <= least) return all;
    std::int64_t unit = first_digit(n);
    for (int digit = 0; digit < read_digits && unit > 0; ++digit, unit /= 10)
        if (const std::int64_t round = n - n % unit; round >= least && round < n)
            add_once(all, round);
    return all;
}

std::vector<std::int64_t> smaller(std::int64_t n, std::int64_t least) {
    std::vector<std::int64_t> all;
    if (n <= least) return all;
    all.push_back(least);
    const std::int64_t half = n / 2 - n / 2 % first_digit(n / 2);
    if (half > least) add_once(all, half);
    for (const std::int64_t round : rounder(n, least)) add_once(all, round);
    const std::int64_t step = std::max<std::int64_t>(first_digit(n) / 10, 1);
    if (n % step == 0 && n - step >= least) add_once(all, n - step);
    return all;
}

}  // namespace lockstep::repro
