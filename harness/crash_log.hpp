#pragma once

#include "harness/run.hpp"

namespace lockstep::harness {

/// Completes the outcome of a run that ended its process. Adds the names, the log up to the crash,
/// and what the properties had seen before the last instant. For that, child processes repeat the
/// run with `options`, so the caller is safe from the crash.
Outcome with_crash_log(const scenario::Scenario& scenario, const Outcome& crash,
                       const RunOptions& options);

}  // namespace lockstep::harness
