#pragma once

#include "tools/repro/explain/telling.hpp"

#include <string>
#include <vector>

/// Follows one log entry, request or process through the log of a run.
namespace lockstep::repro {

class Causality;

/// Returns the process's last event of type E before the place, or `nowhere`.
template <class E>
Place last_of(const Telling& t, sim::ProcessId process, Place before) {
    return t.last<E>(before, [&](const E&, Place place) {
        return place < before && t.log.process(place) == process;
    });
}

/// Appends a sentence to the cause.
inline void add_fact(Telling& t, const std::string& sentence) {
    add_sentence(t.pivot, sentence);
}

/// Returns where `from` sent the last message that `to` has received by this place, or `nowhere`.
Place last_message(const Telling& t, sim::ProcessId from, sim::ProcessId to, Place by);
/// Adds the last message from `from` that `to` has received to the story, with its content.
void show_last_message(Telling& t, sim::ProcessId from, sim::ProcessId to);
/// Says whom the client asked in vain, and what the leader did meanwhile.
void tell_unanswered(Telling& t);
/// If the lease of a holder in the story ran out, says why it was not renewed.
void tell_missing_renewal(Telling& t);
/// Shows how far the follower has come, and what it and its leader last said to each other.
void tell_lagging_follower(Telling& t);

/// Blames a server that removed this entry together with entries that agreed with its leader's.
/// Returns false if there is none, or if it has stored the entry again.
bool blame_needless_cut(Telling& t, LogIndex index);
/// Shows the servers that had not stored the entry when the leader relied on it.
void tell_missing_copies(Telling& t, LogIndex index);
/// Says whether the Applied events at `other` and at the violation come from the same entries.
/// Returns true if they do not, which explains their different states.
bool blame_different_entries(Telling& t, Place other);
/// If the violation is an election, shows the last commit before it, and the votes.
void show_last_commit(Telling& t);
/// Returns true and says why if the leader had no right to the commit at this place.
bool blame_unsafe_commit(Telling& t, Place committed);
/// Blames a restart in which one of the servers lost this entry, although it had counted as stored.
bool blame_lost_entry(Telling& t, const std::vector<sim::ProcessId>& servers, LogIndex index);

/// A commit, and the election of a leader of a later term who lacks the entry.
struct LostCommit {
    Place committed = nowhere;
    Place elected = nowhere;
};
/// Returns the first lost commit up to the violation.
LostCommit first_lost_commit(const Telling& t);
/// Returns true and says why if events show how the commit was lost. Where several of the lost
/// entries show it, the story names `preferred`.
bool blame_loss_of(Telling& t, const LostCommit& lost, LogIndex preferred);
/// Shows the first commit that a later leader lacks. Returns true if it finds the cause.
bool blame_lost_commit(Telling& t);

/// If a replaced leader answers in the story, shows its successor's election, and the votes.
void tell_successor(Telling& t, const Causality& causes);
/// Blames the last server that began to lead as the only voter, in a term that had had a leader.
bool blame_unelected_leader(Telling& t);

/// Explains the violation and returns true if its kind has a function of its own.
bool tell_own_kind(Telling& t);
/// The same for the kinds that the Raft kit reports.
bool tell_replica_kind(Telling& t);

}  // namespace lockstep::repro
