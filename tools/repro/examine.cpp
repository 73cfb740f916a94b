#include "tools/repro/examine.hpp"

#include "harness/engine/control_run.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "tools/repro/cause_finder.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace lockstep::repro {
namespace {

bool ended_badly(const harness::Failure& failure) {
    return failure.end == harness::End::Crashed || failure.end == harness::End::Stuck;
}

std::vector<Fingerprint> without_causes(const harness::Failure& failure) {
    harness::Outcome outcome;
    outcome.end = failure.end;
    outcome.end_detail = failure.end_detail;
    outcome.reports = failure.violated;
    return all_fingerprints(outcome);
}

/// Runs in a worker.
std::vector<Fingerprint> found_in(const FailedRun& run) {
    const std::uint64_t seed = run.failure->seed;
    const auto run_seed = [seed](const scenario::Scenario& one) { return harness::run(one, seed); };
    const harness::Outcome own = run_seed(*run.scenario);
    const auto control = harness::failing_control_of(*run.scenario, own, run_seed);
    const auto failures_in = [&](const scenario::Scenario& scenario,
                                 const harness::Outcome& outcome, const auto& counts) {
        auto found = all_fingerprints(outcome);
        // Expected violations are not among those of the failure.
        std::erase_if(found, [&](const Fingerprint& why) {
            return !counts(why) ||
                   std::ranges::none_of(run.failure->violated, [&](const auto& report) {
                       return why.property == report.id;
                   });
        });
        add_causes(found, scenario, seed);
        return found;
    };
    auto found = failures_in(*run.scenario, own, [&](const Fingerprint& why) {
        return !control || control->lacks_failure_of(why.property);
    });
    if (control)
        for (Fingerprint& why : failures_in(control->scenario, control->outcome,
                                            [](const Fingerprint&) { return true; }))
            found.push_back(std::move(why));
    return found;
}

}  // namespace

std::vector<std::vector<Fingerprint>> examine(
    const std::vector<FailedRun>& runs, unsigned jobs,
    const std::function<void(const harness::ExploreProgress&)>& on_progress,
    std::chrono::milliseconds budget) {
    std::vector<std::vector<Fingerprint>> all(runs.size());
    std::vector<std::size_t> again;
    for (std::size_t i = 0; i < runs.size(); ++i) {
        if (ended_badly(*runs[i].failure))
            all[i] = without_causes(*runs[i].failure);
        else
            again.push_back(i);
    }
    if (again.empty()) return all;
    harness::ExplorePlan plan;
    plan.subjects = again.size();
    plan.seeds = 1;
    plan.jobs = jobs;
    plan.budget = budget;
    if (budget.count() > 0)
        plan.watchdog = std::min(plan.watchdog, budget + std::chrono::seconds(5));
    // Scenarios and kinds take turns, so that a short budget reaches the first failure of each.
    std::vector<std::size_t> turn(runs.size());
    std::map<std::pair<const scenario::Scenario*, std::vector<std::string>>, std::size_t> seen;
    for (const std::size_t i : again)
        turn[i] = seen[{runs[i].scenario, harness::kind_names(*runs[i].failure)}]++;
    std::stable_sort(again.begin(), again.end(),
                     [&](std::size_t a, std::size_t b) { return turn[a] < turn[b]; });
    std::vector<bool> answered(runs.size());
    const harness::Exploration exploration = harness::run_jobs<std::vector<Fingerprint>>(
        plan, [&](std::size_t subject, std::uint64_t) { return found_in(runs[again[subject]]); },
        [&](std::size_t subject, harness::JobResult<std::vector<Fingerprint>> found) {
            if (!found.value) return;
            answered[again[subject]] = true;
            all[again[subject]] = *std::move(found.value);
        },
        on_progress);
    for (const std::size_t i : again)
        if (!answered[i] && !exploration.interrupted) all[i] = without_causes(*runs[i].failure);
    return all;
}

}  // namespace lockstep::repro
