// A run of the adversary has hundreds of notes. This file weighs each by its kind, and by whether
// it names what the judge or the decisive step names.
#include "tools/repro/explain/main_notes.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>

namespace lockstep::repro {
namespace note_weights {
namespace {

using properties::GroupNumber;
using properties::Mentions;
using world::NoteKind;

constexpr std::size_t most_told = 12;
/// A lighter note is not told even if there is room.
constexpr int least_told = 50;

// What adds to the weight of a kind.
constexpr int if_named = 65;
constexpr int if_named_by_such_a_note = 30;
constexpr int if_about_its_lock = 15;
constexpr int if_indispensable = 1'000;
/// Each later note of the same topic takes this much off. So a hundred faults or
/// renewals leave room for the one decision among them.
constexpr int for_each_repetition = 10;

int weight_of(NoteKind kind) {
    switch (kind) {
        case NoteKind::Detail:
            return -10;
        case NoteKind::Answer:
        case NoteKind::Call:
            return 25;
        case NoteKind::Decision:
        case NoteKind::SteppedDown:
        case NoteKind::Snapshot:
        case NoteKind::Healing:
            return 55;
        case NoteKind::Elected:
        case NoteKind::Members:
            return 70;
        case NoteKind::Fault:
        case NoteKind::Restart:
            return 100;
        case NoteKind::BadRecord:
        case NoteKind::Milestone:
            return if_indispensable;
        default:
            return 0;
    }
}

template <class... Kinds>
Mentions only(const Mentions& some) {
    Mentions kept;
    for (const properties::Mention& one : some.all())
        if ((std::holds_alternative<Kinds>(one) || ...)) kept.add(one);
    return kept;
}

/// What tells which notes matter. Nearly each names a term, a server or a lock.
Mentions numbers_in(const Mentions& some) {
    return only<SessionId, FencingToken, properties::CallNumber, RequestSeq, LogIndex>(some);
}

bool names_any(const MoveNote& note, const Mentions& some) {
    return std::ranges::any_of(some.all(),
                               [&](const auto& one) { return note.line->about.has(one); });
}

/// Returns the place of the message, sync or timer on which a server took this step.
std::size_t input_of(const std::vector<MoveNote>& notes, std::size_t place) {
    const ExplainedStep& step = notes[place].step;
    if (!step.process || notes[place].kind == NoteKind::Call || step.is_trouble) return place;
    for (std::size_t i = place; i-- > 0;) {
        if (notes[i].step.at != step.at || notes[i].step.process != step.process) return place;
        if (notes[i].kind == NoteKind::Detail) return i;
    }
    return place;
}

/// Returns the election that had replaced this server by `place`, if the server still led then.
/// Sets `began` to the server's own election.
std::optional<std::size_t> successor_by(const std::vector<MoveNote>& notes, std::size_t place,
                                        std::size_t& began) {
    const sim::ProcessId server = notes[place].step.process;
    std::map<std::set<GroupNumber>, std::size_t> elections;  // by shard, the earliest so far
    std::set<std::set<GroupNumber>> given_up;
    for (began = place; began-- > 0;) {
        const auto& [step, kind, line, is_needed] = notes[began];
        if (step.process == server && kind == NoteKind::Restart) break;
        const std::set<GroupNumber> shard = line->about.of<GroupNumber>();
        if (step.process == server && kind == NoteKind::SteppedDown) given_up.insert(shard);
        if (kind != NoteKind::Elected) continue;
        if (step.process != server)
            elections[shard] = began;
        else if (given_up.insert(shard).second && elections.contains(shard))
            return elections[shard];
    }
    return std::nullopt;
}

/// If a replaced leader acts in the last instant, or gives an answer that is told, the story needs
/// its successor's election, the votes, and the restarts of the voters before them.
void weigh_successor(const std::vector<MoveNote>& notes, std::vector<int>& weights) {
    for (std::size_t place = notes.size(); place-- > 0;) {
        const ExplainedStep& step = notes[place].step;
        const bool matters =
            step.at == notes.back().step.at ||
            (notes[place].kind == NoteKind::Answer && weights[place] >= least_told);
        std::size_t began = 0;
        const auto elected =
            matters && !step.is_trouble ? successor_by(notes, place, began) : std::nullopt;
        if (!elected) continue;
        Mentions vote = only<Term, GroupNumber>(notes[*elected].line->about);
        vote.add(notes[*elected].step.process);
        std::set<sim::ProcessId> voters;
        for (std::size_t i = *elected; i-- > began;) {
            const sim::ProcessId server = notes[i].step.process;
            if (notes[i].kind == NoteKind::Vote &&
                        only<sim::ProcessId, Term, GroupNumber>(notes[i].line->about).all() ==
                            vote.all()
                    ? voters.insert(server).second
                    : notes[i].kind == NoteKind::Restart && voters.erase(server) > 0)
                weights[i] = if_indispensable;
        }
        weights[began] = weights[*elected] = if_indispensable;
        return;
    }
}

std::vector<int> weights_of(const std::vector<MoveNote>& notes, const Mentions& finding) {
    const Mentions locks = only<LockId, properties::ListedLock>(finding);
    Mentions named = numbers_in(finding);
    if (named.all().empty()) named = locks;
    for (const MoveNote& note : notes)
        if (note.step.decisive)
            for (const auto& one : numbers_in(note.line->about).all()) named.add(one);
    // The judge names a token. An answer names that token and a call, so that call matters, too.
    Mentions linked;
    for (const MoveNote& note : notes)
        if (note.kind != NoteKind::Detail && names_any(note, named))
            for (const auto& one : numbers_in(note.line->about).all())
                if (!std::holds_alternative<LogIndex>(one)) linked.add(one);
    std::map<std::pair<std::uint64_t, int>, int> repetitions;
    std::vector<int> weights(notes.size());
    for (std::size_t i = notes.size(); i-- > 0;) {
        const MoveNote& note = notes[i];
        const int link = names_any(note, named)    ? if_named
                         : names_any(note, linked) ? if_named_by_such_a_note
                                                   : 0;
        weights[i] = weight_of(note.kind) + link +
                     (names_any(note, locks) ? if_about_its_lock : 0) -
                     for_each_repetition * repetitions[{note.line->topic, link}]++;
        if (note.is_needed) weights[i] = if_indispensable;
    }
    weigh_successor(notes, weights);
    const auto decisive =
        std::ranges::find(notes, true, [](const MoveNote& note) { return note.step.decisive; });
    if (decisive == notes.end()) return weights;
    const auto place = static_cast<std::size_t>(decisive - notes.begin());
    // What the decisive step does at once belongs to it.
    if (decisive->step.at == notes.back().step.at)
        for (std::size_t i = place; i < notes.size(); ++i)
            if (notes[i].kind == NoteKind::Answer) weights[i] += if_named;
    weights[place] = weights[input_of(notes, place)] = if_indispensable;
    return weights;
}

}  // namespace
}  // namespace note_weights

std::vector<ExplainedStep> main_notes(const std::vector<MoveNote>& notes,
                                      const properties::Mentions& finding) {
    if (notes.empty()) return {};
    const std::vector<int> weights = note_weights::weights_of(notes, finding);
    std::vector<std::size_t> places;
    for (std::size_t i = 0; i < notes.size(); ++i)
        if (weights[i] >= note_weights::least_told) places.push_back(i);
    std::ranges::sort(places, std::greater(),
                      [&](std::size_t i) { return std::pair(weights[i], i); });
    places.resize(std::min(places.size(), note_weights::most_told));
    std::ranges::sort(places);
    std::vector<ExplainedStep> story;
    story.reserve(places.size());
    for (const std::size_t i : places) {
        story.push_back(notes[i].step);
        if (!notes[i].line->brief.empty()) story.back().text = notes[i].line->brief;
    }
    return story;
}

}  // namespace lockstep::repro
