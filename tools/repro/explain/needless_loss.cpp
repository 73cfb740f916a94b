// Explains why a healthy holder lost its lock or stayed idle, which workload.must_survive forbids.
#include "core/base/format.hpp"
#include "properties/progress/survival.hpp"
#include "properties/progress/survival_check.hpp"
#include "tools/repro/explain/telling.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::repro {
namespace {

/// Quotes in the explanation the last message that the holder or a server logged after the renewal
/// at `renewed`. The message may say why the holder stopped renewing.
void add_reason_of_expiry(Telling& t, const HoldTale& lost, Place renewed) {
    // Include earlier log entries with the same timestamp as `renewed`. If there was no renewal,
    // `renewed` is the grant, and the holder's message may stand just before it in the log.
    const Place from = t.log.last_by(t.log.time(renewed) - Duration{1}) + 1;
    t.pivot += last_note(t, lost.client, from, t.at + 1);
    for (Place place = from; place <= t.at; ++place)
        if (const auto* line = std::get_if<harness::MessageLine>(&t.log.at(place).what);
            line != nullptr && line->is_note && t.log.process(place) == lost.client)
            t.looks_like = "a client library that gives up after its renewals have failed";
}

/// Explains why a client lost its lock when the log states no reason. `renewed` is the log position
/// of the last confirmed renewal, or of the grant if there was no renewal.
void tell_silent_loss(Telling& t, const HoldTale& lost, Place renewed) {
    const std::string holder = t.name(lost.worker);
    const Place call = last_call_to_server(t, lost.client, t.at);
    const auto since = [&t](Place place) { return t.log.time(t.at) - t.log.time(place); };
    // Use 90% of the TTL, because the lease started a little before the holder got the reply.
    const Duration lease = t.settings.usable_ttl() * 9 / 10;
    // Some simulated services do not log renewals. For these, infer that the renewals stopped if
    // the holder has sent nothing to any server for half a lease.
    const bool is_silent = call != nowhere && since(call) >= lease / 2;
    if (since(renewed) >= lease && (renewed != lost.told || is_silent)) {
        t.pivot = fmt::format("{}'s lease expired, because it was not renewed after {}.", holder,
                              t.words.when(renewed));
        return add_reason_of_expiry(t, lost, renewed);
    }
    t.pivot = fmt::format("The service no longer has {}'s lock, and has not told it.{}", holder,
                          last_note(t, lost.client, renewed, t.at + 1));
    t.looks_like = "a service that drops a lock while its holder still relies on it";
}

void tell_reported_loss(Telling& t, const HoldTale& lost, Place renewed) {
    const std::string holder = t.name(lost.worker);
    const auto* told = t.log.event<events::LossTold>(t.at);
    const bool gave_up = told != nullptr && told->reason == events::LossReason::DeadlinePassed;
    const std::string note = gave_up ? last_note(t, lost.client, renewed, t.at) : "";
    const SessionTale* session = t.log.session(lost.session);
    const auto* grant = t.log.event<events::GrantTold>(lost.told);
    if (!note.empty() && session != nullptr && session->passed == nowhere && grant != nullptr &&
        grant->deadline != LocalTime::never()) {
        t.pivot = fmt::format("{} gave the lock up before its deadline.{}", holder, note);
        t.looks_like = "a client that gives its lock up although its lease still holds";
        return;
    }
    t.pivot = gave_up ? fmt::format("No renewal succeeded in time, so {} gave the lock up.", holder)
              : told != nullptr ? fmt::format("{} learned that its session was over.", holder)
                                : fmt::format("The servers let {}'s lease expire.", holder);
    // Mention the last renewal only if the log has one. Some services never log renewals.
    if (renewed != lost.told)
        t.pivot += fmt::format(" Its last renewal was confirmed at {}.", t.words.when(renewed));
    t.pivot += note;
    if (told == nullptr) add_reason_of_expiry(t, lost, renewed);
    if (gave_up)
        t.looks_like = note.empty()
                           ? "an outage that lasts longer than the client waits for a renewal"
                           : "a client library that gives up after its renewals have failed";
}

/// Returns false if the holder has not been paused since its last renewal.
bool tell_long_pause(Telling& t, const HoldTale& lost, Place renewed) {
    for (Place place = t.at; place > renewed; --place) {
        if (t.log.world_event<sim::Paused>(place) == nullptr || t.log.process(place) != lost.client)
            continue;
        t.pivot = fmt::format(
            "{} was paused at {}, {} after {}. Its lease is {}.", t.name(lost.worker),
            t.words.when(place), t.words.between(renewed, place),
            renewed == lost.told ? "its grant" : "its last renewal", Phrases::span(t.settings.ttl));
        t.looks_like = "a lease that is too short for this pause";
        t.decide(place);
        return true;
    }
    return false;
}

}  // namespace

void tell_needless_loss(Telling& t) {
    tell_facts(t);
    const HoldTale* lost = nullptr;
    for (const HoldTale& hold : t.log.holds())
        if (hold.told <= t.at && t.focus.locks.contains(hold.lock) && t.mentions().has(hold.client))
            lost = &hold;
    if (lost == nullptr) return;
    t.about(*lost);
    t.step(lost->told, Rank::Needed);
    const std::string holder = t.name(lost->worker);
    if (kinds::holder_stays_idle.describes(t.violation)) {
        t.pivot =
            fmt::format("{} keeps {}, but no longer works.{}", holder, t.words.lock(lost->lock),
                        last_note(t, lost->client, lost->told, t.at + 1));
        t.looks_like = "a holder that stops its work while its library keeps the lock";
        const Place wrote =
            t.last<events::WriteSent>(t.at - 1, [&](const auto& write, Place place) {
                return write.token == lost->token && t.log.process(place) == lost->client;
            });
        t.decide(wrote == nowhere ? lost->told : wrote);
        return;
    }
    const Place moved = t.last<events::DeadlineMoved>(
        t.at, [lost](const auto& event, Place) { return event.session == lost->session; });
    const Place renewed = moved == nowhere ? lost->told : std::max(moved, lost->told);
    t.step(renewed, Rank::Needed);
    std::vector<sim::ProcessId> involved{lost->client};
    for (std::uint32_t server = 1; server <= t.settings.servers.size(); ++server)
        involved.emplace_back(server);
    t.troubles(involved, renewed, t.at, Rank::Linked);
    t.elections(renewed, t.at, Rank::Linked);

    if (kinds::holder_interrupted.describes(t.violation) && tell_long_pause(t, *lost, renewed))
        return;
    if (t.log.event<events::LossTold>(t.at) == nullptr &&
        t.log.event<events::SessionEnded>(t.at) == nullptr)
        tell_silent_loss(t, *lost, renewed);
    else
        tell_reported_loss(t, *lost, renewed);
    t.decide(t.at);
}

}  // namespace lockstep::repro
