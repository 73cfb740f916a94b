#include "harness/isolated.hpp"

#include <poll.h>
#include <utility>
#include <vector>

namespace lockstep::harness {
namespace {

// Fingerprints that users have stored contain these words. Do not reword them.
constexpr const char* fatal_words = "the process that ran it ended with ";
constexpr int stop_check_ms = 50;

}  // namespace

IsolatedJobs::IsolatedJobs(std::function<Outcome(std::size_t)> run_job)
    : run_job_([run = std::move(run_job)](std::size_t job, std::uint64_t) { return run(job); }) {}

Outcome IsolatedJobs::run(std::size_t job, const std::function<bool()>& stop) {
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
    return fatal_outcome(std::exchange(worker_, nullptr)->end());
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
    outcome.end_detail = fatal_words + how;
    return outcome;
}

bool is_fatal(const std::string& end_detail) {
    return end_detail.starts_with(fatal_words);
}

}  // namespace lockstep::harness
