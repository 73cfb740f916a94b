#pragma once

#include "repro/explain/explanation.hpp"

namespace lockstep::harness {

/// Tells what happened last in a run that ended with a failed assertion or an exception. The result
/// has no property and no cause. Its story is empty if the outcome has no log.
Explanation last_steps(const Outcome& outcome, const scenario::Resolved& settings);

}  // namespace lockstep::harness
