#include "tools/repro/original_trial.hpp"

#include "harness/catalogue.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/judge.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::repro {
namespace {

OriginalTrial not_tried(std::string why) {
    return {OriginalTrial::Result::NotTried, std::move(why)};
}

/// Returns "" if the run has neither the repro's failure nor one that the scenario does not intend.
std::string failure_of_original(const scenario::Scenario& scenario, const harness::Outcome& outcome,
                                const Fingerprint& why) {
    if (outcome.end == harness::End::Crashed) return "a crash";
    if (outcome.end == harness::End::Stuck) return "a run that gets stuck";
    const auto demands = harness::demands_of(scenario, outcome.seed);
    std::string name;
    for (const properties::Report& report : outcome.reports) {
        if (report.verdict != properties::Verdict::Violated) continue;
        if (report.id != why.property && demands && demands.value().expects(report.id)) continue;
        if (name.empty() || report.id == properties::PropertyId::Fence2)
            name = harness::failure_name(report.id, outcome);
    }
    return name;
}

}  // namespace

OriginalTrial try_original(const Repro& repro, const std::vector<std::string>& sets,
                           const std::function<bool()>& stop) {
    constexpr std::uint64_t most_runs = 70;
    constexpr std::uint64_t most_steps = 3'000'000;
    if (!repro.original) return not_tried("the repro does not name it");
    const OriginalRun& original = *repro.original;
    if (std::ranges::any_of(sets, [](const std::string& set) {
            return set.starts_with("repro.") || set.find('[') < set.find('=');
        }))
        return not_tried("its faults and its seed are not those of the repro");
    const auto before = harness::load_scenario(original.scenario, original.sets);
    if (!before) return not_tried(harness::error_text(before.error()));
    std::vector<std::string> all = original.sets;
    all.append_range(sets);
    const auto after = harness::load_scenario(original.scenario, all);
    if (!after) return not_tried(harness::error_text(after.error()));

    harness::RunOptions options;
    options.stop = stop;
    OriginalTrial trial{OriginalTrial::Result::Holds};
    bool has_grant = false;
    for (std::uint64_t steps = 0; trial.runs < most_runs && steps < most_steps; ++trial.runs) {
        trial.seed = original.seed + trial.runs;
        const harness::Outcome outcome = harness::run_isolated(after.value(), trial.seed, options);
        if (outcome.end == harness::End::OutOfTime) return not_tried("the runs were interrupted");
        trial.text = failure_of_original(after.value(), outcome, repro.fingerprint);
        if (!trial.text.empty()) return {OriginalTrial::Result::Fails, trial.text, trial.seed};
        if (const std::string inconclusive_reason = first_doubt_text(outcome);
            !inconclusive_reason.empty())
            return not_tried(inconclusive_reason);
        steps += outcome.steps;
        has_grant = has_grant || !outcome.exercise.no_grant;
    }
    if (repro.needs_grant && !has_grant) return not_tried("no client got the lock in its runs");
    const harness::Outcome control = harness::run_isolated(before.value(), original.seed, options);
    if (failure_of_original(before.value(), control, repro.fingerprint).empty())
        return not_tried("its seed no longer fails, even without this setting");
    return trial;
}

}  // namespace lockstep::repro
