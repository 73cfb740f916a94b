#include "tools/repro/explain/telling.hpp"

#include "sim/fault_traits.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::repro {
namespace {

/// True for faults that cause an event of their own. That event tells the reader more.
bool told_by_its_effect(sim::FaultKind kind) {
    const sim::FaultEffect effect = sim::effect_of(kind);
    return effect == sim::FaultEffect::Pause || effect == sim::FaultEffect::Crash;
}

}  // namespace

Telling::Telling(const Chronicle& chronicle, const scenario::Resolved& resolved,
                 const Phrases& phrases, const properties::Violation& violated)
    : log(chronicle),
      settings(resolved),
      words(phrases),
      violation(violated),
      at(chronicle.of_ordinal(violated.ordinal)) {
    // If the violation was found at the end of the run or of an instant, no event caused it.
    by_event = at != nowhere && log.time(at) == violated.at;
    if (!by_event) at = log.last_by(violated.at);
    if (at == nowhere && log.size() > 0) at = 0;
    for (const properties::Witness witness : mentions().of<properties::Witness>())
        step(log.of_ordinal(witness.value), Rank::Witness);
}

sim::ProcessId Telling::subject() const {
    const std::set<sim::ProcessId> named = mentions().of<sim::ProcessId>();
    return named.empty() || named.contains(violation.process) ? violation.process : *named.begin();
}

void Telling::step(Place place, Rank rank, std::string text) {
    if (place == nowhere || place > at) return;
    Step& step = steps[place];
    step.rank = std::max(step.rank, rank);
    if (step.text.empty()) step.text = std::move(text);
}

void Telling::decide(Place place, std::string text) {
    if (place == nowhere || place > at) return;
    decisive = place;
    step(place, Rank::Needed, std::move(text));
}

void Telling::about(sim::ProcessId process) {
    if (!process) return;
    auto& all = focus.processes;
    if (!std::ranges::contains(all, process)) all.push_back(process);
}

void Telling::about(const HoldTale& hold) {
    about(hold.client);
    focus.sessions.insert(hold.session);
    focus.locks.insert(hold.lock);
    focus.tokens.insert(hold.token);
}

void Telling::troubles(const std::vector<sim::ProcessId>& whom, Place from, Place to, Rank rank) {
    if (from == nowhere) return;
    const auto meant = [&](sim::ProcessId process) { return std::ranges::contains(whom, process); };
    for (const PauseTale& pause : log.pauses())
        if (meant(pause.process) && pause.from <= to && from <= pause.to) {
            step(pause.from, rank);
            if (pause.to != nowhere && pause.to <= to) step(pause.to, Rank::Helpful);
        }
    for (const SpanTale& down : log.downs())
        if (meant(down.process) && down.from <= to && from <= down.to) step(down.from, rank);
    for (const SpanTale& fault : log.faults()) {
        if (fault.from > to || fault.to < from || !meant(fault.process)) continue;
        const bool known = fault.fault < settings.plan.size();
        if (known && told_by_its_effect(settings.plan[fault.fault].kind)) continue;
        std::string text = "FAULT: " + words.strike(fault.from);
        if (fault.to == nowhere || fault.to > to) text += ", until " + words.when(fault.to);
        const bool mild = known && !sim::traits_of(settings.plan[fault.fault].kind).decisive;
        step(fault.from, mild ? std::min(rank, Rank::Helpful) : rank, std::move(text));
    }
}

void Telling::elections(Place from, Place to, Rank rank) {
    for (const LeaderTale& leader : log.leaders())
        if (from <= leader.from && leader.from <= to) step(leader.from, rank);
}

}  // namespace lockstep::repro
