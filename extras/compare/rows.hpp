#pragma once

#include "core/base/result.hpp"
#include "scenarios/plan/known_systems.hpp"

#include <string>
#include <vector>

namespace lockstep::compare {

/// One row of the table: a lock service with certain settings.
struct Row {
    std::string service;
    /// What the service needs in every scenario, such as its number of servers: KEY=VALUE.
    std::vector<std::string> needs;
    /// What makes the row differ from the service's defaults, as written in rows.cpp.
    std::vector<std::string> changes;
    std::string client = "-";                 ///< the library that is modelled, with its version
    const systems::System* system = nullptr;  ///< null if it is no known system
    Duration lease = {};                      ///< the library's default; zero: unknown
    bool has_lease = true;

    /// Returns the row's settings for `--set`, with the service.
    std::vector<std::string> sets() const;
    /// Returns the settings for the default lease. Returns none if the user has set the lease.
    std::vector<std::string> lease_sets(const std::vector<std::string>& user_sets) const;
};

/// Returns the rows of these services, or of all services if none are named. A service of this
/// program that has no entry in rows.cpp gets one row with its defaults.
Result<std::vector<Row>> rows_of(const std::vector<std::string>& services);

/// Returns the setting for `--set`. A key without a table, such as `appendfsync=always`, is a
/// setting of the service.
std::string full_setting(const std::string& change);

}  // namespace lockstep::compare
