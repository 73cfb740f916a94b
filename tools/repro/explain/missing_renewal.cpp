// Explains why a holder that was running did not renew its lease in time.
#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "properties/facts/property_traits.hpp"
#include "properties/progress/survival.hpp"
#include "support/text/lists.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>
#include <set>
#include <string>

namespace lockstep::repro {
namespace {

/// Returns where the hold's lease ran out for its client or for the servers, or `nowhere`.
Place lease_ran_out(const Telling& t, const HoldTale& hold, const SessionTale& session) {
    const auto* loss = t.log.event<events::LossTold>(hold.belief_end);
    const bool by_deadline =
        t.log.world_event<sim::DeadlinePassed>(hold.belief_end) != nullptr ||
        (loss != nullptr && loss->reason == events::LossReason::DeadlinePassed);
    const bool expired = hold.freed == session.ended &&
                         session.reason == events::EndReason::Expired &&
                         t.log.eviction(session.ended).empty();
    const Place reported =
        std::min(by_deadline ? hold.belief_end : nowhere, expired ? session.ended : nowhere);
    if (reported <= t.at || hold.granted != nowhere) return reported;
    // If the servers report nothing, only the next holder shows that the lease is over.
    for (const HoldTale& next : t.log.holds())
        if (next.lock == hold.lock && hold.told < next.told && next.told < hold.belief_end)
            return next.told;
    return hold.belief_end == t.at && loss != nullptr ? t.at : nowhere;
}

/// Says which servers the process could not reach at the place: "was cut off from n1 and n2".
/// Returns "" if there are none, or if `wanted` is given and is not among them.
std::string broken_links(const Telling& t, sim::ProcessId process, Place place,
                         sim::ProcessId wanted = {}) {
    std::set<sim::ProcessId> servers;
    bool are_cut = true;
    for (const SpanTale& link : t.log.troubles()) {
        const sim::ProcessId other = link.process == process ? link.peer : link.process;
        if (link.from > place || link.to < place || other.value > t.settings.servers.size() ||
            (link.process != process && link.peer != process))
            continue;
        servers.insert(other);
        are_cut = are_cut && t.log.world_event<sim::LinkTroubled>(link.from)->cut;
    }
    if (servers.empty() || (wanted && !servers.contains(wanted))) return "";
    const auto names = mapped(servers, [&](sim::ProcessId server) { return t.name(server); });
    return (are_cut ? "was cut off from " : "had a faulty link to ") + Phrases::listed(names);
}

/// Returns what stood between the client and a renewal at the place, or "".
std::string renewal_obstacle(const Telling& t, sim::ProcessId client, Place place) {
    const Place call = last_call_to_server(t, client, place);
    if (call == nowhere) return "";
    const sim::ProcessId requested = std::get<harness::MessageLine>(t.log.at(call).what).to;
    if (const std::string links = broken_links(t, client, place, requested); !links.empty())
        return "it " + links;
    if (const Place still = t.log.still_since(requested, place); still != nowhere)
        return fmt::format("it asked {}, which was {}", t.name(requested),
                           t.log.world_event<sim::Paused>(still) != nullptr ? "paused" : "down");
    if (const std::string links = broken_links(t, requested, place); !links.empty())
        return fmt::format("it asked {}, which {}", t.name(requested), links);
    const LeaderTale* leader = t.log.leader_at(place);
    if (leader == nullptr) return t.log.leaders().empty() ? "" : "the servers had no leader";
    if (t.log.still_since(leader->server, place) == nowhere) return "";
    return fmt::format("the leader {} was paused", t.name(leader->server));
}

/// Not every service reports its renewals, so the evidence is that the client sent no message.
bool blame_long_job(Telling& t, const HoldTale& hold, Place ran_out) {
    const bool was_disturbed = std::ranges::any_of(t.log.faults(), [&](const SpanTale& fault) {
        return fault.from < ran_out && hold.told < fault.to;
    });
    const Place call = last_call_to_server(t, hold.client, ran_out);
    if (was_disturbed || call > hold.told || hold.belief_end < ran_out) return false;
    std::string length = "longer";
    if (t.log.event<events::ReleaseCalled>(hold.belief_end) != nullptr)
        length = span_in_seconds(t.log.time(hold.belief_end) - t.log.time(hold.told));
    if (const auto& job = t.settings.workload.hold; job.min == job.max && job.min >= t.settings.ttl)
        length = span_in_seconds(job.min);
    add_fact(t, fmt::format("{} never renewed its lease of {}, and its job takes {}.",
                            t.name(hold.worker), span_in_seconds(t.settings.ttl), length));
    if (properties::traits_of(t.violation.id).topic != properties::Topic::Resource)
        t.looks_like = "a job that outlasts a lease which is never renewed";
    return true;
}

bool tell_unrenewed(Telling& t, const HoldTale& hold, const SessionTale& session) {
    const Place ran_out = lease_ran_out(t, hold, session);
    if (ran_out > t.at || ran_out < hold.told) return false;
    const Place moved = t.last<events::DeadlineMoved>(
        ran_out, [&](const auto& e, Place) { return e.session == hold.session; });
    const Place renewed = moved != nowhere ? moved : hold.told;
    const Duration unrenewed = t.log.time(ran_out) - t.log.time(renewed);
    // A lease that was taken away early did not end for lack of a renewal. A tenth allows for the
    // time that the last answer was under way.
    if (ran_out != hold.belief_end && unrenewed < t.settings.usable_ttl() * 9 / 10) return false;
    if (session.renewals.empty() && blame_long_job(t, hold, ran_out)) return true;
    // By the last quarter of this time, a renewal was due.
    const Place due = t.log.last_by(t.log.time(ran_out) - std::min(unrenewed, t.settings.ttl) / 4);
    // The story already tells of a holder that did not run.
    if (t.log.still_since(hold.client, due) != nowhere) return false;
    const std::string obstacle = renewal_obstacle(t, hold.client, due);
    if (obstacle.empty()) return false;
    add_fact(t, fmt::format("When {}'s renewal was due, {}.", t.name(hold.worker), obstacle));
    if (t.looks_like.empty() && kinds::healthy_holder_lost.describes(t.violation))
        t.looks_like = "a fault that blocks renewals for longer than the lease allows";
    return true;
}

}  // namespace

Place last_call_to_server(const Telling& t, sim::ProcessId client, Place by) {
    for (Place place = by + 1; place-- > 0;) {
        const auto* line = std::get_if<harness::MessageLine>(&t.log.at(place).what);
        if (line != nullptr && !line->is_note && t.log.process(place) == client &&
            line->to.value <= t.settings.servers.size())
            return place;
    }
    return nowhere;
}

void tell_missing_renewal(Telling& t) {
    using enum properties::Topic;
    const properties::Topic topic = properties::traits_of(t.violation.id).topic;
    if (topic != Beliefs && topic != Resource && topic != Progress) return;
    for (const HoldTale& hold : t.log.holds()) {
        const SessionTale* session = t.log.session(hold.session);
        if (session != nullptr && t.focus.sessions.contains(hold.session) &&
            t.focus.tokens.contains(hold.token) && tell_unrenewed(t, hold, *session))
            return;
    }
}

}  // namespace lockstep::repro
