#include "repro/explain/last_steps.hpp"

#include "repro/explain/phrases.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <variant>

namespace lockstep::harness {

Explanation last_steps(const Outcome& outcome, const scenario::Resolved& settings) {
    constexpr std::size_t with_messages = 4;
    constexpr std::size_t with_events = 10;
    Explanation out;
    if (outcome.log.empty()) return out;
    const Chronicle log(outcome);
    const Phrases words(log, settings);
    out.at = sim::SimTime{} + outcome.simulated;
    // A timer leaves no record. So an earlier record does not tell which process failed.
    const LoggedEvent& last = outcome.log.back();
    const sim::ProcessId active = last.at == out.at ? last.process : sim::ProcessId();
    out.harm = fmt::format("The run ended at {}. These were the last steps{}:", words.when(out.at),
                           active ? " of " + words.who(active) : "");
    for (Place place = log.size(); place-- > 0 && out.story.size() < with_events;) {
        const LoggedEvent& logged = log.at(place);
        const bool message = std::holds_alternative<MessageLine>(logged.what) ||
                             std::holds_alternative<MessageTaken>(logged.what);
        if ((active && logged.process != active) || (message && out.story.size() >= with_messages))
            continue;
        // Of several appends in a row, the last one is enough.
        if (log.event<events::Appended>(place) != nullptr && !out.story.empty() &&
            log.event<events::Appended>(out.story.back().position) != nullptr)
            continue;
        out.story.push_back({logged.at, logged.process, words.text(place), false, place});
    }
    std::ranges::reverse(out.story);
    out.begins = out.story.front().at;
    return out;
}

}  // namespace lockstep::harness
