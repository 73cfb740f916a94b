// Follows a log entry: who appended, stored, removed and committed it.
#include "core/base/format.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <cstdint>

namespace lockstep::repro {
namespace {

Place appended_by(const Telling& t, sim::ProcessId server, LogIndex index, Place by) {
    return t.last<events::Appended>(by, [&](const auto& e, Place place) {
        return e.index == index && t.log.process(place) == server;
    });
}

bool stored_since(const Telling& t, sim::ProcessId server, LogIndex index, Place since) {
    return t.last<events::LogDurable>(t.at, [&](const auto& e, Place place) {
        return place > since && e.index >= index && t.log.process(place) == server;
    }) != nowhere;
}

/// True if the server appends the first removed entry again in the same step.
bool cuts_what_agrees(const Telling& t, Place cut) {
    const sim::ProcessId server = t.log.process(cut);
    const auto* again = t.log.event<events::Appended>(cut + 1);
    if (again == nullptr || t.log.process(cut + 1) != server) return false;
    const Place before = appended_by(t, server, again->index, cut);
    // A restart may bring back older entries than those that were appended last.
    const Place restart = last_of<events::Recovered>(t, server, cut);
    return before != nowhere && (restart == nowhere || restart < before) &&
           t.log.event<events::Appended>(before)->prefix_hash == again->prefix_hash;
}

}  // namespace

bool blame_needless_cut(Telling& t, LogIndex index) {
    const Place cut = t.last<events::Truncated>(t.at, [&](const auto& e, Place place) {
        const sim::ProcessId server = t.log.process(place);
        return e.from <= index && cuts_what_agrees(t, place) &&
               appended_by(t, server, index, place) != nowhere &&
               !stored_since(t, server, index, place);
    });
    if (cut == nowhere) return false;
    const sim::ProcessId server = t.log.process(cut);
    t.about(server);
    t.step(appended_by(t, server, index, cut), Rank::Needed);
    t.step(cut + 1, Rank::Needed, t.words.text(cut + 1) + " again");
    add_fact(t, fmt::format("{0} had entry {1}. At {2}, it removed its entries from index {3} on, "
                            "although entry {3} agreed with its leader's log.",
                            t.name(server), index.value, t.words.when(cut),
                            t.log.event<events::Truncated>(cut)->from.value));
    t.looks_like = "a follower that truncates its log without a conflict";
    t.decide(cut);
    return true;
}

void tell_missing_copies(Telling& t, LogIndex index) {
    const sim::ProcessId leader = t.log.process(t.at);
    const Place proposed = appended_by(t, leader, index, t.at);
    if (proposed == nowhere) return;
    t.step(proposed, Rank::Needed);
    const auto& kinds = t.log.outcome().process_kinds;
    std::vector<std::string> lacking;
    for (std::uint32_t number = 1; number <= kinds.size(); ++number) {
        const sim::ProcessId server(number);
        if (kinds[number - 1] != sim::ProcessKind::Server) continue;
        t.step(last_of<events::LogDurable>(t, server, t.at), Rank::Linked);
        if (stored_since(t, server, index, proposed)) continue;
        lacking.push_back(t.name(server));
        const Place cut = last_of<events::Truncated>(t, server, t.at);
        if (cut > proposed) t.step(cut, Rank::Needed);
        show_last_message(t, server, leader);
    }
    if (blame_needless_cut(t, index) || lacking.empty()) return;
    add_fact(t, fmt::format("{} had not reported entry {} as stored.", Phrases::listed(lacking),
                            index.value));
}

bool blame_different_entries(Telling& t, Place other) {
    const auto* first = t.log.event<events::Applied>(other);
    const auto* second = t.log.event<events::Applied>(t.at);
    if (first == nullptr || second == nullptr) return false;
    if (first->term == second->term) {
        add_fact(t, fmt::format("The entry was from term {} both times.", first->term.value));
        if (t.settings.mixed_settings)
            add_fact(t, "Each start of a server has other settings (cluster.mixed_settings).");
        return false;
    }
    for (const Place applied : {other, t.at})
        t.step(appended_by(t, t.log.process(applied), first->index, applied), Rank::Needed);
    add_fact(t, fmt::format("{} applied an entry of term {} there, and {} an entry of term {}.",
                            t.words.who(other), first->term.value, t.words.who(t.at),
                            second->term.value));
    const Place learned = last_of<events::CommitAdvanced>(t, t.log.process(t.at), t.at);
    const auto* commit = t.log.event<events::CommitAdvanced>(learned);
    if (commit == nullptr || commit->as_leader) return true;
    for (const LeaderTale& leader : t.log.leaders()) {
        if (leader.term != commit->term) continue;
        show_last_message(t, leader.server, t.log.process(t.at));
        const auto* leaders =
            t.log.event<events::Appended>(appended_by(t, leader.server, first->index, t.at));
        if (leaders == nullptr || leaders->term != first->term) continue;
        t.looks_like = "a follower that commits an entry which differs from its leader's";
        t.decide(learned);
    }
    return true;
}

void show_last_commit(Telling& t) {
    const auto* elected = t.log.event<events::BecameLeader>(t.at);
    if (elected == nullptr) return;
    const Place committed = t.last<events::CommitAdvanced>(
        t.at, [&](const auto& e, Place) { return e.as_leader && e.term < elected->term; });
    const auto* commit = t.log.event<events::CommitAdvanced>(committed);
    if (commit == nullptr) return;
    t.step(appended_by(t, t.log.process(committed), commit->index, committed), Rank::Needed);
    t.step(committed, Rank::Needed);
    for (Place place = committed; place < t.at; ++place)
        if (const auto* vote = t.log.event<events::VoteCast>(place))
            if (vote->term == elected->term) t.step(place, Rank::Linked);
}

}  // namespace lockstep::repro
