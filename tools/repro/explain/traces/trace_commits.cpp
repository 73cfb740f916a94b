// Follows a commit that should not have happened, or that a later leader does not have.
#include "core/base/format.hpp"
#include "support/text/lists.hpp"
#include "tools/repro/explain/replicas.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <string>
#include <vector>

namespace lockstep::repro {
namespace {

std::string names_of(const Telling& t, const std::vector<sim::ProcessId>& servers) {
    return Phrases::listed(mapped(servers, [&](sim::ProcessId id) { return t.name(id); }));
}

/// Returns where the leader last took a message before the commit, if that was in the same instant.
Place message_before(const Telling& t, Place committed) {
    for (Place place = committed; place-- > 0;) {
        if (t.log.time(place) != t.log.time(committed)) break;
        if (t.log.process(place) == t.log.process(committed) &&
            std::holds_alternative<harness::MessageTaken>(t.log.at(place).what))
            return place;
    }
    return nowhere;
}

bool blame_too_few_copies(Telling& t, const Replicas& replicas, Place committed) {
    const auto& commit = *t.log.event<events::CommitAdvanced>(committed);
    const sim::ProcessId leader = t.log.process(committed);
    if (t.last<events::LogDurable>(t.at, [](const auto&, Place) { return true; }) == nowhere)
        return false;  // the service does not report what it stores
    const auto voters = voters_of(t, leader, committed);
    std::vector<sim::ProcessId> storing = voters;
    std::erase_if(storing, [&](auto server) { return replicas.never_stored(server, commit); });
    if (storing.size() * 2 > voters.size()) return false;
    add_fact(t, fmt::format("{} committed entry {} at {}, when {} had it on disk. The voters were "
                            "{}.",
                            t.name(leader), commit.index.value, t.words.when(committed),
                            storing.empty() ? "no voter" : "only " + names_of(t, storing),
                            names_of(t, voters)));
    t.looks_like = "a leader that commits an entry which no majority has stored";
    const Place elected = last_of<events::BecameLeader>(t, leader, committed);
    for (const sim::ProcessId voter : voters) {
        if (voter == leader || !replicas.never_stored(voter, commit)) continue;
        const Place answer = last_message(t, voter, leader, committed);
        if (answer == nowhere || answer < elected) continue;
        Replicas earlier(t);
        const Replicas::Copy* other = earlier.advance_to(answer).copy(voter, commit.index);
        const bool differs = other != nullptr && other->hash != commit.prefix_hash;
        t.step(answer, differs ? Rank::Needed : Rank::Linked);
        if (!differs) continue;
        t.about(voter);
        t.step(other->appended, Rank::Needed);
        add_fact(t, fmt::format("{} had answered the leader, but had another entry {}, of term {}.",
                                t.name(voter), commit.index.value, other->term.value));
        t.looks_like = "a follower that acknowledges entries which differ from its leader's";
    }
    t.step(message_before(t, committed), Rank::Linked);
    return true;
}

bool blame_old_entry(Telling& t, const Replicas::Copy* entry, Place committed) {
    const auto& commit = *t.log.event<events::CommitAdvanced>(committed);
    if (entry == nullptr || entry->term == commit.term) return false;
    add_fact(t, fmt::format("Entry {} is from term {}. {} committed it without an entry of its own "
                            "term {}.",
                            commit.index.value, entry->term.value, t.words.who(committed),
                            commit.term.value));
    t.looks_like = "a leader that commits an entry of an earlier term by counting its copies";
    return true;
}

/// Blames a server that had the entry, and yet voted for a candidate without it.
bool blame_careless_voter(Telling& t, const LostCommit& lost, LogIndex preferred) {
    const auto& commit = *t.log.event<events::CommitAdvanced>(lost.committed);
    const auto& elected = *t.log.event<events::BecameLeader>(lost.elected);
    Replicas replicas(t);
    for (Place place = 0; place < lost.elected; ++place) {
        const auto* vote = t.log.event<events::VoteCast>(place);
        if (vote == nullptr || vote->term != elected.term ||
            vote->candidate != t.log.process(lost.elected))
            continue;
        const Replicas::Copy* entry =
            replicas.advance_to(place).copy(t.log.process(place), commit.index);
        if (entry == nullptr || entry->hash != commit.prefix_hash) continue;
        t.about(t.log.process(place));
        const LogIndex index =
            replicas.copy(t.log.process(place), preferred) != nullptr ? preferred : commit.index;
        add_fact(t, fmt::format("{} had entry {}, but voted for {}, who lacked it.",
                                t.words.who(place), index.value, t.name(vote->candidate)));
        t.looks_like = "a vote for a candidate whose log is not up to date";
        const std::string flaw =
            elected.last_index < index
                ? fmt::format("is shorter: it ends at entry {}", elected.last_index.value)
                : fmt::format("has another entry {}", index.value);
        t.decide(place, fmt::format("votes for {}, whose log {}", t.name(vote->candidate), flaw));
        return true;
    }
    return false;
}

bool blame_other_voters(Telling& t, const LostCommit& lost) {
    const auto voters_at = [&](Place place) { return voters_of(t, t.log.process(place), place); };
    const auto first = voters_at(lost.committed);
    const auto second = voters_at(lost.elected);
    // The most servers that two majorities can have without one in common.
    std::set<sim::ProcessId> all(first.begin(), first.end());
    all.insert(second.begin(), second.end());
    if (first.size() / 2 + second.size() / 2 + 2 > all.size()) return false;
    for (const Place place : {lost.committed, lost.elected})
        t.step(last_of<events::MembersChanged>(t, t.log.process(place), place), Rank::Needed);
    add_fact(t,
             fmt::format("{} counted on the voters {}, but {} on {}.", t.words.who(lost.committed),
                         names_of(t, first), t.words.who(lost.elected), names_of(t, second)));
    t.looks_like = "two sets of voters whose majorities do not overlap";
    t.decide(lost.elected);
    return true;
}

}  // namespace

LostCommit first_lost_commit(const Telling& t) {
    Replicas replicas(t);
    std::vector<Place> commits;
    const LeaderTale* newest = nullptr;
    const auto lacked_by = [&](const LeaderTale& leader, Place committed) {
        const auto* commit = t.log.event<events::CommitAdvanced>(committed);
        return commit->term < leader.term && replicas.lacks(leader.server, *commit);
    };
    auto leader = t.log.leaders().begin();
    for (Place place = 0; place <= t.at; ++place) {
        replicas.advance_to(place);
        if (const auto* commit = t.log.event<events::CommitAdvanced>(place);
            commit != nullptr && commit->as_leader) {
            // A deposed leader may commit after its successor's election.
            if (newest != nullptr && place < newest->to && lacked_by(*newest, place))
                return {place, newest->from};
            commits.push_back(place);
        }
        if (leader == t.log.leaders().end() || leader->from != place) continue;
        for (const Place committed : commits)
            if (lacked_by(*leader, committed)) return {committed, place};
        if (newest == nullptr || newest->term <= leader->term) newest = &*leader;
        ++leader;
    }
    return {};
}

bool blame_unsafe_commit(Telling& t, Place committed) {
    const auto* commit = t.log.event<events::CommitAdvanced>(committed);
    if (commit == nullptr || !commit->as_leader) return false;
    const sim::ProcessId leader = t.log.process(committed);
    Replicas replicas(t);
    const Replicas::Copy* entry = replicas.advance_to(committed).copy(leader, commit->index);
    if (!blame_too_few_copies(t, replicas, committed) && !blame_old_entry(t, entry, committed))
        return false;
    t.about(leader);
    t.step(last_of<events::BecameLeader>(t, leader, committed), Rank::Needed);
    if (entry != nullptr) t.step(entry->appended, Rank::Needed);
    t.decide(committed);
    return true;
}

bool blame_lost_commit(Telling& t) {
    const LostCommit lost = first_lost_commit(t);
    if (lost.committed == nowhere) return false;
    const LogIndex index = t.log.event<events::CommitAdvanced>(lost.committed)->index;
    t.step(lost.committed, Rank::Needed);
    t.step(lost.elected, Rank::Needed);
    if (lost.committed != t.at && lost.elected != t.at)
        add_fact(t,
                 fmt::format("{} became leader at {} without the committed entry {}.",
                             t.words.who(lost.elected), t.words.when(lost.elected), index.value));
    return blame_loss_of(t, lost, index);
}

bool blame_loss_of(Telling& t, const LostCommit& lost, LogIndex preferred) {
    const LogIndex index = t.log.event<events::CommitAdvanced>(lost.committed)->index;
    return blame_unsafe_commit(t, lost.committed) || blame_needless_cut(t, index) ||
           blame_careless_voter(t, lost, preferred) || blame_other_voters(t, lost) ||
           blame_lost_entry(t, voters_of(t, t.log.process(lost.committed), lost.committed), index);
}

}  // namespace lockstep::repro
