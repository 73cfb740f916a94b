#pragma once

#include "scenarios/format/scenario.hpp"
#include "tools/testing/common/plan.hpp"

#include <string>
#include <vector>

namespace lockstep::tools::testing {

/// Returns the settings with which drawn faults last for several turns of these workers, and with
/// which the workers then have time for their goals. None if the scenario draws no faults.
///
/// Hours of heartbeats take seconds to simulate. So with `slows_service`, very long turns also get
/// longer leases and timeouts, unless the test has chosen any of these.
std::vector<std::string> stretched(const scenario::Scenario& scenario, const Plan& plan,
                                   const Pace& pace, bool slows_service);

/// A quiet period in which the workers can reach their goals, even with the longest rests.
Duration time_for_goals(const Plan& plan, const Pace& pace);

}  // namespace lockstep::tools::testing
