#pragma once

#include "scenarios/format/scenario.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// Makes the scenario for one run of a sweep.
namespace lockstep::lease {

/// The lease and the renewal interval that one row of the result table uses.
struct RowSetting {
    Duration lease;
    /// The scenario key that sets the renewal interval, such as "lease.renew_every", and its value.
    /// Both are empty unless the user gave --renew.
    std::string renewal_key = {};
    std::string renewal_value = {};
    std::vector<std::string> varied = {};  ///< the values of --vary, as KEY=VALUE

    /// Returns the settings as arguments for --set, such as "lease.ttl=15s".
    std::vector<std::string> sets() const;
};

/// Returns `scenario` with the random values of `seed` filled in, and then with `setting` applied.
/// The order matters, because the lengths of random faults depend on the lease. In this order,
/// every setting is tested with the same faults.
scenario::Scenario with_setting(const scenario::Scenario& scenario, std::uint64_t seed,
                                const RowSetting& setting);

}  // namespace lockstep::lease
