#include "tools/gate/run_counts.hpp"

#include "harness/meters/strength_meter.hpp"
#include "harness/services.hpp"
#include "harness/verdict/promises.hpp"
#include "harness/verdict/result_lines.hpp"
#include "properties/facts/property_traits.hpp"
#include "support/text/lists.hpp"

#include <algorithm>
#include <tuple>

namespace lockstep::gate {
namespace {

using properties::PropertyId;

bool checks_all_tokens(const scenario::Scenario& scenario, std::uint64_t seed) {
    const bool is_drawn =
        std::ranges::contains(scenario.draws, "resource.fencing", &scenario::Choice::key);
    return (is_drawn ? harness::resolve(scenario, seed).fencing : scenario.resource.fencing) ==
           scenario::Fencing::Fenced;
}

bool broke_an_assumption(const properties::Report& report) {
    return report.excusable || (report.first && report.first->excused_by);
}

void count_sound_run(RunCounts& counts, const harness::Outcome& outcome, bool is_fenced) {
    std::set<PropertyId> shown;
    for (const properties::Report& report : outcome.reports)
        if (std::ranges::contains(harness::main_promise_ids(), report.id) &&
            harness::shows_promise(outcome, report))
            shown.insert(report.id);
    ++counts.sound;
    if (is_fenced && shown.contains(PropertyId::Grant1) &&
        harness::result_of(properties::PromiseId::ExclusionUnderFencing, outcome) ==
            harness::PromiseResult::Held)
        ++counts.tested_both;
    counts.held.merge(shown);
}

RunCounts& counts_for(std::vector<RunCounts>& all, const scenario::Scenario& scenario) {
    const TestedCode code = tested_code(scenario);
    const std::string& name =
        code == TestedCode::Service ? scenario.service : scenario.workload.worker;
    const auto key = [](const RunCounts& counts) { return std::tie(counts.code, counts.name); };
    const auto place = std::ranges::lower_bound(all, std::tie(code, name), {}, key);
    if (place != all.end() && key(*place) == std::tie(code, name)) return *place;
    return *all.insert(place, {code, name});
}

}  // namespace

std::string_view to_string(TestedCode code) {
    switch (code) {
        case TestedCode::Worker:
            return "worker";
        case TestedCode::Service:
            return "service";
        case TestedCode::Core:
            return "core";
        case TestedCode::Models:
            return "models";
    }
    return "";
}

TestedCode tested_code(const scenario::Scenario& scenario) {
    if (!scenario.workload.worker.empty()) return TestedCode::Worker;
    const harness::ServiceEntry* service = harness::find_service(scenario.service);
    if (service == nullptr || service->built_in_as.empty()) return TestedCode::Service;
    return harness::runs_own_code(scenario) ? TestedCode::Core : TestedCode::Models;
}

void count_run(std::vector<RunCounts>& all, const std::vector<scenario::Scenario>& scenarios,
               std::size_t subject, const harness::Demands& demands,
               const harness::Outcome& outcome) {
    const scenario::Scenario& scenario = scenarios[subject];
    RunCounts& counts = counts_for(all, scenario);
    if (counts.scenarios.insert(subject).second) {
        const auto ran = mapped(counts.scenarios, [&](std::size_t i) { return scenarios[i]; });
        counts.subject = harness::subject_text(ran);
        scenario::Resolved longest = harness::resolve(scenario, outcome.seed);
        longest.ttl = std::max(longest.ttl, scenario.lease.ttl.max);
        counts.takeover = std::max(counts.takeover, harness::takeover_time(longest));
    }
    const harness::Judgement judgement = harness::judge(demands, outcome);
    if (!judgement.as_expected()) {
        ++counts.failed;
        return;
    }
    const bool is_fenced = checks_all_tokens(scenario, outcome.seed);
    const auto follows_from_no_fencing = [&](PropertyId id) {
        return !is_fenced && properties::traits_of(id).topic == properties::Topic::Resource;
    };
    if (!std::ranges::all_of(judgement.as_intended, follows_from_no_fencing))
        ++counts.intended;
    else if (!judgement.as_intended.empty() ||
             std::ranges::any_of(outcome.reports, broke_an_assumption))
        ++counts.beyond_assumptions;
    else
        count_sound_run(counts, outcome, is_fenced);
}

}  // namespace lockstep::gate
