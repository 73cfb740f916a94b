#include "tools/repro/narrator.hpp"

#include "core/base/format.hpp"
#include "harness/result/probes.hpp"
#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "properties/facts/design.hpp"
#include "properties/facts/violation_kind.hpp"
#include "support/text/program_word.hpp"
#include "tools/repro/every_fault.hpp"
#include "tools/repro/explain/last_steps.hpp"
#include "tools/repro/explain/tell_moves.hpp"

#include <algorithm>
#include <ranges>
#include <set>

namespace lockstep::repro {
namespace {

/// A change of the core brings its probes along. So the last that the story's processes have
/// reached point to the changed code.
Explanation with_probes(Explanation told, const harness::Outcome& outcome) {
    constexpr std::size_t most_probes = 3;
    if (told.story.empty()) return told;
    const ExplainedStep last = told.story.back();
    const bool has_crashed =
        outcome.end == harness::End::Crashed && last.position + 1 == outcome.log.size();
    std::set<std::size_t> shown;
    for (const auto& [number, position, at, process] : outcome.probes | std::views::reverse) {
        const bool is_before = at <= last.at && (position <= last.position + 1 || has_crashed);
        if (shown.size() == most_probes) break;
        if (!is_before ||
            (process && !std::ranges::contains(told.story, process, &ExplainedStep::process)) ||
            !shown.insert(number).second)
            continue;
        const harness::Probe& probe = harness::declared_probes().at(number);
        const ExplainedStep step{
            at, process, fmt::format("PROBE: {} ({}:{})", probe.text, probe.file, probe.line),
            false, std::min(position, last.position)};
        for (auto* story : {&told.story, &told.whole_story})
            if (!story->empty())
                story->insert(std::ranges::lower_bound(story->begin(), story->end() - 1, position,
                                                       {}, &ExplainedStep::position),
                              step);
        const auto place = std::ranges::lower_bound(told.chain, step.position);
        if (place != told.chain.end() && *place != step.position)
            told.chain.insert(place, step.position);
    }
    told.begins = told.story.front().at;
    return told;
}

}  // namespace

const Narrator& narrator_of(std::string_view service) {
    static constexpr Narrator of_events{tell_events, tell_last_events, add_planned_faults,
                                        "--html why.html", "timeline"};
    static constexpr Narrator of_moves{tell_moves, tell_last_moves, add_faults_of_moves,
                                       "--verbose", "all steps"};
    return harness::engine_of(service).has_fault_plan ? of_events : of_moves;
}

Explanation explain(const harness::Outcome& outcome, const scenario::Resolved& settings,
                    const properties::Violation& violation) {
    Explanation told = narrator_of(settings.service).explain(outcome, settings, violation);
    const properties::ViolationKind* kind = find_kind(violation, outcome.is_of_adversary);
    if (kind != nullptr && kind->rule != properties::Rule::None &&
        harness::rules_of(settings.service).traits.runs_core)
        told.cause +=
            fmt::format(" This check demands a rule of today's design; see `{} explain {}`.",
                        text::program_word(harness::program_name()), name_of(kind->rule));
    return with_probes(told, outcome);
}

Explanation last_steps(const harness::Outcome& outcome, const scenario::Resolved& settings) {
    if (outcome.log.empty()) return {};
    return with_probes(narrator_of(settings.service).last_steps(outcome, settings), outcome);
}

}  // namespace lockstep::repro
