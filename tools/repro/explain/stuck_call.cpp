#include "tools/repro/explain/stuck_call.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>
#include <ranges>
#include <set>
#include <variant>

namespace lockstep::repro {
namespace stuck_call {
namespace {

using world::NoteKind;

/// A story has room for the last few.
constexpr std::size_t most_changes = 4;

std::string sentences(std::string_view what, const std::string& last,
                      std::vector<std::string> changes) {
    const std::size_t left_out = changes.size() - std::min(changes.size(), 2 * most_changes);
    changes.erase(changes.begin(), changes.begin() + static_cast<std::ptrdiff_t>(left_out));
    if (left_out > 0)
        changes.insert(changes.begin(), fmt::format("{} changes of leader", left_out));
    return fmt::format("{} got as far as this: {}. {}.", what, last,
                       changes.empty() ? "No server has begun to lead, or stepped down, since"
                                       : "Since then: " + joined(changes, "; "));
}

std::vector<Place> changes_of_leader(const Chronicle& log, Place from, Place end) {
    std::vector<Place> places;
    for (Place place = from + 1; place < end; ++place)
        if (log.event<events::BecameLeader>(place) != nullptr ||
            log.event<events::SteppedDown>(place) != nullptr)
            places.push_back(place);
    return places;
}

/// Without a lock, the call is a renewal. Returns its session, or zero for any other record.
SessionId session_of_call(const Chronicle& log, Place place, const std::set<LockId>& locks) {
    const auto* event = std::get_if<events::Event>(&log.at(place).what);
    const auto session = [&locks]<class E>(const E& e) {
        if constexpr (requires {
                          e.lock;
                          e.session;
                      })
            return locks.contains(e.lock) ? e.session : SessionId();
        else if constexpr (requires {
                               e.sending;
                               e.session;
                           })
            return locks.empty() ? e.session : SessionId();
        else
            return SessionId();
    };
    return event != nullptr ? std::visit(session, *event) : SessionId();
}

bool changes_leader(const MoveNote& note) {
    return note.kind == NoteKind::Elected || note.kind == NoteKind::SteppedDown;
}

/// What a leader has kept in memory can act when it leads again. Returns where the last leader had
/// stepped down before, without a restart since, or null.
MoveNote* earlier_lead(std::vector<MoveNote>& notes) {
    const MoveNote* elected = nullptr;
    for (MoveNote& note : notes | std::views::reverse) {
        if (elected == nullptr && note.kind == NoteKind::Elected) elected = &note;
        if (elected == nullptr || note.step.process != elected->step.process) continue;
        if (note.kind == NoteKind::Restart) break;
        if (note.kind == NoteKind::SteppedDown) return &note;
    }
    return nullptr;
}

}  // namespace
}  // namespace stuck_call

std::string stuck_words(std::string_view what, const Chronicle& log, const Phrases& words,
                        Place last, Place end) {
    const auto text = [&words](Place place) {
        return fmt::format("at {}, {} {}", words.when(place), words.who(place), words.text(place));
    };
    std::vector<std::string> changes;
    for (const Place place : stuck_call::changes_of_leader(log, last, end))
        changes.push_back(text(place));
    return stuck_call::sentences(what, text(last), changes);
}

void tell_stuck_call(Telling& t) {
    const std::set<LockId> locks = t.mentions().of<LockId>();
    const Place end = t.by_event ? t.at : t.at + 1;
    const sim::ProcessId client = t.subject();
    const std::set<SessionId> named = t.mentions().of<SessionId>();
    if (locks.empty() && named.empty()) return;  // the call was to open a session
    SessionId session;
    for (Place place = end; !session && place-- > 0;)
        if (t.log.process(place) == client)
            if (const SessionId one = stuck_call::session_of_call(t.log, place, locks);
                named.empty() || named.contains(one))
                session = one;
    // Models report neither the steps of a call, nor always their leaders.
    const SessionTale* tale = t.log.session(session);
    if (tale == nullptr || tale->opened == nowhere) return;
    Place last = end - 1;
    while (stuck_call::session_of_call(t.log, last, locks) != session) --last;
    t.step(last, Rank::Needed);
    for (const Place place : stuck_call::changes_of_leader(t.log, last, end))
        t.step(place, Rank::Linked);
    add_fact(t, stuck_words(fmt::format("{}'s last {}", t.words.client(session),
                                        locks.empty() ? "renewal" : "call"),
                            t.log, t.words, last, end));
}

std::string tell_stuck_call(std::vector<MoveNote>& notes, const properties::Mentions& finding,
                            const harness::Outcome& outcome) {
    const auto calls = finding.of<properties::CallNumber>();
    if (calls.empty()) return "";
    const auto is_step = [&](const MoveNote& note) {
        return note.line->about.has(*calls.rbegin());
    };
    const auto last = std::ranges::find_last_if(notes, is_step).begin();
    if (last == notes.end()) return "";
    const auto text = [&outcome](MoveNote& note, bool is_needed) {
        note.is_needed = is_needed;
        const std::uint32_t who = note.step.process.value;
        return fmt::format("at {}, {}{}", text::seconds_text(note.step.at.ns),
                           who == 0 ? "" : outcome.process_names.at(who - 1) + " ",
                           note.line->brief);
    };
    std::vector<std::string> changes;
    auto left =
        static_cast<std::size_t>(std::count_if(last, notes.end(), stuck_call::changes_leader));
    for (MoveNote& note : std::ranges::subrange(last, notes.end()))
        if (stuck_call::changes_leader(note))
            changes.push_back(text(note, left-- <= stuck_call::most_changes));
    std::ranges::find_if(notes, is_step)->is_needed = true;
    std::string told = stuck_call::sentences(fmt::format("Call {}", calls.rbegin()->value),
                                             text(*last, true), changes);
    const auto elected =
        std::ranges::find_last(notes, world::NoteKind::Elected, &MoveNote::kind).begin();
    if (elected != notes.end())
        told += fmt::format(" The last election: {}.", text(*elected, true));
    if (MoveNote* earlier = stuck_call::earlier_lead(notes))
        told += fmt::format(" That server had led before, and has not restarted since: {}.",
                            text(*earlier, true));
    return told;
}

}  // namespace lockstep::repro
