#pragma once

#include "harness/explore/job_result.hpp"
#include "tools/lease/month/cells.hpp"
#include "tools/lease/month/incident_meter.hpp"
#include "tools/lease/scenario/row_runs.hpp"

#include <functional>
#include <map>

namespace lockstep::lease::month {

/// One run of a month: a fleet with the setting of one row, and either censuses or incidents.
struct SampleRun {
    std::size_t row = 0;
    std::uint64_t seed = 0;
    scenario::Scenario scenario;
    MeterPlan plan;
    std::map<std::size_t, std::uint64_t> slots = {};  ///< by cell
};

/// The time of one census. Neighbours hardly depend on each other.
Duration census_time(const Fleet& fleet);

/// These two fill in the scenario and the plan. `run.scenario` must be the calm one of its row.
void plan_censuses(SampleRun& run, const Fleet& fleet, std::int64_t censuses);
void plan_incidents(SampleRun& run, const Fleet& fleet, const FaultFree& fault_free,
                    const RowTimes& row, const std::vector<Cell>& cells);

harness::JobResult<Findings> make_run(const SampleRun& run, const std::function<bool()>& stop);

/// Returns a scenario that repeats the run: it names the workers that were hit.
scenario::Scenario written_out(const SampleRun& run, const Findings& findings);

}  // namespace lockstep::lease::month
