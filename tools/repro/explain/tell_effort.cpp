#include "core/base/format.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <map>
#include <vector>

namespace lockstep::repro {
namespace {

using properties::PropertyId;

struct Consequence {
    const char* harm;
    const char* looks_like;  ///< empty if several kinds of bugs leave the same events
};

Consequence consequence_of(PropertyId id) {
    switch (id) {
        case PropertyId::Avail2:
            return {"clients wait for an election that was not necessary", ""};
        case PropertyId::Avail3:
            return {"nobody gets or renews a lock until there is a leader", ""};
        case PropertyId::Avail4:
            return {"the next failure may stop the service, because a server lacks log entries",
                    ""};
        case PropertyId::Cost1:
            return {"a leader sends its whole state over the network again and again",
                    "a leader that repeats a snapshot before the follower can answer"};
        case PropertyId::Cost2:
            return {
                "with too few snapshots, the log fills the disk; with too many, the disk is always "
                "busy",
                ""};
        case PropertyId::Cost3:
            return {"the log grows although nothing happens", ""};
        case PropertyId::Cost4:
            return {"servers send messages although no client asks for anything", ""};
        case PropertyId::Cost5:
            return {"clients send too many requests to a service that has no leader",
                    "a client that retries without a pause"};
        default:
            return {"", ""};
    }
}

/// Looks for terms since the last leader in which several servers voted for themselves.
void tell_split_votes(Telling& t) {
    std::map<Term, std::vector<Place>> candidacies;
    for (Place place = t.at + 1;
         place-- > 0 && t.log.event<events::BecameLeader>(place) == nullptr;)
        if (const auto* vote = t.log.event<events::VoteCast>(place);
            vote != nullptr && vote->candidate == t.log.process(place))
            candidacies[vote->term].push_back(place);
    std::erase_if(candidacies, [](const auto& term) { return term.second.size() < 2; });
    // One split vote is bad luck.
    if (candidacies.size() < 3) return;
    for (const auto& [term, places] : candidacies)
        for (const Place place : places) t.step(place, Rank::Linked);
    add_fact(t,
             fmt::format("In {} terms, several servers voted for themselves.", candidacies.size()));
    t.looks_like = "servers whose election timeouts end together, so that they split the vote";
    t.decide(candidacies.rbegin()->second.front());
}

}  // namespace

void tell_effort(Telling& t) {
    const Consequence consequence = consequence_of(t.violation.id);
    t.harm = consequence.harm;
    tell_facts(t);
    t.looks_like = consequence.looks_like;
    if (t.violation.id == PropertyId::Cost2 && !t.focus.processes.empty())
        t.step(last_of<events::Compacted>(t, t.focus.processes.front(), t.at), Rank::Needed);
    if (t.violation.id == PropertyId::Avail3) tell_split_votes(t);
    if (t.violation.id == PropertyId::Avail4) tell_lagging_follower(t);
    // The last two terms are enough to see how leadership changed.
    Place from = 0;
    std::size_t seen = 0;
    const auto& leaders = t.log.leaders();
    for (auto leader = leaders.rbegin(); leader != leaders.rend() && seen < 2; ++leader) {
        if (leader->from > t.at) continue;
        from = leader->from;
        t.step(leader->from, Rank::Linked);
        t.step(leader->to, Rank::Linked);
        ++seen;
    }
    t.troubles(t.focus.processes, from, t.at, Rank::Helpful);
}

}  // namespace lockstep::repro
