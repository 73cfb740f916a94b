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

IsolatedJobs::IsolatedJobs(std::function<Outcome(std::size_t)> run_job)
    : run_job_([run = std::move(run_job)](std::size_t job, std::uint64_t) { return run(job); }) {}

Outcome IsolatedJobs::run(std::size_t job, const std::function<bool()>& stop) {
    const bool fresh = worker_ == nullptr;
    Outcome outcome = run_once(job, stop);
    if (fresh || !is_fatal(outcome.end_detail)) return outcome;
    return run_once(job, stop);
}

Outcome IsolatedJobs::run_once(std::size_t job, const std::function<bool()>& stop) {
    if (!worker_) worker_ = std::make_unique<Worker>(run_job_, std::vector<int>());
    std::vector<Outcome> outcomes;
    for (bool alive = worker_->give({job, 0, 1}); alive;) {
        pollfd results{worker_->result_fd(), POLLIN, 0};
        ::poll(&results, 1, stop_check_ms);
        alive = worker_->receive(outcomes);
        if (!outcomes.empty()) return std::move(outcomes.front());
        if (alive && stop && stop()) {
            worker_.reset();
            Outcome stopped;
            stopped.end = End::OutOfTime;
            return stopped;
        }
    }
    return std::exchange(worker_, nullptr)->end_crashed();
}

std::optional<std::string> text_from_child(const std::function<std::string()>& compute,
                                           const std::function<bool()>& stop) {
    IsolatedJobs child([&](std::size_t) {
        Outcome carrier;
        carrier.end = End::Finished;
        carrier.end_detail = compute();
        return carrier;
    });
    Outcome answer = child.run(0, stop);
    if (answer.end != End::Finished) return std::nullopt;
    return std::move(answer.end_detail);
}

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
