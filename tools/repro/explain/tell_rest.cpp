// Explains work after a deadline, violated liveness properties, and properties without an
// explanation of their own.
#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "properties/progress/liveness.hpp"
#include "properties/progress/survival.hpp"
#include "properties/progress/survival_check.hpp"
#include "tools/repro/explain/stuck_call.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>

namespace lockstep::repro {
namespace {

/// Returns where the client last sent a renewal, or else where the session was opened.
Place last_wanted(const SessionTale& session, Place by) {
    Place last = session.opened;
    for (const RenewalTale& renewal : session.renewals)
        if (renewal.sent != nowhere && renewal.sent <= by) last = renewal.sent;
    return last;
}

/// Blames the leader if a lease expired, but no leader proposed to end the session. Otherwise
/// returns false.
bool blame_timers(Telling& t, const HoldTale& hold) {
    const SessionTale* session = t.log.session(hold.session);
    if (session == nullptr || session->opened == nowhere || session->ended <= t.at) return false;
    const Place wanted = last_wanted(*session, t.at);
    const Duration least = stretch(session->ttl, t.settings.drift_bound);
    if (t.log.time(t.at) - t.log.time(wanted) < least) return false;
    const bool proposed =
        std::ranges::any_of(session->proposals, [&](const ProposalTale& p) { return p.at < t.at; });
    if (proposed) return false;
    // The server that led when the lease expired should have ended the session.
    const LeaderTale* leader = t.log.leader_at(t.log.last_by(t.log.time(wanted) + least));
    if (leader == nullptr) leader = t.log.leader_at(t.at);
    // Without a leader that had the time to end the session, no timer is to blame.
    if (leader == nullptr ||
        t.log.time(std::min(leader->to, t.at)) - t.log.time(leader->from) < least)
        return false;
    if (show_checkpoint(t, hold.session) != nowhere) return false;
    const bool changed = leader->from > wanted;
    t.about(hold);
    t.step(hold.began(), Rank::Needed);
    t.step(wanted, Rank::Needed);
    t.troubles({hold.client}, wanted, t.at, Rank::Linked);
    t.step(leader->from, Rank::Needed);
    t.pivot = fmt::format(
        "{} last renewed its session at {}, with a lease of {}. Until {}, no leader proposed to "
        "end the session.{}",
        t.name(hold.worker), t.words.when(wanted), span_in_seconds(session->ttl),
        t.words.when(t.violation.at),
        changed ? fmt::format(" {} was elected at {}, after that renewal.", t.name(leader->server),
                              t.words.when(leader->from))
                : "");
    t.looks_like = changed ? "a new leader that did not restart the lease timers"
                           : "a lease whose timer is missing, late or without effect";
    t.decide(changed ? leader->from : wanted);
    return true;
}

/// Checks whether one of the sessions in the evidence ended wrongly.
void blame_leases(Telling& t) {
    for (const SessionId id : t.mentions().of<SessionId>()) {
        const SessionTale* session = t.log.session(id);
        if (session == nullptr || session->ended > t.at || !t.pivot.empty()) continue;
        if (session->reason != events::EndReason::Expired) continue;
        const LeaseAccount account = account_for(t, *session);
        if (!account.flawed) continue;
        t.pivot = account.pivot;
        t.looks_like = account.looks_like;
    }
}

/// With such settings, a correct service may need many attempts to elect a leader.
void mention_slow_votes(Telling& t) {
    const Duration vote = t.settings.server_link.delay.max * 2 + t.settings.disk.sync_max;
    const Duration spread = t.settings.election_max - t.settings.election_min;
    const Place voted = t.last<events::VoteCast>(t.at, [](const auto&, Place) { return true; });
    if (voted == nowhere || spread >= vote) return;
    add_fact(t,
             fmt::format("A vote can take {}, but election timeouts differ by only {}. Votes are "
                         "then often split: try a higher raft.election_timeout_max.",
                         span_in_seconds(vote), span_in_seconds(spread)));
}

}  // namespace

void tell_late_act(Telling& t) {
    const sim::ProcessId client = t.log.process(t.at);
    t.about(client);
    t.broke = t.violation.evidence;
    t.harm = t.violation.evidence;
    t.step(t.at, Rank::Needed);
    SessionId session;
    if (const auto* asked = t.log.event<events::MayActAsked>(t.at)) {
        session = asked->session;
        t.focus.locks.insert(asked->lock);
        t.harm = fmt::format("{} still believed that it held {} at {}, {} after its own deadline",
                             t.name(t.log.at(t.at).actor()), t.words.lock(asked->lock),
                             t.words.when(t.at), Phrases::span(asked->now - asked->deadline));
        if (const HoldTale* hold = t.log.hold(asked->token, t.at, asked->lock)) {
            t.about(*hold);
            t.step(hold->told, Rank::Needed);
            t.step(hold->belief_end, Rank::Needed);
            t.fencing = fencing_of(t, {hold});
        }
    } else if (const auto* moved = t.log.event<events::DeadlineMoved>(t.at)) {
        session = moved->session;
    } else if (const auto* lost = t.log.event<events::LossTold>(t.at)) {
        session = lost->session;
        t.focus.locks.insert(lost->lock);
    }
    t.looks_like = "a client that acts past its deadline";
    if (const SessionTale* tale = t.log.session(session)) {
        t.focus.sessions.insert(session);
        t.step(tale->passed, Rank::Needed);
        if (tale->passed != nowhere && tale->passed < t.at)
            t.pivot = fmt::format("Its deadline had passed at {}, {} earlier.",
                                  t.words.when(tale->passed), t.words.between(tale->passed, t.at));
        t.decide(tale->passed != nowhere && tale->passed < t.at ? tale->passed : t.at);
    }
    t.troubles({client}, t.decisive != nowhere ? t.decisive : t.at, t.at, Rank::Linked);
    if (t.decisive == nowhere) t.decide(t.at);
}

void tell_liveness(Telling& t) {
    if (kinds::healthy_holder_lost.describes(t.violation) ||
        kinds::holder_interrupted.describes(t.violation) ||
        kinds::holder_stays_idle.describes(t.violation))
        return tell_needless_loss(t);
    tell_evidence(t);
    t.step(t.log.healed(), Rank::Needed);
    const Place healed = t.log.healed() == nowhere ? Place{0} : t.log.healed();
    t.elections(healed, t.at, Rank::Linked);
    if (const LeaderTale* leader = t.log.leader_at(t.at)) t.step(leader->from, Rank::Linked);
    for (const HoldTale& hold : t.log.holds()) {
        if (!t.focus.locks.contains(hold.lock) || hold.granted > t.at || hold.freed <= t.at)
            continue;
        if (blame_timers(t, hold)) return;
    }
    const bool reports_leaders = !t.log.leaders().empty();
    if (reports_leaders && t.log.leader_at(t.at) == nullptr) {
        t.pivot = fmt::format("There is no leader at {}.", t.words.when(t.at));
        if (kinds::no_leader.describes(t.violation))
            t.looks_like = "servers that cannot elect a leader";
        t.step(t.last<events::SteppedDown>(t.at, [](const auto&, Place) { return true; }),
               Rank::Linked);
        t.step(t.log.leaders().back().to, Rank::Linked);
    }
    using properties::PropertyId;
    const PropertyId id = t.violation.id;
    const bool waits =
        id == PropertyId::Live2 || id == PropertyId::Live4 || id == PropertyId::Live5;
    if (waits && t.pivot.empty()) blame_wait(t);
    if (id == PropertyId::Avail1 || id == PropertyId::Live2) tell_stuck_call(t);
    if (id == PropertyId::Avail1) tell_unanswered(t);
    if (id == PropertyId::Avail1 || id == PropertyId::Live1) mention_slow_votes(t);
}

void tell_evidence(Telling& t) {
    tell_facts(t);
    if (t.at < t.log.size()) blame_leases(t);
}

void tell_facts(Telling& t) {
    if (t.broke.empty()) t.broke = t.violation.evidence;
    if (t.harm.empty()) t.harm = t.violation.evidence;
    if (t.at >= t.log.size()) return;
    for (const sim::ProcessId process : t.mentions().of<sim::ProcessId>()) t.about(process);
    for (const LockId lock : t.mentions().of<LockId>()) t.focus.locks.insert(lock);
    if (t.by_event) t.about(t.log.process(t.at));
    t.step(t.at, Rank::Needed);
    t.focus.sessions.merge(t.mentions().of<SessionId>());
    t.troubles(t.focus.processes, t.at, t.at, Rank::Linked);
    if (t.focus.locks.empty()) return;
    // Show the last two holds of the locks in focus.
    std::size_t shown = 0;
    for (auto hold = t.log.holds().rbegin(); hold != t.log.holds().rend() && shown < 2; ++hold) {
        if (!t.focus.locks.contains(hold->lock) || hold->began() > t.at) continue;
        ++shown;
        t.step(hold->began(), Rank::Linked);
        t.step(hold->freed, Rank::Linked);
        t.troubles({hold->client}, hold->began(), t.at, Rank::Helpful);
        t.elections(hold->began(), t.at, Rank::Linked);
    }
}

}  // namespace lockstep::repro
