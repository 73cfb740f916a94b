#pragma once

#include "harness/run.hpp"

#include <functional>

namespace lockstep::harness {

/// Completes the outcome of a run that ended its process. Adds the names, the log up to the crash,
/// and what the properties had seen until then. For that, child processes repeat the
/// run with `options`, so the caller is safe from the crash.
Outcome with_crash_log(const scenario::Scenario& scenario, const Outcome& crash,
                       const RunOptions& options);

/// Adds what a run had found when it ended its process: the verdicts of the properties, the marks
/// and the faults. For that, child processes call `job`, which must repeat the run. Adds nothing if
/// the outcome is not fatal, or if `stop` returns true first.
void add_last_results(Outcome& crash, const std::function<Outcome()>& job,
                      const std::function<bool()>& stop);

/// Like run_isolated(), but with add_last_results().
Outcome run_with_last_results(const scenario::Scenario& scenario, std::uint64_t seed,
                              const RunOptions& options = {});

}  // namespace lockstep::harness
