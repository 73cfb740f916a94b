#include "tools/repro/explain/tell_moves.hpp"

#include "core/base/format.hpp"
#include "properties/facts/property_traits.hpp"
#include "properties/facts/violation_kind.hpp"
#include "support/text/text.hpp"
#include "tools/adversary/settings.hpp"
#include "tools/repro/explain/last_steps.hpp"
#include "tools/repro/explain/main_notes.hpp"
#include "tools/repro/explain/phrases.hpp"
#include "tools/repro/explain/stuck_call.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::repro {
namespace {

using world::NoteKind;

bool is_fault_note(NoteKind kind) {
    return kind == NoteKind::Fault || kind == NoteKind::Restart || kind == NoteKind::Healing;
}

/// All that a caller does counts as a call.
NoteKind kind_of_note(const harness::Outcome& outcome, sim::ProcessId process, NoteKind kind) {
    const bool of_caller = process && process.value <= outcome.process_kinds.size() &&
                           outcome.process_kinds[process.value - 1] != sim::ProcessKind::Server;
    return kind == NoteKind::Plain && of_caller ? NoteKind::Call : kind;
}

std::vector<MoveNote> notes_until(const harness::Outcome& outcome, sim::SimTime end) {
    std::vector<MoveNote> notes;
    for (std::size_t place = 0; place < outcome.log.size(); ++place) {
        const harness::LoggedEvent& logged = outcome.log[place];
        const auto* line = std::get_if<harness::MessageLine>(&logged.what);
        if (line == nullptr || logged.at > end) continue;
        const NoteKind kind = kind_of_note(outcome, logged.process, line->note);
        notes.push_back({{logged.at, logged.process, line->text, false, place, is_fault_note(kind)},
                         kind,
                         line});
    }
    return notes;
}

Explanation story_of(sim::SimTime at, const std::vector<MoveNote>& notes,
                     const properties::Mentions& finding) {
    Explanation out;
    out.at = out.begins = at;
    for (const MoveNote& note : notes) out.whole_story.push_back(note.step);
    out.story = main_notes(notes, finding);
    for (const ExplainedStep& step : out.story) out.chain.push_back(step.position);
    if (!out.story.empty()) out.begins = out.story.front().at;
    return out;
}

}  // namespace

Explanation tell_moves(const harness::Outcome& outcome, const scenario::Resolved& /*settings*/,
                       const properties::Violation& violation) {
    std::vector<MoveNote> notes = notes_until(outcome, violation.at);
    // The judge's last note has what it knows about the cause.
    std::string facts;
    if (!notes.empty() && notes.back().kind == NoteKind::Objection) {
        facts = std::move(notes.back().step.text);
        notes.pop_back();
    }
    // Only a run that keeps its notes knows what the judge has named, and the decisive note.
    const auto report = std::ranges::find(outcome.reports, violation.id, &properties::Report::id);
    const properties::Violation& logged =
        report != outcome.reports.end() && report->first ? *report->first : violation;
    if (logged.ordinal > 0 && logged.ordinal <= notes.size())
        notes[logged.ordinal - 1].step.decisive = true;
    const properties::Concern concern = properties::traits_of(violation.id).concern;
    if (concern == properties::Concern::Liveness || concern == properties::Concern::Availability)
        add_sentence(facts, tell_stuck_call(notes, logged.mentions, outcome));
    Explanation out = story_of(violation.at, notes, logged.mentions);
    out.property = violation.id;
    const properties::ViolationKind* words = find_kind(violation, true);
    const std::string_view harm = harm_of(violation, true);
    out.harm = harm.empty() ? violation.evidence : harm;
    if (!harm.empty())
        out.cause =
            fmt::format("At {}, {}.", text::seconds_text(violation.at.ns), violation.evidence);
    add_sentence(out.cause, facts);
    if (words != nullptr) out.looks_like = words->looks_like;
    add_sentence(out.cause, words != nullptr ? fmt::format("It looks like {}.", out.looks_like)
                                             : "Lockstep does not know the cause.");
    if (!out.story.empty() && out.story.back().at < violation.at) {
        const ExplainedStep last{
            violation.at,
            {},
            fmt::format("{}: the promise is broken", properties::code_of(violation.id)),
            false,
            notes.back().step.position};
        out.story.push_back(last);
        out.whole_story.push_back(last);
    }
    return out;
}

Explanation tell_last_moves(const harness::Outcome& outcome,
                            const scenario::Resolved& /*settings*/) {
    const sim::SimTime end = sim::SimTime{} + outcome.simulated;
    std::vector<MoveNote> notes = notes_until(outcome, sim::SimTime::never());
    const bool crashed = outcome.end == harness::End::Crashed && !notes.empty();
    if (crashed) notes.back().step.decisive = true;
    Explanation out = story_of(end, notes, outcome.of_assertion);
    out.harm = crashed ? "a process crashes, and serves no lock until it starts again"
                       : "the run does not finish";
    if (crashed)
        out.cause = fmt::format("The code stops in the marked step, or just after it ({}). ",
                                outcome.end_detail);
    out.cause += outcome.of_assertion.all().empty()
                     ? "Lockstep does not know which code has led there."
                     : history_words;
    return out;
}

void add_faults_of_moves(Explanation& told, const harness::Outcome& outcome,
                         const scenario::Resolved& settings, bool is_minimal) {
    using enum scenario::Move::Kind;
    constexpr std::array<std::pair<scenario::Move::Kind, std::string_view>, 23> words{
        {{PowerLoss, "a power loss"},
         {Kill, "a killed server"},
         {Stop, "a SIGTERM"},
         {Pause, "a paused server"},
         {Stall, "a disk that hangs or fails"},
         {Cut, "a cut link"},
         {Reset, "a reset link"},
         {Drop, "lost messages"},
         {Mute, "one kind of message that does not arrive"},
         {Late, "a late message"},
         {Lag, "a server that falls behind"},
         {Members, "a change of members"},
         {Transfer, "a transfer of leadership"},
         {Forget, "connections that fail"},
         {Slow, "servers that clients reach slowly or not at all"},
         {Split, "links that fail in one direction"},
         {Strand, "a leader that is cut off"},
         {Echo, "old messages that arrive"},
         {Usurp, "a quick election of its successor"},
         {Win, "timers that fire late"},
         {Takeover, "a future in which a holder is cut off"},
         {Healing, "a future in which all faults end"},
         {Twin, "a future in which all servers restart"}}};
    const std::vector<scenario::Move> moves = adversary::moves_of(settings);
    std::vector<std::string> faults;
    for (const auto& [kind, text] : words)
        if (std::ranges::contains(moves, kind, &scenario::Move::kind)) faults.emplace_back(text);
    if (!faults.empty())
        return add_sentence(told.cause,
                            fmt::format("{} {}.", is_minimal ? "It needs" : "Its moves include",
                                        Phrases::listed(faults)));
    // Other moves can depose a leader, and each run ends with a minority that hangs.
    const std::vector<MoveNote> notes = notes_until(outcome, sim::SimTime::never());
    const bool is_fault_free = std::ranges::none_of(notes, is_fault_note, &MoveNote::kind) &&
                               std::ranges::count(moves, Elect, &scenario::Move::kind) <= 1;
    if (is_fault_free) add_sentence(told.cause, "It needs no fault.");
}

}  // namespace lockstep::repro
