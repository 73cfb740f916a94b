#pragma once

#include "scenarios/scenario.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// Makes the scenario for one run of a sweep.
namespace lockstep::lease {

/// What one row of a sweep changes in the scenario.
struct RowSetting {
    Duration lease;
    /// Both are empty without --renew. The key depends on the service.
    std::string renewal_key = {};
    std::string renewal_value = {};

    /// Returns the same as values of --set.
    std::vector<std::string> sets() const;
};

/// Returns the run of this seed with the row's setting, and with all that the seed draws written
/// out. `--set lease.ttl` would not do: random faults, and the time for them, grow with the lease.
/// So they are drawn for the scenario's own lease.
scenario::Scenario with_setting(const scenario::Scenario& scenario, std::uint64_t seed,
                                const RowSetting& setting);

/// True if the scenario has faults, and lets a sweep move them.
bool shifts_faults(const scenario::Scenario& scenario);

/// Lets the workers run for a while before the faults and operations begin. These keep their
/// lengths and distances.
///
/// All sessions open right after the first election. So without this, a fault at a fixed time would
/// meet the same point between two renewals in every run. `cycle` is the time between them.
void shift_faults(scenario::Scenario& pinned, std::uint64_t seed, Duration cycle);

}  // namespace lockstep::lease
