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
    /// The service's setting for the renewal interval, and its value. Both are empty without
    /// --renew.
    std::string renewal_key = {};
    std::string renewal_value = {};

    /// Returns these changes as arguments for --set.
    std::vector<std::string> sets() const;
};

/// Returns the scenario for one seed of a row. Draws the seed's random values first, and applies
/// `setting` afterwards, so that all rows get the same faults. The order matters because the
/// lengths of random faults are scaled to the lease.
scenario::Scenario with_setting(const scenario::Scenario& scenario, std::uint64_t seed,
                                const RowSetting& setting);

/// True if the scenario has faults, and allows a sweep to delay them with shift_faults().
bool shifts_faults(const scenario::Scenario& scenario);

/// Delays all faults and operations by the same amount, which depends on the seed.
///
/// All sessions open right after the first election. Without the delay, a fault at a fixed time
/// would hit the same point between two renewals in every run. `cycle` is the renewal interval.
void shift_faults(scenario::Scenario& pinned, std::uint64_t seed, Duration cycle);

}  // namespace lockstep::lease
