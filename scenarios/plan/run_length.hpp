#pragma once

#include "core/base/result.hpp"
#include "scenarios/format/scenario.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Lengthens a run for faults and checks that need more time. Use this only for keys that the user
/// has not set.
namespace lockstep::scenario {

/// Lengthens the run so that, with any seed, there is time for every `[[fault]]` and
/// `[[operation]]`. Also leaves time for several leases, and for several iterations of a worker's
/// loop. The scenario need not be validated yet.
void make_room(Scenario& scenario);

/// Like apply_sets(), but fits `run.faults_for` to what the settings have made longer or shorter.
/// Never shortens the run below `least`.
Result<void> apply_sets_with_room(Scenario& scenario, const std::vector<std::string>& settings,
                                  Duration least);

/// Returns the smallest `run.faults_for` that gives all faults and the workload enough time.
Duration time_for_faults(const Scenario& scenario);

/// Returns a warning if the run is too short for two iterations of a worker's loop, or for a lease
/// to expire. Returns "" otherwise, and always for a repro file. The scenario must be valid.
std::string short_run_warning(const Scenario& scenario);

/// Returns the time after the faults that the workload's served_within, work_within and
/// must_survive need to fail. Returns zero without these keys. Ignores [draw].
Duration time_for_checks(const Scenario& scenario);

/// Returns how long a holder may work before it writes.
Duration longest_work(const Workload& workload);
/// Returns how long a worker may idle before it asks for the lock again.
Duration longest_rest(const Workload& workload);
/// Returns how long a worker may wait after a tick, before it asks for the lock.
Duration longest_delay_after_tick(const Workload& workload);

}  // namespace lockstep::scenario
