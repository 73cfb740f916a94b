#include "tools/repro/every_fault.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/services.hpp"
#include "sim/fault_parts.hpp"
#include "sim/fault_traits.hpp"
#include "tools/repro/explain/phrases.hpp"
#include "tools/repro/needed_faults.hpp"

#include <algorithm>
#include <ranges>
#include <set>
#include <string>
#include <vector>

namespace lockstep::repro {
namespace {

/// Only a repro that was not shrunk has more faults. They would bury the story.
constexpr std::size_t most_added_faults = 30;

/// Returns the step that tells the fault, or the pause or crash that is all of the fault's effect.
/// Returns null if there is none.
ExplainedStep* step_of_fault(Explanation& told, const Chronicle& log, const SpanTale& fault,
                             const sim::FaultPlan& plan) {
    const sim::FaultKind kind = plan[fault.fault].kind;
    const sim::FaultParts parts = sim::parts_of(plan, fault.fault);
    const sim::FaultFields has = sim::fields_of(kind);
    const bool pauses = sim::effect_of(kind) == sim::FaultEffect::Pause;
    // The step of a crash does not tell that it repeats, or at which sync it came.
    const bool crashes =
        sim::effect_of(kind) == sim::FaultEffect::Crash && !has.period && !has.count;
    const auto found = std::ranges::find_if(told.story, [&](const ExplainedStep& step) {
        if (const auto* started = log.world_event<sim::FaultStarted>(step.position);
            started != nullptr && step.is_trouble && parts.contains(started->fault))
            return true;
        // The step for a missed time limit has the position of another record, and no process.
        if (step.process != fault.process || step.at != log.time(fault.from)) return false;
        if (step.position == fault.from) return step.is_trouble;
        return (pauses && log.world_event<sim::Paused>(step.position) != nullptr) ||
               (crashes && log.world_event<sim::ProcessStopped>(step.position) != nullptr);
    });
    return found == told.story.end() ? nullptr : &*found;
}

/// Until the last needed fault has begun, the violation can still be avoided. But if a check
/// has caught a process in the act, a later fault only brings that to light.
void decide_no_earlier(Explanation& told, const Chronicle& log, ExplainedStep* last_fault) {
    const auto marked = std::ranges::find(told.story, true, &ExplainedStep::decisive);
    if (last_fault == nullptr || marked == told.story.end() || &*marked >= last_fault) return;
    if (log.note(marked->position, world::NoteKind::Breach) != nullptr ||
        log.note(marked->position, world::NoteKind::BadRecord) != nullptr)
        return;
    marked->decisive = false;
    last_fault->decisive = true;
}

void insert_step(Explanation& told, ExplainedStep step) {
    const auto later = [&](std::size_t position) { return position > step.position; };
    // The last step stays last, in the story and in the chain.
    if (!told.chain.empty() && !std::ranges::contains(told.chain, step.position))
        told.chain.insert(std::find_if(told.chain.begin(), told.chain.end() - 1, later),
                          step.position);
    const auto place = std::find_if(told.story.begin(), told.story.end() - 1,
                                    [&](const ExplainedStep& s) { return later(s.position); });
    told.story.insert(place, std::move(step));
}

/// Names the faults in the cause. The story shows more of them than a sentence can hold.
void name_in_cause(Explanation& told, const std::vector<std::string>& faults, bool are_needed) {
    constexpr std::size_t most_named = 6;
    const std::string count =
        faults.size() == 1 ? "one fault" : text::counted(faults.size(), "fault");
    const std::string which =
        faults.size() > most_named ? ", which the story shows" : ": " + joined(faults, "; ");
    add_sentence(told.cause,
                 fmt::format("It {} {}{}.", are_needed ? "needs" : "came after", count, which));
}

struct ToldFaults {
    std::vector<bool> injected;  ///< by position in the plan
    std::size_t left_out = 0;
};

/// Adds to `told` the faults that fired before the failure. `is_needed` selects them by their index
/// in the fault plan. Set `is_proven` if reruns have shown that the failure needs these faults.
template <class IsNeeded>
ToldFaults tell_faults(Explanation& told, const Chronicle& log, const scenario::Resolved& settings,
                       IsNeeded is_needed, bool is_proven) {
    const Phrases words(log, settings);
    const Place end = told.story.back().position;
    std::vector<ExplainedStep> untold;
    std::vector<std::string> names;
    const SpanTale* last = nullptr;
    // The plan indexes of the faults that are already described. If a network partition has several
    // plan entries, only its first index is stored.
    std::set<std::size_t> named;
    ToldFaults result{std::vector<bool>(settings.plan.size())};
    for (const SpanTale& fault : log.faults()) {
        if (fault.from > end || fault.fault >= settings.plan.size() || !is_needed(fault.fault))
            continue;
        result.injected[fault.fault] = true;
        if (!named.insert(words.names().parts_of(fault.fault).begin).second) continue;
        names.push_back(words.fault(fault.fault, fault.process));
        if (last == nullptr || fault.from >= last->from) last = &fault;
        if (step_of_fault(told, log, fault, settings.plan) == nullptr)
            untold.push_back({log.time(fault.from), fault.process,
                              "FAULT: " + words.strike(fault.from), false, fault.from, true});
    }
    result.left_out = untold.size() - std::min(untold.size(), most_added_faults);
    for (std::size_t i = result.left_out; i < untold.size(); ++i) insert_step(told, untold[i]);
    if (last != nullptr)
        decide_no_earlier(told, log, step_of_fault(told, log, *last, settings.plan));
    told.begins = told.story.front().at;
    // What an operator does is no fault of the plan.
    const auto is_operated = [&](Place place) {
        return log.note(place, world::NoteKind::Milestone) != nullptr;
    };
    if (!names.empty())
        name_in_cause(told, names, is_proven);
    else if (std::ranges::none_of(std::views::iota(Place{0}, end), is_operated))
        add_sentence(told.cause, "It needs no fault.");
    return result;
}

Explanation with_every_fault(Explanation told, const harness::Outcome& outcome,
                             const scenario::Resolved& settings, bool is_minimal) {
    if (!told.story.empty())
        narrator_of(settings.service).add_faults(told, outcome, settings, is_minimal);
    return told;
}

}  // namespace

void add_planned_faults(Explanation& told, const harness::Outcome& outcome,
                        const scenario::Resolved& settings, bool is_minimal) {
    const Chronicle log(outcome);
    const Phrases words(log, settings);
    auto [injected, left_out] =
        tell_faults(told, log, settings, [](std::size_t) { return true; }, is_minimal);
    std::vector<std::string> waiting;
    for (std::uint32_t i = 0; i < injected.size(); ++i)
        if (!injected[i] && words.names().parts_of(i).begin == i)
            waiting.push_back('"' + words.fault(i) + '"');
    if (waiting.size() > most_added_faults)
        left_out += waiting.size();
    else if (!waiting.empty())
        add_sentence(told.cause, fmt::format("The repro also has {}, which had not begun by then.",
                                             Phrases::listed(waiting)));
    if (left_out > 0)
        add_sentence(told.cause, fmt::format("The story leaves out {} of the repro's {} faults.",
                                             left_out, sim::count_whole_faults(settings.plan)));
}

Explanation explain_repro(const harness::Outcome& outcome, const scenario::Resolved& settings,
                          const properties::Violation& violation, bool is_minimal) {
    return with_every_fault(explain(outcome, settings, violation), outcome, settings, is_minimal);
}

Explanation explain_with_faults(const scenario::Scenario& scenario, const harness::Outcome& outcome,
                                const properties::Violation& violation,
                                const std::function<bool()>& stop) {
    const scenario::Resolved settings = harness::resolve(scenario, outcome.seed);
    const bool can_leave_out = harness::engine_of(scenario.service).has_fault_plan;
    // Do not assume that a repro needs all its faults: it may have been edited, or never shrunk.
    if (scenario.repro)
        return explain_repro(outcome, settings, violation,
                             can_leave_out && needs_each_fault(scenario, outcome, violation, stop));
    Explanation told = explain(outcome, settings, violation);
    if (told.story.empty() || !can_leave_out) return told;
    if (const auto needed = needed_faults(scenario, outcome, violation, stop))
        (void)tell_faults(
            told, Chronicle(outcome), settings,
            [&](std::size_t position) { return std::ranges::contains(*needed, position); }, true);
    return told;
}

Explanation last_steps_of_repro(const harness::Outcome& outcome, const scenario::Resolved& settings,
                                bool is_minimal) {
    return with_every_fault(last_steps(outcome, settings), outcome, settings, is_minimal);
}

}  // namespace lockstep::repro
