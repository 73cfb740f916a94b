#include "tools/lease/scenario/row_runs.hpp"

#include "harness/services.hpp"
#include "scenarios/choices.hpp"
#include "scenarios/scenario_fields.hpp"
#include "scenarios/scenario_values.hpp"

#include <algorithm>
#include <cmath>
#include <optional>

namespace lockstep::lease {
namespace {

using scenario::Scenario;

/// Returns the renewal interval, or std::nullopt if the client derives it from the lease.
std::optional<Duration> renewal_of(const Scenario& scenario, std::uint64_t seed) {
    // A saved failing run (a repro) always stores a renewal interval, even if the original scenario
    // set none. So treat the default value, a third of the lease, as not set.
    if (scenario.repro && scenario.lease.renew_every == scenario.lease.ttl.max / 3) return {};
    if (std::ranges::count(scenario.draws, "lease.renew_every", &scenario::Choice::key) == 0)
        return scenario.lease.renew_every;
    std::vector<std::string> notes;
    return scenario::choose(scenario, seed, notes).lease.renew_every;
}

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

/// Delays the loss of a whole `lockstepd` cluster by `shift`. This fault needs its own code,
/// because it is a service setting and not an entry of Scenario::faults.
void shift_cluster_loss(Scenario& pinned, Duration shift) {
    constexpr const char* key = "service_settings.lost_at";
    if (harness::find_service(pinned.service)->built_in_as != "lockstepd") return;
    Duration at;
    if (!scenario::parse(scenario::value_of(pinned, key).value_or(""), at) && at.ns > 0)
        (void)scenario::set_value(pinned, key, scenario::text_of(at + shift));
}

}  // namespace

std::vector<std::string> RowSetting::sets() const {
    std::vector<std::string> all{"lease.ttl=" + scenario::text_of(lease)};
    if (!renewal_key.empty()) all.push_back(renewal_key + "=" + renewal_value);
    return all;
}

Scenario with_setting(const Scenario& scenario, std::uint64_t seed, const RowSetting& setting) {
    Scenario changed = scenario::pinned(scenario, harness::resolve(scenario, seed));
    changed.lease.ttl = {setting.lease, setting.lease};
    changed.lease.renew_every = renewal_of(scenario, seed);
    if (!setting.renewal_key.empty())
        (void)scenario::set_value(changed, setting.renewal_key, setting.renewal_value);
    if (changed.run.quiet < scenario::shortest_quiet(changed)) changed.run.quiet.reset();
    return changed;
}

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
    const Duration drawn =
        microseconds(std::llround(cycles_to_wait(seed) * static_cast<double>(cycle.ns) / 1'000));
    const Duration shift = std::min(first_grant - first_fault + drawn,
                                    scenario::limits::longest - pinned.run.faults_for);
    for (sim::Fault& fault : pinned.faults) fault.start += shift;
    for (scenario::Operation& operation : pinned.operations) operation.at += shift;
    shift_cluster_loss(pinned, shift);
    pinned.run.faults_for += shift;
}

}  // namespace lockstep::lease
