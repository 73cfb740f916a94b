#pragma once

#include "tools/lease/scenario/scenario_sweep.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The figures of a sweep over a scenario. Its text, JSON and page all take them from here.
namespace lockstep::lease {

/// A figure is absent if the scenario cannot give it. A note then says why.
struct RowFigures {
    std::optional<std::uint64_t> leases_lost;  ///< interrupted holders
    std::optional<Estimate> losses_in_a_run;
    std::optional<std::uint64_t> late_writes;
    std::optional<Estimate> takeover_median;  ///< in seconds, like the next
    std::optional<Estimate> takeover_p99;
    std::optional<Duration> without_work;  ///< the longest of all runs
    std::optional<double> renewals_a_minute;
    std::string promises;  ///< as in JSON and CSV: "held", "BROKEN in 3 runs"
};
/// What became of both promises. JSON and CSV have another word for `not_exercised` than text.
std::string promises_text(const LeaseRow& row, const std::string& not_exercised);
RowFigures figures_of(const ScenarioSweep& sweep, const LeaseRow& row);

/// Returns the interval at which the row's client renewed. If the row did not run because its
/// setting is invalid, returns the value of --renew, if that is above zero.
std::optional<Duration> renewal_shown(const LeaseRow& row);
/// Returns the number of runs per row as text, such as "in 400 runs".
std::string base_of_counts(const ScenarioSweep& sweep);

/// Says what is missing from the table, and what to change for it.
std::vector<std::string> sweep_notes(const ScenarioSweep& sweep);

/// Describes LeaseRow::failure, or returns "".
std::string failure_text(const LeaseRow& row);

}  // namespace lockstep::lease
