// Explains a lease that outlives its holder, because each new leader gives it its full length
// again.
#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "harness/services.hpp"
#include "harness/services/unused_settings.hpp"
#include "tools/repro/explain/blocked_lock.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::repro {
namespace {

/// Returns the last place at which the service can have heard of the hold's session.
Place last_sign_of_life(const Telling& t, const HoldTale& hold, Place until) {
    // Some services do not report that a renewal has arrived. Each one that was sent then counts.
    const bool reports_arrivals = harness::is_own_service(t.settings.service);
    Place last = hold.began();
    if (const SessionTale* session = t.log.session(hold.session))
        for (const RenewalTale& renewal : session->renewals)
            if (const Place heard = reports_arrivals ? renewal.received : renewal.sent;
                heard <= until)
                last = std::max(last, heard);
    return last;
}

bool offers_checkpoints(const Telling& t) {
    const harness::ServiceEntry* service = harness::find_service(t.settings.service);
    return service != nullptr && harness::uses_key(service->face, "lease.checkpoint_every");
}

}  // namespace

bool blame_restarted_lease(Telling& t, const HoldTale& hold, Place until) {
    const Place heard = last_sign_of_life(t, hold, until);
    const SessionTale* session = t.log.session(hold.session);
    const Duration ttl = session != nullptr && session->ttl.ns > 0 ? session->ttl : t.settings.ttl;
    const Duration lease = stretch(ttl * reserve_of(t).leases, t.settings.drift_bound);
    const sim::SimTime end = until == t.at ? t.violation.at : t.log.time(until);
    // Without any new leader, a lock delay would have followed the lease.
    const Duration delay = until == t.at ? reserve_of(t).lock_delay : Duration{};
    if (end - t.log.time(heard) <= lease + delay) return false;

    std::vector<Place> elections;
    for (const LeaderTale& leader : t.log.leaders()) {
        if (leader.from > until) break;
        const Place from = std::max(leader.from, heard);
        const sim::SimTime to = leader.to > until ? end : t.log.time(leader.to);
        // A leader that outlasted a whole lease should have ended it. That is another cause.
        if (to - t.log.time(from) > lease + t.settings.slack) return false;
        if (leader.from > heard) elections.push_back(leader.from);
    }
    // With a checkpoint, a new leader gives the session only the rest of its lease.
    const auto is_own = [&](const auto& e, Place place) {
        return place > heard && e.session == hold.session;
    };
    if (elections.empty() || t.last<events::LeaseInherited>(until, is_own) != nowhere) return false;

    const auto down = std::ranges::find_if(t.log.downs(), [&](const SpanTale& span) {
        return span.process == hold.client && span.from > hold.began() && span.from <= until;
    });
    const bool is_dead = down != t.log.downs().end();
    t.about(hold);
    t.pivot = fmt::format(
        "{} {} while it held {}. {} started its lease of {} again, {}at {}.", t.name(hold.worker),
        is_dead ? "crashed at " + t.words.when(down->from)
                : "renewed nothing after " + t.words.when(heard) + ",",
        t.words.lock(hold.lock),
        elections.size() == 1 ? "A new leader"
                              : fmt::format("Each of {} new leaders", elections.size()),
        span_in_seconds(ttl), elections.size() == 1 ? "" : "the last ",
        t.words.when(elections.back()));
    if (!t.settings.checkpoint_every && offers_checkpoints(t))
        t.pivot +=
            " With lease.checkpoint_every, a new leader takes over only the rest of a lease.";
    t.looks_like = fmt::format("a {} holder's lease that each new leader restarts",
                               is_dead ? "dead" : "silent");
    t.troubles({hold.client}, heard, until, Rank::Needed);
    for (const Place elected : elections) t.step(elected, Rank::Linked);
    t.decide(elections.back(), fmt::format("{}; starts {}'s lease again",
                                           t.words.text(elections.back()), t.name(hold.worker)));
    return true;
}

}  // namespace lockstep::repro
