// Explains the kinds of violations that the Raft kit reports. Their evidence names the entry.
#include "core/base/format.hpp"
#include "properties/raft/referee_kinds.hpp"
#include "tools/repro/explain/last_steps.hpp"
#include "tools/repro/explain/replicas.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>

namespace lockstep::repro {
namespace {

/// Adds the message that the server handled last, if it came from a server.
void show_trigger(Telling& t, sim::ProcessId server) {
    for (Place place = t.at + 1; place-- > 0;) {
        const auto* taken = std::get_if<harness::MessageTaken>(&t.log.at(place).what);
        if (taken != nullptr && t.log.process(place) == server &&
            taken->from.value <= t.settings.servers.size())
            return t.step(place, Rank::Needed);
    }
}

/// Blames a follower that applies or commits an entry which its leader does not have.
bool blame_own_entry(Telling& t, sim::ProcessId server) {
    const auto* applied = t.log.event<events::Applied>(t.at);
    const auto* commit = t.log.event<events::CommitAdvanced>(t.at);
    const LeaderTale* leader = t.log.leader_at(t.at);
    if ((applied == nullptr && commit == nullptr) || leader == nullptr) return false;
    const LogIndex index = applied != nullptr ? applied->index : commit->index;
    Replicas replicas(t);
    const Replicas::Copy* own = replicas.advance_to(t.at).copy(server, index);
    const Replicas::Copy* leaders = replicas.copy(leader->server, index);
    if (own == nullptr || leaders == nullptr || own->hash == leaders->hash ||
        own->term >= leader->term)
        return false;
    t.about(leader->server);
    for (const Place place : {own->appended, leaders->appended, leader->from})
        t.step(place, Rank::Needed);
    add_fact(t, fmt::format("{} has an entry {} of term {}, but its leader {} has one of term {}.",
                            t.name(server), index.value, own->term.value, t.name(leader->server),
                            leaders->term.value));
    t.looks_like = "a follower that commits an entry which differs from its leader's";
    return true;
}

void tell_removed_entry(Telling& t, sim::ProcessId server) {
    const Place cut = last_of<events::Truncated>(t, server, t.at + 1);
    const Place installed = last_of<events::SnapshotInstalled>(t, server, t.at + 1);
    const bool by_snapshot = installed != nowhere && (cut == nowhere || installed + 1 >= cut);
    t.step(last_of<events::CommitAdvanced>(t, server, t.at), Rank::Linked);
    t.decide(by_snapshot ? installed : cut);
    if (blame_lost_commit(t) || !by_snapshot) return;
    t.looks_like = "a snapshot that replaces entries which the server has acknowledged";
}

void tell_endangered_commit(Telling& t, sim::ProcessId server) {
    if (t.log.event<events::LogDurable>(t.at) != nullptr) return tell_removed_entry(t, server);
    if (blame_unsafe_commit(t, t.at)) return;
    show_trigger(t, server);
    if (blame_own_entry(t, server)) return;
    for (const sim::ProcessId named : t.focus.processes)
        t.step(last_of<events::MembersChanged>(t, named, t.at), Rank::Linked);
    t.step(last_of<events::BecameLeader>(t, server, t.at), Rank::Linked);
}

void tell_cut_commit(Telling& t, sim::ProcessId server) {
    show_trigger(t, server);
    tell_removed_entry(t, server);
}

/// Blames a snapshot that the server has just installed, if its sender's entry has another term.
bool blame_snapshot_term(Telling& t, sim::ProcessId server) {
    const Place place = last_of<events::SnapshotInstalled>(t, server, t.at + 1);
    const auto* installed = t.log.event<events::SnapshotInstalled>(place);
    if (installed == nullptr || t.log.time(place) != t.violation.at) return false;
    const Place saved = t.last<events::Compacted>(
        place, [&](const auto& e, Place) { return e.index == installed->index; });
    if (saved == nowhere) return false;
    Replicas replicas(t);
    const auto* entry = replicas.advance_to(saved).copy(t.log.process(saved), installed->index);
    if (entry == nullptr || entry->term == installed->term) return false;
    show_trigger(t, server);
    t.step(last_of<events::Compacted>(t, t.log.process(saved), saved), Rank::Linked);
    t.step(entry->appended, Rank::Needed);
    t.step(saved, Rank::Needed);
    add_fact(t,
             fmt::format("{} took a snapshot of entry {} of term {}. {} received it with term {}.",
                         t.words.who(saved), installed->index.value, entry->term.value,
                         t.name(server), installed->term.value));
    t.looks_like = "a snapshot that is sent with the term of another entry";
    return true;
}

void tell_other_commit(Telling& t, sim::ProcessId server) {
    if (t.log.event<events::SnapshotInstalled>(t.at) != nullptr && blame_snapshot_term(t, server))
        return;
    show_trigger(t, server);
    if (!blame_lost_commit(t) && !blame_unelected_leader(t)) blame_own_entry(t, server);
}

void tell_mislabelled_snapshot(Telling& t, sim::ProcessId server) {
    if (blame_snapshot_term(t, server)) return;
    show_trigger(t, server);
    t.step(last_of<events::Applied>(t, server, t.at), Rank::Needed);
    t.step(last_of<events::Compacted>(t, server, t.at), Rank::Linked);
    t.looks_like = "a snapshot whose index or term does not belong to its state";
}

void tell_wrong_order(Telling& t, sim::ProcessId server) {
    show_trigger(t, server);
    t.step(last_of<events::Applied>(t, server, t.at), Rank::Needed);
    t.looks_like = "a server that loses count of the entries that it has applied";
}

void tell_shutdown(Telling& t, sim::ProcessId server) {
    // The violation is no event. The story ends with the server's note about it.
    for (Place place = t.log.last_by(t.violation.at) + 1; place-- > 0;) {
        const auto* note = std::get_if<harness::MessageLine>(&t.log.at(place).what);
        if (note == nullptr || !note->is_note || t.log.process(place) != server) continue;
        t.steps.clear();
        t.at = place;
        t.by_event = true;
        break;
    }
    for (const Place place : last_places(t.log, server, t.at)) t.step(place, Rank::Linked);
    add_fact(t, last_input(t.log, t.words, server, t.violation.at, t.at));
    const Place elected = last_of<events::BecameLeader>(t, server, t.at);
    const Place transfer = last_of<events::TransferBegan>(t, server, t.at);
    const auto* began = t.log.event<events::TransferBegan>(transfer);
    const Place voted = last_of<events::VoteCast>(t, server, t.at);
    const auto* vote = t.log.event<events::VoteCast>(voted);
    if (began == nullptr || vote == nullptr || vote->candidate != server || voted < transfer ||
        elected > voted)
        return;
    t.step(transfer, Rank::Needed);
    t.step(voted, Rank::Needed);
    add_fact(t, fmt::format("{} was a candidate in term {}. It had begun to hand leadership to {} "
                            "at {}, in term {}.",
                            t.name(server), vote->term.value, t.name(began->successor),
                            t.words.when(transfer), began->term.value));
}

/// For a message or a write that breaks a promise. It is no event, so the evidence ends the story.
void tell_deed(Telling& t, sim::ProcessId server) {
    t.by_event = false;
    t.steps.clear();
    // Go on to the next event, or to the last record of the instant.
    const Place next = t.log.of_ordinal(t.violation.ordinal + 1);
    t.at = std::min(next, t.log.last_by(t.violation.at));
    for (const Place place : last_places(t.log, server, t.at)) t.step(place, Rank::Linked);
    t.troubles({server}, t.at, t.at, Rank::Linked);
    show_trigger(t, server);
}

void tell_early_answer(Telling& t, sim::ProcessId server) {
    tell_deed(t, server);
    t.step(last_of<events::LogDurable>(t, server, t.at), Rank::Needed);
    t.looks_like = "a server that promises what is not on its disk";
}

void tell_other_entry(Telling& t, sim::ProcessId server) {
    tell_deed(t, server);
    t.step(last_of<events::Appended>(t, server, t.at), Rank::Needed);
    if (const LeaderTale* leader = t.log.leader_at(t.at)) t.step(leader->from, Rank::Needed);
    t.looks_like = "a follower that acknowledges entries which differ from its leader's";
}

void tell_revoked_vote(Telling& t, sim::ProcessId server) {
    tell_deed(t, server);
    t.step(last_of<events::VoteCast>(t, server, t.at), Rank::Needed);
    t.looks_like = "a library that takes back its term or its vote";
}

void tell_careless_vote(Telling& t, sim::ProcessId server) {
    show_trigger(t, server);
    for (const sim::ProcessId named : t.focus.processes)
        t.step(last_of<events::Appended>(t, named, t.at), Rank::Needed);
    t.looks_like = "a vote for a candidate whose log is not up to date";
}

}  // namespace

bool tell_replica_kind(Telling& t) {
    using Tell = void (*)(Telling&, sim::ProcessId);
    static constexpr std::pair<const properties::ViolationKind*, Tell> tellers[] = {
        {&kinds::commit_can_be_lost, tell_endangered_commit},
        {&kinds::commit_without_quorum, tell_endangered_commit},
        {&kinds::commits_differ, tell_other_commit},
        {&kinds::committed_entry_removed, tell_cut_commit},
        {&kinds::snapshot_of_unknown_entry, tell_mislabelled_snapshot},
        {&kinds::snapshot_of_other_state, tell_mislabelled_snapshot},
        {&kinds::snapshot_damaged, show_trigger},
        {&kinds::unknown_command, show_trigger},
        {&kinds::applied_twice, tell_wrong_order},
        {&kinds::entry_skipped, tell_wrong_order},
        {&kinds::server_shut_down, tell_shutdown},
        {&kinds::vote_sent_before_durable, tell_early_answer},
        {&kinds::acknowledged_before_durable, tell_early_answer},
        {&kinds::other_entry_acknowledged, tell_other_entry},
        {&kinds::acknowledged_entry_removed, tell_cut_commit},
        {&kinds::term_lowered, tell_revoked_vote},
        {&kinds::vote_erased, tell_revoked_vote},
        {&kinds::second_vote_sent, tell_revoked_vote},
        {&kinds::vote_for_older_log, tell_careless_vote},
        {&kinds::message_to_unknown_server, tell_deed},
    };
    const auto* kind = std::ranges::find_if(
        tellers, [&](const auto& known) { return known.first->describes(t.violation); });
    if (kind == std::end(tellers)) return false;
    tell_facts(t);
    t.ending = t.violation.evidence;
    kind->second(t, t.subject());
    return true;
}

}  // namespace lockstep::repro
