// If nothing happens, there are no events to show. Messages then tell who waits for whom.
#include "core/base/format.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>
#include <map>
#include <variant>

namespace lockstep::repro {
namespace {

/// Says why the leader serves nobody, as far as events show it.
void show_stuck_leader(Telling& t, sim::ProcessId leader, Place since) {
    const Place committed = last_of<events::CommitAdvanced>(t, leader, t.at + 1);
    const Place appended = last_of<events::Appended>(t, leader, t.at + 1);
    if (appended == nowhere || appended < since || (committed != nowhere && committed > since))
        return;
    t.step(committed, Rank::Needed);
    t.step(appended, Rank::Needed);
    add_fact(t, fmt::format("The leader {} has appended entries in that time, but committed none.",
                            t.name(leader)));
}

}  // namespace

Place last_message(const Telling& t, sim::ProcessId from, sim::ProcessId to, Place by) {
    for (Place place = by + 1; place-- > 0;) {
        const auto* taken = std::get_if<harness::MessageTaken>(&t.log.at(place).what);
        if (taken == nullptr || taken->from != from || t.log.process(place) != to) continue;
        return t.log.sending_of(taken->number);
    }
    return nowhere;
}

void show_last_message(Telling& t, sim::ProcessId from, sim::ProcessId to) {
    t.step(last_message(t, from, to, t.at), Rank::Needed);
}

void tell_unanswered(Telling& t) {
    const sim::ProcessId client = t.subject();
    // The request has been open for at least the slack.
    const sim::SimTime from = std::max(sim::SimTime(), t.violation.at - t.settings.slack);
    const Place since = t.log.last_by(from);
    const auto& kinds = t.log.outcome().process_kinds;
    std::map<sim::ProcessId, std::pair<int, int>> sent_and_received;
    for (Place place = since; place <= t.at; ++place) {
        if (t.log.process(place) != client || t.log.time(place) < from) continue;
        const auto& what = t.log.at(place).what;
        if (const auto* line = std::get_if<harness::MessageLine>(&what))
            ++sent_and_received[line->to].first;
        if (const auto* taken = std::get_if<harness::MessageTaken>(&what))
            ++sent_and_received[taken->from].second;
    }
    std::vector<std::string> counts;
    for (std::uint32_t number = 1; number <= kinds.size(); ++number) {
        const sim::ProcessId server(number);
        if (kinds[number - 1] != sim::ProcessKind::Server) continue;
        t.troubles({server}, t.at, t.at, Rank::Needed);
        const auto [sent, received] = sent_and_received[server];
        if (sent > 0)
            counts.push_back(
                fmt::format("{} ({} sent, {} received)", t.name(server), sent, received));
    }
    if (counts.empty()) return;
    add_fact(t, fmt::format("Since {}, {} has sent messages to {}.", t.words.when(from),
                            t.name(client), Phrases::listed(counts)));
    const LeaderTale* leader = t.log.leader_at(t.at);
    if (leader == nullptr) return;
    const auto [sent, received] = sent_and_received[leader->server];
    if (sent == 0)
        add_fact(t, fmt::format("It sent none to the leader {}.", t.name(leader->server)));
    if (received > 0) show_last_message(t, leader->server, client);
    show_stuck_leader(t, leader->server, since);
}

void tell_lagging_follower(Telling& t) {
    const sim::ProcessId follower = t.subject();
    const Place stored = last_of<events::LogDurable>(t, follower, t.at);
    const Place restart = last_of<events::Recovered>(t, follower, t.at);
    t.step(stored, Rank::Needed);
    if (restart != nowhere && stored < restart) {
        t.step(restart, Rank::Needed);
        add_fact(t,
                 fmt::format("{} had stored its log up to index {}. It restarted at {} with a log "
                             "up to index {}, and has stored nothing since.",
                             t.name(follower), t.log.event<events::LogDurable>(stored)->index.value,
                             t.words.when(restart),
                             t.log.event<events::Recovered>(restart)->last_index.value));
    }
    if (const LeaderTale* leader = t.log.leader_at(t.at)) {
        show_last_message(t, leader->server, follower);
        show_last_message(t, follower, leader->server);
    }
}

}  // namespace lockstep::repro
