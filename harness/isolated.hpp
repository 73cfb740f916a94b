#pragma once

#include "harness/run.hpp"
#include "harness/worker.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

namespace lockstep::harness {

/// Runs numbered jobs in a child process, so that tested code can neither end nor block the caller.
/// The child sees the caller's memory as it was at the first job.
class IsolatedJobs {
public:
    explicit IsolatedJobs(std::function<Outcome(std::size_t job)> run_job);

    /// Returns the outcome without its seed, log and names. It is `Crashed` if the child died, and
    /// `OutOfTime` if `stop` returned true first. The next job then gets a new child.
    Outcome run(std::size_t job, const std::function<bool()>& stop);

private:
    RunSeed run_job_;
    std::unique_ptr<Worker> worker_;
};

/// Like run(), but as one job of IsolatedJobs.
Outcome run_isolated(const scenario::Scenario& scenario, std::uint64_t seed,
                     const RunOptions& options = {});

/// Returns the outcome of a run that ended its process. `how` is what Worker::end() returns.
Outcome fatal_outcome(const std::string& how);
/// True for the Outcome::end_detail of such a run. It would end any process that repeats it.
bool is_fatal(const std::string& end_detail);

}  // namespace lockstep::harness
