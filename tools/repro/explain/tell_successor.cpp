// A leader that was replaced and still answers is half of a story. The other half is how its
// successor could be elected meanwhile.
#include "core/base/format.hpp"
#include "tools/repro/explain/causality.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace lockstep::repro {
namespace {

/// Shows the votes of other servers for the successor. Returns the last one, or `nowhere`.
Place show_votes(Telling& t, const LeaderTale& old, const LeaderTale& successor,
                 std::vector<sim::ProcessId>& voters) {
    Place last = nowhere;
    for (Place place = 0; place < successor.from; ++place) {
        const auto* vote = t.log.event<events::VoteCast>(place);
        const sim::ProcessId voter = t.log.process(place);
        if (vote == nullptr || vote->term != successor.term ||
            vote->candidate != successor.server || voter == successor.server)
            continue;
        std::string text = t.words.text(place);
        const Place started = last_of<events::Recovered>(t, voter, place);
        if (started != nowhere && started > old.from)
            text += fmt::format(", {} after its restart", t.words.between(started, place));
        t.step(place, Rank::Needed, text);
        t.about(voter);
        voters.push_back(voter);
        last = place;
    }
    return last;
}

void show_election(Telling& t, const LeaderTale& old, const LeaderTale& successor, Place answer) {
    t.step(successor.from, Rank::Needed);
    t.about(successor.server);
    std::vector<sim::ProcessId> servers{old.server, successor.server};
    const Place vote = show_votes(t, old, successor, servers);
    if (vote == nowhere) return;
    const Place timers_began = t.log.last_by(t.log.time(vote) - t.settings.election_max);
    const Place from = timers_began == nowhere ? old.from : std::max(old.from, timers_began);
    t.troubles(servers, from, vote, Rank::Linked);
    if (t.decisive != answer) return;
    // The answer only reveals the bug. The last fault before the votes has decided it.
    Place decisive = vote;
    for (const auto& [place, step] : t.steps)
        if (old.from < place && place < vote && step.rank >= Rank::Linked &&
            std::ranges::contains(servers, t.log.process(place)) &&
            (t.log.world_event<sim::FaultStarted>(place) != nullptr ||
             t.log.world_event<sim::ProcessStopped>(place) != nullptr ||
             t.log.world_event<sim::Paused>(place) != nullptr))
            decisive = place;
    t.decide(decisive);
}

}  // namespace

void tell_successor(Telling& t, const Causality& causes) {
    std::vector<Place> answers;
    if (t.by_event) answers = {t.at, causes.message_behind(t.at)};
    for (const auto& [place, step] : t.steps)
        if (step.rank >= Rank::Linked && (t.log.event<events::RenewalAnswered>(place) != nullptr ||
                                          t.log.event<events::Answered>(place) != nullptr))
            answers.push_back(place);
    const std::vector<LeaderTale>& leaders = t.log.leaders();
    for (const Place answer : answers) {
        if (answer == nowhere) continue;
        const auto old = std::ranges::find_if(leaders, [&](const LeaderTale& leader) {
            return leader.server == t.log.process(answer) && leader.from < answer &&
                   answer <= leader.to;
        });
        const auto successor = std::find_if(old, leaders.end(), [&](const LeaderTale& leader) {
            return leader.term > old->term && leader.from < answer;
        });
        if (successor != leaders.end()) return show_election(t, *old, *successor, answer);
    }
}

}  // namespace lockstep::repro
