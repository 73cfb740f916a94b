#pragma once

#include "repro/explain/telling.hpp"

#include <string>

/// Follows one log entry, request or process through the log of a run.
namespace lockstep::harness {

/// Returns the process's last event of type E before the place, or `nowhere`.
template <class E>
Place last_of(const Telling& t, sim::ProcessId process, Place before) {
    return t.last<E>(before, [&](const E&, Place place) {
        return place < before && t.log.process(place) == process;
    });
}

/// Appends a sentence to the cause.
inline void add_fact(Telling& t, const std::string& sentence) {
    t.pivot += (t.pivot.empty() ? "" : " ") + sentence;
}

/// Returns the first process that the evidence names, or zero.
sim::ProcessId first_named(const Telling& t);
/// Adds the last message from `from` that `to` has received to the story, with its content.
void show_last_message(Telling& t, sim::ProcessId from, sim::ProcessId to);
/// Says whom the client asked in vain, and what the leader did meanwhile.
void tell_unanswered(Telling& t);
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
/// Shows the commit that the new leader at the violation lacks. Returns true if it finds the cause.
bool blame_commit(Telling& t);

/// Explains the violation and returns true if its kind has a function of its own.
bool tell_own_kind(Telling& t);

}  // namespace lockstep::harness
