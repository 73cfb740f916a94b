#include "harness/explore/isolated.hpp"

#include "harness/explore/crash_place.hpp"

#include <csignal>
#include <poll.h>
#include <sys/wait.h>
#include <utility>
#include <vector>

namespace lockstep::harness {
namespace {

constexpr int stop_check_ms = 50;

}  // namespace

IsolatedWorker::IsolatedWorker(std::function<PackedResult(std::size_t)> run_job)
    : run_job_([run = std::move(run_job)](std::size_t job, std::uint64_t) { return run(job); }) {}

PackedResult IsolatedWorker::run(std::size_t job, const std::function<bool()>& stop) {
    const bool fresh = worker_ == nullptr;
    PackedResult result = run_once(job, stop);
    if (fresh || !is_fatal(result.run.end_detail)) return result;
    return run_once(job, stop);
}

PackedResult IsolatedWorker::run_once(std::size_t job, const std::function<bool()>& stop) {
    if (!worker_) worker_ = std::make_unique<Worker>(run_job_, std::vector<int>());
    std::vector<PackedResult> results;
    for (bool alive = worker_->give({job, 0, 1}); alive;) {
        pollfd pipe{worker_->result_fd(), POLLIN, 0};
        ::poll(&pipe, 1, stop_check_ms);
        alive = worker_->receive(results);
        if (!results.empty()) return std::move(results.front());
        if (alive && stop && stop()) {
            worker_.reset();
            PackedResult stopped;
            stopped.run.end = End::OutOfTime;
            return stopped;
        }
    }
    return {std::nullopt, std::exchange(worker_, nullptr)->end_crashed()};
}

IsolatedJobs::IsolatedJobs(std::function<Outcome(std::size_t)> run_job)
    : worker_([run = std::move(run_job)](std::size_t job) {
          return PackedResult{std::nullopt, run(job)};
      }) {}

Outcome run_isolated(const scenario::Scenario& scenario, std::uint64_t seed,
                     const RunOptions& options) {
    IsolatedJobs child([&](std::size_t) { return run(scenario, seed, options); });
    Outcome outcome = child.run(0, options.stop);
    outcome.seed = seed;
    return outcome;
}

Outcome fatal_outcome(const std::string& how) {
    Outcome outcome;
    outcome.end = End::Crashed;
    outcome.end_detail = fatal_detail(how, {});
    return outcome;
}

void throw_if_out_of_memory(int status, const CrashRecord& record) {
    const bool was_killed = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
    if (!record.out_of_memory && (!was_killed || kills_for_memory() == record.earlier_kills))
        return;
    throw record.scenario != nullptr ? OutOfMemory(record.name.data(), record.seed) : OutOfMemory();
}

Outcome fatal_outcome(int status, const CrashRecord& record) {
    // The walk of a damaged stack may have ended the process with a second signal.
    const std::string how = WIFSIGNALED(status) && record.signal != 0 ? signal_text(record.signal)
                                                                      : status_text(status);
    Outcome outcome;
    outcome.end = End::Crashed;
    outcome.end_detail = fatal_detail(how, crash_place(record));
    outcome.steps = record.position.steps;
    outcome.events = record.position.events;
    outcome.digest = record.position.digest;
    outcome.simulated = Duration{record.position.at_ns};
    return outcome;
}

}  // namespace lockstep::harness
