#include "tools/lease/scenario/row_runs.hpp"

#include "harness/services.hpp"
#include "scenarios/format/choices.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <algorithm>
#include <optional>

namespace lockstep::lease {
namespace {

using scenario::Scenario;

/// Returns the renewal interval, or std::nullopt if the client derives it from the lease.
std::optional<Duration> renewal_of(const Scenario& scenario, std::uint64_t seed) {
    // A saved failing run (a repro) always stores a renewal interval, even if the original scenario
    // set none. So treat the default value, a third of the lease, as not set.
    if (scenario.repro && scenario.lease.renew_every == scenario.lease.ttl.max / 3) return {};
    if (!std::ranges::contains(scenario.draws, "lease.renew_every", &scenario::Choice::key))
        return scenario.lease.renew_every;
    std::vector<std::string> notes;
    return scenario::choose(scenario, seed, notes).lease.renew_every;
}

}  // namespace

std::vector<std::string> RowSetting::sets() const {
    std::vector<std::string> all{"lease.ttl=" + scenario::text_of(lease)};
    if (!renewal_key.empty()) all.push_back(renewal_key + "=" + renewal_value);
    all.append_range(varied);
    return all;
}

Scenario with_setting(const Scenario& scenario, std::uint64_t seed, const RowSetting& setting) {
    Scenario changed = scenario::pinned(scenario, harness::resolve(scenario, seed));
    changed.lease.ttl = {setting.lease, setting.lease};
    changed.workload.no_interruptions = false;  // the table counts them
    changed.lease.renew_every = renewal_of(scenario, seed);
    if (!setting.renewal_key.empty())
        (void)scenario::set_value(changed, setting.renewal_key, setting.renewal_value);
    if (changed.run.quiet < scenario::shortest_quiet(changed)) changed.run.quiet.reset();
    return changed;
}

}  // namespace lockstep::lease
