// Explains kinds of violations that do not fit the function of their property's family.
#include "core/base/format.hpp"
#include "properties/locks/expiry.hpp"
#include "properties/locks/lock_table.hpp"
#include "properties/locks/retries.hpp"
#include "properties/progress/promptness.hpp"
#include "properties/progress/snapshot_costs.hpp"
#include "properties/progress/stall_check.hpp"
#include "properties/progress/work_gaps.hpp"
#include "properties/raft/member_changes.hpp"
#include "properties/raft/storage.hpp"
#include "tools/repro/explain/blocked_lock.hpp"
#include "tools/repro/explain/stuck_call.hpp"
#include "tools/repro/explain/traces/traces.hpp"

namespace lockstep::repro {
namespace {

/// Adds the process's last `count` events of type E before the violation to the story.
template <class E>
void show_recent(Telling& t, sim::ProcessId process, int count = 1) {
    for (Place place = t.at; count > 0 && place != nowhere; --count) {
        place = last_of<E>(t, process, place);
        t.step(place, Rank::Needed);
    }
}

/// Adds the session's last event of type E to the story, and returns its place.
template <class E>
Place show_for_session(Telling& t, SessionId session) {
    const Place place = t.last<E>(t.at, [&](const E& e, Place) { return e.session == session; });
    t.step(place, Rank::Needed);
    return place;
}

void tell_worthless_answer(Telling& t) {
    const auto* ended = t.log.event<events::SessionEnded>(t.at);
    if (ended == nullptr) return;
    const Place proposed = show_for_session<events::ExpiryProposed>(t, ended->session);
    const Place answered = show_for_session<events::RenewalAnswered>(t, ended->session);
    if (proposed == nowhere || answered == nowhere) return;
    const auto* answer = t.log.event<events::RenewalAnswered>(answered);
    const auto asks = [&](const auto& e, Place place) {
        return e.sending == answer->sending && t.log.process(place) == answer->client;
    };
    const Place renewal = t.last<events::RenewalSent>(answered, [&](const auto& e, Place place) {
        return e.session == ended->session && asks(e, place);
    });
    const Place sent = renewal != nowhere ? renewal : t.last<events::OpenSent>(answered, asks);
    t.step(sent, Rank::Needed);
    add_fact(t, fmt::format("{} promised a full lease at {}, {} {} proposed the expiry.",
                            t.words.who(answered), t.words.when(answered),
                            proposed < answered ? "after" : "before", t.words.who(proposed)));
    if (proposed < answered)
        t.looks_like = "a renewal that was answered after the expiry had been proposed";
    else if (sent != renewal)
        t.looks_like = "a repeated request for a session that does not renew the lease";
    if (!t.looks_like.empty()) t.decide(answered);
}

void tell_inherited_lease(Telling& t) {
    const auto* lease = t.log.event<events::LeaseInherited>(t.at);
    if (lease == nullptr) return;
    const Place answered = show_for_session<events::RenewalAnswered>(t, lease->session);
    const Place checkpoint =
        t.last<events::LeasesCheckpointed>(t.at, [](const auto&, Place) { return true; });
    if (answered == nowhere || checkpoint == nowhere) return;
    add_fact(t, fmt::format("{} took a remaining time of {} from a checkpoint. The last checkpoint "
                            "was applied at {}, {} {} answered the last renewal at {}.",
                            t.words.who(t.at), Phrases::span(lease->remaining),
                            t.words.when(checkpoint), checkpoint < answered ? "before" : "after",
                            t.words.who(answered), t.words.when(answered)));
}

void tell_refused_renewal(Telling& t) {
    const auto* refusal = t.log.event<events::LimitMet>(t.at);
    if (refusal == nullptr) return;
    show_for_session<events::RenewalAnswered>(t, refusal->session);
    show_for_session<events::RenewalSent>(t, refusal->session);
    t.looks_like = "a limit on open requests that leaves no room for renewals";
}

/// The violating event is the last of the late answers.
void tell_late_answer(Telling& t) {
    Place requested = nowhere;
    if (const auto* moved = t.log.event<events::DeadlineMoved>(t.at)) {
        requested = show_for_session<events::RenewalSent>(t, moved->session);
        const Place received = show_for_session<events::RenewalReceived>(t, moved->session);
        const Place answered = show_for_session<events::RenewalAnswered>(t, moved->session);
        const bool has_steps = requested < received && received < answered && answered != nowhere;
        if (has_steps && (t.log.time(answered) - t.log.time(received)) * 2 >
                             t.log.time(t.at) - t.log.time(requested)) {
            t.looks_like =
                "servers that are slow to confirm a renewal which the leader has received";
            t.decide(received);
        }
        if (has_steps)
            return add_fact(
                t, fmt::format("The last of them took {}, and spent {} of that at {}.",
                               t.words.between(requested, t.at),
                               t.words.between(received, answered), t.words.who(answered)));
    } else if (const auto* returned = t.log.event<events::ReleaseReturned>(t.at)) {
        requested = show_for_session<events::ReleaseCalled>(t, returned->session);
        show_for_session<events::Released>(t, returned->session);
    }
    if (requested != nowhere)
        add_fact(t, fmt::format("The last of them was last sent at {}.", t.words.when(requested)));
}

void tell_false_limit(Telling& t) {
    const auto* refused = t.log.event<events::AcquireReturned>(t.at);
    if (refused == nullptr) return;
    std::map<RequestSeq, Place> open;
    for (Place place = 0; place <= t.at; ++place) {
        const auto* called = t.log.event<events::AcquireCalled>(place);
        if (called != nullptr && called->session == refused->session) open[called->seq] = place;
        const auto* done = t.log.event<events::AcquireReturned>(place);
        if (done != nullptr && done->session == refused->session) open.erase(done->seq);
    }
    add_fact(t, "The client refused the request itself, without asking a server.");
    if (open.empty()) return;
    const auto [seq, place] = *open.begin();
    t.step(place, Rank::Needed, t.words.text(place) + ", and still waits at the end");
    add_fact(t, fmt::format("The refused request has number {}. Request {} has waited since {}.",
                            refused->seq.value, seq.value, t.words.when(place)));
}

void tell_snapshots_to_dead(Telling& t) {
    const auto* sent = t.log.event<events::SnapshotSent>(t.at);
    if (sent == nullptr) return;
    t.step(t.log.still_since(sent->peer, t.at), Rank::Needed);
    show_recent<events::SnapshotSent>(t, t.log.process(t.at), 3);
    t.looks_like = "a leader that sends snapshots to a server that does not answer";
}

void tell_needless_snapshot(Telling& t) {
    const auto* sent = t.log.event<events::SnapshotSent>(t.at);
    if (sent == nullptr) return;
    const Place stored = last_of<events::LogDurable>(t, sent->peer, t.at);
    const Place compacted = last_of<events::Compacted>(t, t.log.process(t.at), t.at);
    t.step(stored, Rank::Needed);
    t.step(compacted, Rank::Needed);
    show_last_message(t, sent->peer, t.log.process(t.at));
    if (compacted == nowhere) return;
    add_fact(t,
             fmt::format("{} had compacted its log at {}. It should keep up to {} entries for "
                         "followers that are behind.",
                         t.words.who(t.at), t.words.when(compacted), t.settings.raft.tail_entries));
}

void tell_queued_rewrites(Telling& t) {
    show_recent<events::Compacted>(t, t.log.process(t.at), 2);
    show_recent<events::WouldRecover>(t, t.log.process(t.at), 3);
}

void tell_discarded_log(Telling& t) {
    const sim::ProcessId server = t.log.process(t.at);
    show_recent<events::VoteCast>(t, server);
    show_recent<events::LogDurable>(t, server);
    t.troubles({server}, 0, t.at, Rank::Linked);
    t.looks_like = "a recovery that takes an unreadable log file for an incomplete write";
}

void tell_stale_members(Telling& t) {
    const sim::ProcessId server = t.log.process(t.at);
    const Place counted = last_of<events::MembersChanged>(t, server, t.at);
    const Place installed = last_of<events::SnapshotInstalled>(t, server, t.at);
    const Place truncated = last_of<events::Truncated>(t, server, t.at);
    t.step(counted, Rank::Needed);
    for (const auto& [place, what] :
         {std::pair{truncated, "a truncation"}, {installed, "a snapshot"}}) {
        if (place == nowhere || (counted != nowhere && place < counted)) continue;
        t.step(place, Rank::Needed);
        t.looks_like = fmt::format("members that outlive {} of their log", what);
        t.decide(place);
    }
}

void tell_hasty_change(Telling& t) {
    const sim::ProcessId leader = t.log.process(t.at);
    show_recent<events::BecameLeader>(t, leader);
    show_recent<events::MembersChanged>(t, leader);
    show_recent<events::CommitAdvanced>(t, leader);
    t.looks_like = "a change of members while an earlier one may still be undecided";
    t.decide(t.at);
}

void tell_jump_of_voters(Telling& t) {
    show_recent<events::MembersChanged>(t, t.log.process(t.at));
    t.looks_like = "a change of several voters in one step";
}

/// show_relied_on() adds the history of the request only while no cause is named.
void tell_repeated_effect(Telling& t) {
    show_relied_on(t);
    t.looks_like = "a repeated request that the service takes for a new one";
    t.decide(t.at);
}

/// Shows the last request of the worker that the evidence names, and what became of it.
void tell_stalled_work(Telling& t) {
    const sim::ProcessId worker = t.subject();
    const Place requested = last_of<events::AcquireCalled>(t, worker, t.at);
    if (requested == nowhere) return;
    t.step(requested, Rank::Needed);
    t.step(last_of<events::WriteSent>(t, worker, t.at), Rank::Linked);
    t.troubles({worker}, requested, t.at, Rank::Linked);
    t.elections(requested, t.at, Rank::Linked);
    show_recent<events::AcquireReturned>(t, worker, 2);
    tell_stuck_call(t);
}

/// Tells when the new holder and the first waiter joined the queue.
void tell_jumped_queue(Telling& t) {
    const auto* granted = t.log.event<events::Granted>(t.at);
    if (granted == nullptr) return;
    t.looks_like = "a waiter that does not keep its place in the queue";
    for (const SessionId session : t.mentions().of<SessionId>()) {
        const Place joined = t.last<events::Queued>(t.at, [&](const auto& e, Place) {
            return e.lock == granted->lock && e.session == session && t.mentions().has(e.seq);
        });
        if (joined == nowhere) continue;
        t.step(joined, Rank::Needed);
        add_fact(t, fmt::format("{} (session {}) joined the queue at {}, in place {}, and {}.",
                                t.words.client(session), session.value, t.words.when(joined),
                                t.log.event<events::Queued>(joined)->position + 1,
                                session == granted->session ? "gets the lock" : "still waits"));
    }
}

struct OwnKind {
    const properties::ViolationKind& kind;
    void (*tell)(Telling&);
};

}  // namespace

bool tell_own_kind(Telling& t) {
    static constexpr OwnKind own_kinds[] = {
        {kinds::answer_did_not_renew, tell_worthless_answer},
        {kinds::new_leader_cuts_lease, tell_inherited_lease},
        {kinds::queue_jumped, tell_jumped_queue},
        {kinds::request_applied_twice, tell_repeated_effect},
        {kinds::answers_disagree, tell_repeated_effect},
        {kinds::renewal_refused, tell_refused_renewal},
        {kinds::usually_late, tell_late_answer},
        {kinds::work_stalls, tell_stalled_work},
        {kinds::too_long_without_work, tell_missing_work},
        {kinds::false_limit, tell_false_limit},
        {kinds::snapshots_to_dead_server, tell_snapshots_to_dead},
        {kinds::snapshot_to_healthy_server, tell_needless_snapshot},
        {kinds::rewrites_queue_up, tell_queued_rewrites},
        {kinds::damaged_log_discarded, tell_discarded_log},
        {kinds::members_not_in_log, tell_stale_members},
        {kinds::change_before_own_commit, tell_hasty_change},
        {kinds::two_changes_at_once, tell_hasty_change},
        {kinds::voters_jump, tell_jump_of_voters},
    };
    for (const OwnKind& own : own_kinds) {
        if (!own.kind.describes(t.violation)) continue;
        tell_facts(t);
        own.tell(t);
        return true;
    }
    return false;
}

}  // namespace lockstep::repro
