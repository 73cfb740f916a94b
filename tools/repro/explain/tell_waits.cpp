// Explains why a client waited too long for a lock.
#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "harness/services.hpp"
#include "harness/services/unused_settings.hpp"
#include "properties/progress/work_gaps.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/plan/known_systems.hpp"
#include "tools/repro/explain/blocked_lock.hpp"

#include <algorithm>
#include <string>
#include <tuple>

namespace lockstep::repro {
namespace {

/// Returns the last request of a client that the evidence names, or of any client if it names none.
Place last_request(const Telling& t) {
    const auto& named = t.focus.processes;
    return t.last<events::AcquireCalled>(t.at, [&](const auto& e, Place place) {
        return (t.focus.locks.empty() || t.focus.locks.contains(e.lock)) &&
               (named.empty() || std::ranges::contains(named, t.log.process(place)));
    });
}

}  // namespace

Place known_end(const Telling& t, const HoldTale& hold) {
    for (Place place = hold.told; place <= t.at && place < hold.freed; ++place) {
        const auto* returned = t.log.event<events::ReleaseReturned>(place);
        if (returned != nullptr && returned->session == hold.session &&
            returned->token == hold.token)
            return place;
    }
    return hold.freed;
}

void blame_hung_work(Telling& t, const HoldTale& hold) {
    // Work that does not hang would have kept a waiter out until now, too.
    if (!kinds::too_long_without_work.describes(t.violation) &&
        t.violation.at - t.log.time(hold.told) < t.settings.workload.hold.min)
        return;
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

Reserve reserve_of(const Telling& t) {
    Reserve reserve;
    if (const systems::System* system = systems::find(t.settings.service)) {
        reserve.leases = system->keeps_leases;
        reserve.retry = system->lock_delay_retry;
    }
    const harness::ServiceEntry* service = harness::find_service(t.settings.service);
    if (service == nullptr) return reserve;
    const world::ServiceFace& face = service->face;
    if (harness::uses_key(face, "lease.lock_delay")) reserve.lock_delay = t.settings.lock_delay;
    const auto alias = std::ranges::find(face.aliases, "lease.lock_delay", &world::KeyAlias::key);
    if (alias == face.aliases.end()) return reserve;
    for (const world::SettingFace& setting : face.settings)
        if (setting.name == alias->setting)
            std::ignore = scenario::parse(setting.by_default, reserve.lock_delay);
    for (const auto& [name, text] : t.settings.service_settings)
        if (name == alias->setting) std::ignore = scenario::parse(text, reserve.lock_delay);
    return reserve;
}

std::string reserve_text(const Telling& t, const Reserve& reserve) {
    if (reserve.leases == 1 && reserve.lock_delay == Duration{}) return "";
    std::string text = fmt::format(" Without a release, the service waits for {} of {}",
                                   reserve.leases == 1   ? "the TTL"
                                   : reserve.leases == 2 ? "two TTLs"
                                                         : "several TTLs",
                                   span_in_seconds(t.settings.ttl));
    if (reserve.lock_delay > Duration{})
        text += ", and then for the lock delay of " + span_in_seconds(reserve.lock_delay);
    return text + ".";
}

namespace {

/// Explains a failure in which the lock was free, but `waiter` never got it. `freed` is the log
/// position at which the lock became free.
void blame_free_lock(Telling& t, const HoldTale& hold, Place freed, sim::ProcessId waiter) {
    t.pivot = fmt::format("{}'s hold of {} ended at {}, and no client got the lock after that.",
                          t.name(hold.worker), t.words.lock(hold.lock), t.words.when(freed));
    t.looks_like = "a lock without a holder that does not reach its waiter";
    t.decide(freed);
    const SessionTale* session = t.log.session(hold.session);
    const bool has_expired = session != nullptr && session->ended == freed &&
                             session->reason == events::EndReason::Expired;
    const Reserve reserve = reserve_of(t);
    const Place requested = last_call_to_server(t, waiter, t.at);
    // If the service has no queue, a waiter gets a free lock only by asking again.
    const bool has_queue =
        t.last<events::Queued>(t.at, [](const auto&, Place) { return true; }) != nowhere;
    if (has_expired && reserve.lock_delay > Duration{} &&
        t.violation.at - t.log.time(freed) <= reserve.lock_delay + reserve.retry) {
        t.pivot += reserve_text(t, reserve);
        t.looks_like = "a lock delay that lasts longer than a client may wait";
    } else if (!has_queue && requested < freed) {
        t.pivot += fmt::format(" {} last asked at {}.", t.name(waiter), t.words.when(requested));
        t.looks_like = "a waiter that has not asked again since the lock became free";
    }
}

void blame_last_hold(Telling& t, const HoldTale& hold, sim::ProcessId waiter) {
    const std::string holder = t.name(hold.worker);
    const std::string lock = t.words.lock(hold.lock);
    const Place began = hold.began();
    t.about(hold);
    if (const Place freed = known_end(t, hold); freed <= t.at) {
        blame_free_lock(t, hold, freed, waiter);
    } else if (blame_restarted_lease(t, hold, t.at)) {
        return;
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
        t.pivot += reserve_text(t, reserve_of(t));
        t.looks_like = "a lock that stays taken after its holder has stopped";
        t.decide(hold.belief_end);
    }
    t.pivot += last_note(t, hold.client, began, t.at + 1);
}

}  // namespace

void blame_wait(Telling& t) {
    const Place request = last_request(t);
    const auto* requested = t.log.event<events::AcquireCalled>(request);
    if (requested == nullptr) return;
    t.step(request, Rank::Needed);
    t.troubles({t.log.process(request)}, request, t.at, Rank::Linked);
    const HoldTale* last = nullptr;
    std::size_t grants = 0;
    for (const HoldTale& hold : t.log.holds()) {
        const Place began = hold.began();
        if (hold.lock != requested->lock || began > t.at) continue;
        last = &hold;
        if (began > request) ++grants;
    }
    const Duration waited = t.violation.at - t.log.time(request);
    if (last == nullptr) {
        t.pivot =
            fmt::format("No client has got {} since the run began.", t.words.lock(requested->lock));
        t.looks_like = "requests that fail or time out each time";
    } else if (grants > 1 && last->told <= t.at &&
               t.violation.at - t.log.time(last->told) < waited / 2) {
        t.pivot = fmt::format("While {} waited, {} was granted {} times.", t.words.who(request),
                              t.words.lock(requested->lock), grants);
        t.looks_like = "a waiter that does not get its turn";
    } else {
        blame_last_hold(t, *last, t.log.process(request));
    }
}

}  // namespace lockstep::repro
