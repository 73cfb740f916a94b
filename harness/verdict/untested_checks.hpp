#pragma once

#include "harness/run.hpp"

#include <string>

namespace lockstep::harness {

/// Says why the workload's served_within, work_within or must_survive could not have failed in
/// these runs, followed by the other `warning`. Both parts may be empty.
std::string with_untested_checks(const Effects& effects, const std::string& warning);

}  // namespace lockstep::harness
