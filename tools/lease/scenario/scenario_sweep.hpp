#pragma once

#include "core/base/result.hpp"
#include "harness/explore/explore.hpp"
#include "harness/explore/settle.hpp"
#include "harness/verdict/tally.hpp"
#include "scenarios/format/scenario.hpp"
#include "tools/lease/month/month.hpp"
#include "tools/lease/scenario/client_times.hpp"
#include "tools/lease/scenario/sweep_rows.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

/// Implements `lockstep lease SCENARIO`, which runs the scenario with several leases and renewal
/// intervals. All of them get the same seeds and faults. This folder uses the full simulator, while
/// the rest of tools/lease uses a simplified model of the service.
namespace lockstep::lease {

/// The scenario with one value for each key of --vary.
struct Variant {
    std::vector<std::string> sets;  ///< these values, as KEY=VALUE
    std::string name;               ///< empty if the sweep has no other variant
    scenario::Scenario scenario;
    SweepAxes axes;
};

struct SweepRequest {
    std::vector<Variant> variants;
    unsigned jobs = 1;
    std::chrono::milliseconds budget{0};  ///< zero: no limit
    std::function<void(const harness::ExploreProgress&)> on_progress;
    std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();

    bool is_late() const { return budget.count() > 0 && harness::time_since(began) >= budget; }
    /// For ExplorePlan::budget.
    std::chrono::milliseconds time_left() const;
};

/// The runs with one lease and one renewal interval.
struct LeaseRow : PlannedRow {
    harness::Tally tally;
    ClientTimes client = {};
    std::vector<double> losses = {};  ///< of living holders, for each run
    /// The seconds after each crash of a holder, in ascending order. Infinite if the run ended
    /// first.
    std::vector<double> takeovers = {};
    std::uint64_t broken_runs = 0;  ///< that broke one of the two promises
    /// The first of these, or else the first run that failed in another way.
    std::optional<harness::Outcome> failure = {};
    std::string reproduce = {};  ///< the command for `failure`; the caller of the sweep sets it
    std::size_t variant = 0;
    std::string variant_name = {};
    // These two only if the faults have frequencies.
    std::optional<month::RowMonth> month = {};
    std::optional<scenario::Scenario> failed_run = {};  ///< repeats `failure`
};

struct SweepRuns {
    scenario::Scenario scenario;  ///< of the first variant
    std::uint64_t seeds = 0;      ///< each row runs the seeds from 1 to this number
    /// A note for the user if invalid values of --lease or --renew were skipped, or "".
    std::string left_out;
    std::vector<LeaseRow> rows = {};
    harness::Exploration exploration = {};
    std::string command = {};  ///< that repeats the sweep; its caller sets it
    /// The positions in Scenario::faults of the faults that keep their distance from an earlier
    /// one.
    std::set<std::size_t> close_faults = {};
    std::vector<Variant> variants = {};
    // These two only if the faults have frequencies.
    std::optional<month::MonthQuestion> question = {};
    double share_in_incidents = 0;  ///< the share of its time that a worker is in an incident

    const scenario::Scenario& scenario_of(const LeaseRow& row) const {
        return variants.at(row.variant).scenario;
    }
    bool has_stopped() const { return exploration.interrupted || exploration.out_of_time; }
};

struct ScenarioSweep : SweepRuns {
    harness::Settled settled;  ///< of all rows together
};

/// Returns the scenario to run for this row and seed. The caller must have filled in `row.client`.
scenario::Scenario run_of(const scenario::Scenario& scenario, const LeaseRow& row,
                          std::uint64_t seed);

/// Returns the report of a violated property that belongs to mutual exclusion under fencing or to
/// "no lost grant", or null. It also counts if the scenario intends it, or has no fencing.
const properties::Report* broken_promise(const harness::Outcome& outcome);

/// Returns the rows of all variants with the times of their clients, and without runs. Returns the
/// same errors as plan_rows().
Result<SweepRuns> plan_sweep(const SweepRequest& request, std::uint64_t seeds);

/// Adds a run to the row's tally. Returns true if it has become LeaseRow::failure.
bool count_failure(LeaseRow& row, const harness::Outcome& outcome);

/// Runs all rows. If they miss a demand, further seeds try it with the scenario's own lease.
Result<ScenarioSweep> sweep_scenario(const SweepRequest& request, harness::Origin origin,
                                     std::uint64_t seeds);

inline constexpr const char* no_lease_meets_targets = "no lease meets the targets";
harness::OverallVerdict verdict_of(const ScenarioSweep& sweep);

}  // namespace lockstep::lease
