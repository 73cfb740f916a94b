// A run of the adversary has hundreds of notes, and no events. So this file weighs each note by
// its kind, and by whether it names what the broken promise names.
#include "tools/repro/explain/tell_moves.hpp"

#include "tools/repro/explain/note_words.hpp"
#include "tools/repro/explain/phrases.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::harness {
namespace {

/// With the other lines of a report, these fill a screen.
constexpr std::size_t most_told_notes = 18;

using world::NoteKind;

struct WeighedNote {
    ExplainedStep step;
    NoteKind kind = NoteKind::Plain;
    std::set<std::string> names = {};  ///< see numbered_names()
    int weight = 0;
};

int weight_of(NoteKind kind) {
    constexpr std::array<std::pair<NoteKind, int>, 7> weights{{{NoteKind::Detail, 0},
                                                               {NoteKind::Answer, 25},
                                                               {NoteKind::Call, 40},
                                                               {NoteKind::Leadership, 55},
                                                               {NoteKind::Decision, 70},
                                                               {NoteKind::Fault, 75},
                                                               {NoteKind::Restart, 75}}};
    constexpr int of_others = 10;
    const auto* found = std::ranges::find(weights, kind, &std::pair<NoteKind, int>::first);
    return found == weights.end() ? of_others : found->second;
}

// What adds to the weight of a kind.
constexpr int if_named_by_evidence = 65;
constexpr int if_named_by_such_a_note = 35;
constexpr int if_about_its_lock = 15;
constexpr int if_among_the_last = 100;
constexpr int if_last_change_of_state = 200;
constexpr std::size_t last_notes = 2;
/// Each later note that begins with the same words takes this much off. So a hundred faults or
/// renewals leave room for the one decision among them.
constexpr int for_each_repetition = 9;

/// All that a caller does counts as a call.
NoteKind kind_of_note(const Outcome& outcome, sim::ProcessId process, NoteKind kind) {
    const bool of_caller = process && process.value <= outcome.process_kinds.size() &&
                           outcome.process_kinds[process.value - 1] != sim::ProcessKind::Server;
    return kind == NoteKind::Plain && of_caller ? NoteKind::Call : kind;
}

std::vector<WeighedNote> notes_of(const Outcome& outcome) {
    std::vector<WeighedNote> notes;
    for (std::size_t place = 0; place < outcome.log.size(); ++place) {
        const LoggedEvent& logged = outcome.log[place];
        const auto* line = std::get_if<MessageLine>(&logged.what);
        if (line == nullptr) continue;
        const NoteKind kind = kind_of_note(outcome, logged.process, line->note);
        notes.push_back({{logged.at, logged.process, line->text, false, place,
                          kind == NoteKind::Fault || kind == NoteKind::Restart},
                         kind,
                         numbered_names(line->text)});
    }
    return notes;
}

bool share_a_name(const std::set<std::string>& some, const std::set<std::string>& others) {
    return std::ranges::any_of(some,
                               [&](const std::string& name) { return others.contains(name); });
}

/// A server's state is wrong since the last time that it was replaced, or since the snapshot that
/// it was built from. So the story needs the last restart and snapshots of the blamed server.
void weigh_changes_of_state(std::vector<WeighedNote>& notes, const Outcome& outcome,
                            const std::string& ending) {
    // The evidence begins with the server that it blames.
    const std::vector<sim::ProcessId> blamed =
        processes_in(outcome, ending.substr(0, ending.find(' ')));
    if (blamed.empty()) return;
    std::set<std::string> told;
    std::set<std::string> installed;
    for (auto note = notes.rbegin(); note != notes.rend(); ++note) {
        if (note->kind != NoteKind::Snapshot && note->kind != NoteKind::Restart) continue;
        const bool is_own = note->step.process == blamed.front();
        if (!is_own && !share_a_name(installed, note->names)) continue;
        const std::string verb = note->step.text.substr(0, note->step.text.find(' '));
        if (!told.insert(is_own ? verb : "another " + verb).second) continue;
        note->weight += if_last_change_of_state;
        if (is_own) installed.insert(note->names.begin(), note->names.end());
    }
}

void weigh(std::vector<WeighedNote>& notes, const Outcome& outcome, const std::string& ending) {
    const std::set<std::string> named = numbered_names(ending);
    // The evidence names a token. An answer names that token and a call, so that call matters, too.
    std::set<std::string> linked;
    for (const WeighedNote& note : notes)
        if (note.kind != NoteKind::Detail && share_a_name(named, note.names))
            linked.insert(note.names.begin(), note.names.end());
    const std::vector<LockId> locks = locks_in(outcome, ending);
    std::map<std::string, int> repetitions;
    std::size_t later = 0;
    for (auto note = notes.rbegin(); note != notes.rend(); ++note) {
        const std::string& text = note->step.text;
        const bool is_named = share_a_name(named, note->names);
        const bool is_linked = share_a_name(linked, note->names);
        const std::vector<LockId> own = locks_in(outcome, text);
        note->weight = weight_of(note->kind);
        if (is_linked) note->weight += is_named ? if_named_by_evidence : if_named_by_such_a_note;
        if (std::ranges::find_first_of(own, locks) != own.end()) note->weight += if_about_its_lock;
        if (later++ < last_notes) note->weight += if_among_the_last;
        const std::string verb = text.substr(0, text.find(' '));
        note->weight -= for_each_repetition * repetitions[is_linked ? verb + " linked" : verb]++;
    }
}

}  // namespace

Explanation tell_moves(const Outcome& outcome, sim::SimTime at, const std::string& ending) {
    Explanation out;
    out.at = out.begins = at;
    out.harm = ending;
    std::vector<WeighedNote> notes = notes_of(outcome);
    if (notes.empty()) return out;
    for (const WeighedNote& note : notes) out.whole_story.push_back(note.step);
    weigh(notes, outcome, ending);
    weigh_changes_of_state(notes, outcome, ending);
    std::ranges::sort(notes, std::greater(), [](const WeighedNote& note) {
        return std::pair(note.weight, note.step.position);
    });
    notes.resize(std::min(notes.size(), most_told_notes));
    std::ranges::sort(notes, {}, [](const WeighedNote& note) { return note.step.position; });
    for (WeighedNote& note : notes) {
        note.step.text = shortened_note(note.step.text);
        out.chain.push_back(note.step.position);
        out.story.push_back(std::move(note.step));
    }
    out.begins = out.story.front().at;
    return out;
}

}  // namespace lockstep::harness
