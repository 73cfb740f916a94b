// Explains what took longer or shorter than configured.
#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "tools/repro/explain/telling.hpp"

namespace lockstep::repro {
namespace {

using properties::PropertyId;

/// The harm and the kind of bug: if something came too early, and if it came too late.
struct Meaning {
    const char* harm_if_early;
    const char* harm_if_late;
    const char* bug_if_early;
    const char* bug_if_late;
};

Meaning meaning_of(PropertyId id) {
    switch (id) {
        case PropertyId::Time1:
            return {"", "locks stay held after their holder's lease has expired", "",
                    "a leader that ends leases too late"};
        case PropertyId::Time2:
            return {
                "the next holder may act while writes of the previous holder are still in flight",
                "waiting clients get the lock later than configured",
                "a lock delay that is too short", "a lock delay that does not end in time"};
        case PropertyId::Time3:
            return {"a holder loses its lock earlier than configured",
                    "a holder that hangs blocks the clients that wait for its lock",
                    "a hold that the service ends too early",
                    "a hold that the service ends too late"};
        case PropertyId::Time7:
            return {"checkpoints that are not needed make the log grow",
                    "the next leader may give a dead client the full lease again",
                    "checkpoints that are written too often",
                    "checkpoints that are late or missing"};
        default:
            return {};
    }
}

/// Shows when the client last asked for more time, and when a server granted it.
void show_lease(Telling& t, SessionId id) {
    const SessionTale* session = t.log.session(id);
    if (session == nullptr) return;
    t.focus.sessions.insert(id);
    t.about(session->client);
    Place asked = session->open_sent;
    Place given = session->opened;
    for (const RenewalTale& renewal : session->renewals) {
        if (renewal.answered == nowhere || renewal.answered > t.at) continue;
        asked = renewal.sent;
        given = renewal.answered;
    }
    t.step(asked, Rank::Needed);
    t.step(given, Rank::Linked);
    t.troubles({session->client}, asked, t.at, Rank::Linked);
}

/// Shows since when the leader leads, because it measures all timers of servers on its own clock.
void blame_leader(Telling& t) {
    const LeaderTale* leader = t.log.leader_at(t.at);
    if (leader == nullptr) return;
    t.about(leader->server);
    t.step(leader->from, Rank::Needed);
    t.troubles({leader->server}, leader->from, t.at, Rank::Linked);
    t.pivot =
        fmt::format("{} has been the leader since {}, and measures this time on its own clock.",
                    t.name(leader->server), t.words.when(leader->from));
}

/// The property counts a delay from the holder's expiry, whether or not the service began one.
bool blame_missing_delay(Telling& t) {
    const HoldTale* expired = nullptr;
    for (const HoldTale& hold : t.log.holds())
        if (t.focus.locks.contains(hold.lock) && hold.freed <= t.at) expired = &hold;
    if (expired == nullptr || t.log.event<events::SessionEnded>(expired->freed) == nullptr)
        return false;
    t.step(expired->freed, Rank::Needed);
    const Place began = t.last<events::DelayStarted>(t.at, [&](const auto& e, Place) {
        return e.lock == expired->lock && e.token == expired->token;
    });
    t.step(began, Rank::Needed);
    if (began != nowhere) return false;
    t.harm = meaning_of(PropertyId::Time2).harm_if_early;
    t.broke = t.harm;  // the evidence speaks of a delay that did not exist
    t.pivot = fmt::format(
        "{}'s lease expired at {} while it held {}, but no server began the lock delay of {}.",
        t.name(expired->worker), t.words.when(expired->freed), t.words.lock(expired->lock),
        span_in_seconds(t.settings.lock_delay));
    t.looks_like = "a lock delay that never began";
    t.decide(expired->freed);
    return true;
}

void tell_server_timer(Telling& t) {
    if (t.violation.id == PropertyId::Time2 && blame_missing_delay(t)) return;
    if (const auto* ended = t.log.event<events::HoldEnded>(t.at); ended && t.by_event) {
        const Place proposed = t.last<events::Appended>(t.at, [&](const auto& e, Place place) {
            const LeaderTale* leader = t.log.leader_at(place);
            return e.index == ended->index && leader && leader->server == t.log.process(place);
        });
        t.step(proposed, Rank::Needed,
               fmt::format("proposes entry {}, to end a hold of {}", ended->index.value,
                           t.words.lock(ended->lock)));
    }
    if (t.violation.id == PropertyId::Time7)
        t.step(t.last<events::LeasesCheckpointed>(
                   t.at, [&](const auto&, Place place) { return place < t.at; }),
               Rank::Needed);
    const Meaning meaning = meaning_of(t.violation.id);
    // What ends too early is found at the event that ended it. What ends too late is found when
    // time is up.
    const bool early = t.by_event && !t.violation.kind.ends_with("-late");
    t.harm = early ? meaning.harm_if_early : meaning.harm_if_late;
    t.looks_like = early ? meaning.bug_if_early : meaning.bug_if_late;
    blame_leader(t);
}

void tell_client_timer(Telling& t) {
    switch (t.violation.id) {
        case PropertyId::Time4:
            t.harm = "an application waits longer or shorter than it asked for";
            t.looks_like = "a client that ends a wait at the wrong time";
            break;
        case PropertyId::Time5:
            t.harm = "a client may lose its session although it is healthy";
            t.looks_like = "a client that renews its session too rarely";
            break;
        default:
            t.harm =
                "a client stops using its locks too early, or still uses them when another client "
                "may hold them";
            t.looks_like = "a client that computes its deadline wrongly";
            break;
    }
}

}  // namespace

void tell_timing(Telling& t) {
    tell_facts(t);
    for (const SessionId session : t.mentions().of<SessionId>()) show_lease(t, session);
    switch (t.violation.id) {
        case PropertyId::Time4:
        case PropertyId::Time5:
        case PropertyId::Time6:
            return tell_client_timer(t);
        case PropertyId::Time8:
            t.harm = "clients wait for a leader that cannot answer them";
            t.looks_like = "a leader that does not notice that it can no longer serve";
            return;
        default:
            return tell_server_timer(t);
    }
}

}  // namespace lockstep::repro
