// Explains why a client waited too long for a lock.
#include "core/base/format.hpp"
#include "tools/repro/explain/telling.hpp"

#include <algorithm>

namespace lockstep::harness {
namespace {

/// Returns the last request of a client that the evidence names, or of any client if it names none.
Place last_request(const Telling& t) {
    const auto& named = t.focus.processes;
    for (Place place = t.at + 1; place-- > 0;) {
        const auto* asked = t.log.event<events::AcquireCalled>(place);
        if (asked == nullptr || (!t.focus.locks.empty() && !t.focus.locks.contains(asked->lock)))
            continue;
        if (named.empty() || std::ranges::count(named, t.log.process(place)) > 0) return place;
    }
    return nowhere;
}

/// Returns where a server or the answer to a release showed that the hold had ended.
Place known_end(const Telling& t, const HoldTale& hold) {
    for (Place place = hold.told; place <= t.at && place < hold.freed; ++place) {
        const auto* returned = t.log.event<events::ReleaseReturned>(place);
        if (returned != nullptr && returned->session == hold.session &&
            returned->token == hold.token)
            return place;
    }
    return hold.freed;
}

/// Looks for a holder whose work is stalled, while its library keeps the lease alive.
void blame_hung_work(Telling& t, const HoldTale& hold) {
    const auto stall = std::ranges::find_if(t.log.pauses(), [&](const PauseTale& pause) {
        return pause.process == hold.client && pause.strand > 0 && pause.from <= t.at &&
               pause.to > hold.told;
    });
    const SessionTale* session = t.log.session(hold.session);
    if (stall == t.log.pauses().end() || session == nullptr) return;
    Place renewed = nowhere;
    for (const RenewalTale& renewal : session->renewals)
        if (stall->from < renewal.sent && renewal.sent <= std::min(stall->to, t.at))
            renewed = renewal.sent;
    if (renewed == nowhere) return;
    t.pivot += fmt::format(
        " Its work stalled at {}, but its renewals went on, the last at {}. So its "
        "lease did not expire.",
        t.words.when(stall->from), t.words.when(renewed));
    t.looks_like = "a holder whose work hangs while its library renews the lease";
    t.step(renewed, Rank::Needed);
    t.decide(stall->from);
}

void blame_last_hold(Telling& t, const HoldTale& hold) {
    const std::string holder = t.name(hold.client);
    const std::string lock = t.words.lock(hold.lock);
    const Place began = std::min(hold.granted, hold.told);
    t.about(hold);
    if (const Place freed = known_end(t, hold); freed <= t.at) {
        t.pivot = fmt::format("{}'s hold of {} ended at {}, and no client got the lock after that.",
                              holder, lock, t.words.when(freed));
        t.looks_like = "a lock without a holder that does not reach its waiter";
        t.decide(freed);
    } else if (hold.told > t.at) {
        t.pivot = fmt::format("{} was granted to {} at {}, but this client did not learn of it.",
                              lock, holder, t.words.when(began));
        t.looks_like = "a grant that its client does not know of";
        t.decide(began);
    } else if (hold.belief_end > t.at) {
        t.pivot = fmt::format("{} has held {} since {}.", holder, lock, t.words.when(began));
        t.looks_like = "a holder that keeps the lock for longer than others may wait";
        t.decide(began);
        blame_hung_work(t, hold);
    } else {
        const bool crashed = t.log.world_event<sim::ProcessStopped>(hold.belief_end) != nullptr;
        t.pivot = fmt::format("{} {} at {}, and the service confirmed no release of {}.", holder,
                              crashed ? "crashed" : "stopped its work",
                              t.words.when(hold.belief_end), lock);
        t.looks_like = "a lock that stays taken after its holder has stopped";
        t.decide(hold.belief_end);
    }
    t.pivot += last_note(t, hold.client, began, t.at + 1);
}

}  // namespace

void blame_wait(Telling& t) {
    const Place request = last_request(t);
    const auto* asked = t.log.event<events::AcquireCalled>(request);
    if (asked == nullptr) return;
    t.step(request, Rank::Needed);
    t.troubles({t.log.process(request)}, request, t.at, Rank::Linked);
    const HoldTale* last = nullptr;
    std::size_t grants = 0;
    for (const HoldTale& hold : t.log.holds()) {
        const Place began = std::min(hold.granted, hold.told);
        if (hold.lock != asked->lock || began > t.at) continue;
        last = &hold;
        if (began > request) ++grants;
    }
    const Duration waited = t.violation.at - t.log.time(request);
    if (last == nullptr) {
        t.pivot =
            fmt::format("No client has got {} since the run began.", t.words.lock(asked->lock));
        t.looks_like = "requests that fail or time out each time";
    } else if (grants > 1 && last->told <= t.at &&
               t.violation.at - t.log.time(last->told) < waited / 2) {
        t.pivot = fmt::format("While {} waited, {} was granted {} times.", t.words.who(request),
                              t.words.lock(asked->lock), grants);
        t.looks_like = "a waiter that does not get its turn";
    } else {
        blame_last_hold(t, *last);
    }
}

}  // namespace lockstep::harness
