#pragma once

#include "harness/explore/worker.hpp"
#include "harness/run.hpp"
#include "harness/verdict/crash_kind.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace lockstep::harness {

struct CrashRecord;

/// Runs numbered jobs in a child process, so that tested code can neither end nor block the caller.
/// The child sees the caller's memory as it was at the first job.
class IsolatedJobs {
public:
    explicit IsolatedJobs(std::function<Outcome(std::size_t job)> run_job);

    /// Returns the outcome without its seed, log and names. It is `Crashed` if the child died, and
    /// `OutOfTime` if `stop` returned true first. The next job then gets a new child. If the child
    /// dies after earlier jobs, they may have damaged it, so a new child repeats the job.
    Outcome run(std::size_t job, const std::function<bool()>& stop);

private:
    Outcome run_once(std::size_t job, const std::function<bool()>& stop);

    RunSeed run_job_;
    std::unique_ptr<Worker> worker_;
};

/// Like run(), but as one job of IsolatedJobs.
Outcome run_isolated(const scenario::Scenario& scenario, std::uint64_t seed,
                     const RunOptions& options = {});

/// Computes a text in a child process. Returns std::nullopt if the child died, or `stop` came
/// first.
std::optional<std::string> text_from_child(const std::function<std::string()>& compute,
                                           const std::function<bool()>& stop);

/// Returns the outcome of a run that ended its process. `how` is what Worker::end() returns.
Outcome fatal_outcome(const std::string& how);
/// The same with the place and time of the crash. `status` is that of waitpid().
Outcome fatal_outcome(int status, const CrashRecord& record);
/// Throws OutOfMemory if the child with this status and record has ended for lack of memory.
void throw_if_out_of_memory(int status, const CrashRecord& record);

}  // namespace lockstep::harness
