#pragma once

#include "core/base/result.hpp"
#include "tools/lease/scenario/row_runs.hpp"
#include "tools/lease/settings/setting.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// Chooses the leases and renewal intervals that a sweep over a scenario runs.
namespace lockstep::lease {

/// The values of --lease, --renew and --points.
struct SweepAxes {
    Choice lease;
    Choice renew = {};
    bool never_renews = false;
    std::optional<std::size_t> points = {};

    /// Returns all requested leases, including those that the service will refuse.
    std::vector<Duration> leases() const;
};

struct PlannedRow {
    RowSetting setting;
    /// This row's renewal interval. Set only if --renew gives several values. Rows with the same
    /// interval form one curve in the plots.
    std::optional<Duration> listed_renewal;
    std::string refusal;  ///< why the setting is invalid and does not run; empty if it is valid
};

struct PlannedRows {
    std::vector<PlannedRow> rows;  ///< sorted by lease, then by renewal interval
    /// Tells the user that invalid values in the range of --lease or --renew were skipped, with one
    /// example and its reason. Empty if none were skipped.
    std::string left_out;
};

/// Returns one row for each combination of lease and renewal interval. Skips invalid values within
/// a range. If the user has typed an invalid value explicitly, its row stays, and `refusal` has the
/// reason. Fails if the service has no lease, or if all rows are invalid.
Result<PlannedRows> plan_rows(const scenario::Scenario& scenario, const SweepAxes& axes,
                              std::uint64_t seeds);

}  // namespace lockstep::lease
