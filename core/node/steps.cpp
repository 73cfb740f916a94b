#include "core/base/hash.hpp"
#include "core/node/gateway.hpp"
#include "core/wire/shards.hpp"

#include <algorithm>

/// What the gateway asks for each kind of call, and what it does after each reply.
namespace lockstep::node {
namespace {

using events::ChangeKind;
using events::ChangeStatus;
using OrderKind = lock::Order::Kind;

/// A repeat must be the same call. So with another lock, caller, lease or session it is a new one.
std::uint64_t hash_of_key(const Intent& intent) {
    const SessionId session = intent.sessions.empty() ? SessionId() : intent.sessions.front();
    std::uint64_t rest =
        hash_words(intent.name.hash(), intent.caller.hash(), intent.ttl.ns, session.value);
    if (intent.is_extended()) rest = hash_words(rest, intent.value.hash(), intent.at_least.ns);
    return hash_bytes(std::as_bytes(std::span(intent.idempotency_key)), rest);
}

/// The ask that precedes a call for several groups, if one of them could refuse it.
std::optional<Ask::Kind> check_for(Verb verb) {
    if (verb == Verb::OpenSession) return Ask::Kind::MayOpen;
    if (verb == Verb::RenewSession) return Ask::Kind::MayRenew;
    if (verb >= Verb::Promote && verb <= Verb::Transfer) return Ask::Kind::MayChange;
    return std::nullopt;
}

}  // namespace

void Gateway::plan(Call& call, LocalTime now) {
    const Intent& intent = call.intent;
    const Verb verb = intent.verb;
    call.key = intent.idempotency_key.empty() ? prng_.next() : hash_of_key(intent);
    // A free lock needs no place in a queue.
    call.no_place = intent.wait.ns > 0 && waiting() >= config_.waiting_max;
    call.wait_until = call.no_place ? now : now + intent.wait;
    const bool changes = verb >= Verb::Join && verb <= Verb::Transfer;
    call.deadline = verb == Verb::Move
                        ? LocalTime::never()
                        : now + (changes ? config_.change_timeout : config_.call_timeout);
    call.checking =
        verb == Verb::Revoke || (config_.groups > 1 && !intent.group && check_for(verb));
    add_parts(call, now);
}

void Gateway::add_parts(Call& call, LocalTime now) {
    const Verb verb = call.intent.verb;
    std::optional<std::uint32_t> only = call.intent.group;
    if (verb <= Verb::Show || verb == Verb::Revoke || verb == Verb::Watch)
        only = wire::group_of(call.intent.name.text(), config_.groups);
    // See spread_change().
    if (verb == Verb::Join || (verb == Verb::Remove && !call.checking)) only = 0;
    call.parts.clear();
    for (std::uint32_t group = 0; group < config_.groups; ++group) {
        if (only.value_or(group) != group) continue;
        Ask ask = first_ask(call, group);
        if (call.checking) ask.kind = check_for(verb).value_or(ask.kind);
        call.parts.push_back({group, std::move(ask), now});
    }
}

Ask Gateway::first_ask(const Call& call, std::uint32_t group) const {
    const Intent& intent = call.intent;
    const auto about_locks = [&](Ask::Kind kind, OrderKind order = OrderKind::Acquire) {
        const SessionId session = intent.sessions.empty() ? SessionId() : intent.sessions[group];
        return Ask{.kind = kind,
                   .order = {order, intent.caller, call.key, intent.name, session, intent.token,
                             intent.ttl, false, config_.self, intent.value, intent.at_least},
                   .after = intent.after,
                   // One more shows whether the list goes on.
                   .limit = intent.partial ? 2 : intent.limit + 1};
    };
    const auto about_members = [&](Ask::Kind kind, ChangeKind change) {
        return Ask{.kind = kind,
                   .order = {.key = call.key},  // names the call, for audits
                   .change = {change, intent.member, intent.address}};
    };
    switch (intent.verb) {
        case Verb::Acquire:
            return about_locks(Ask::Kind::Order);
        case Verb::Renew:
            return about_locks(Ask::Kind::RenewGrant);
        case Verb::Release:
            return about_locks(Ask::Kind::Order, OrderKind::Release);
        case Verb::Show:
            return about_locks(Ask::Kind::Show);
        case Verb::List:
        case Verb::Revoke:  // the first lock that begins with the name
            return about_locks(Ask::Kind::List);
        case Verb::Watch:
            return {.kind = Ask::Kind::List};
        case Verb::OpenSession:
            return about_locks(Ask::Kind::Order, OrderKind::Open);
        case Verb::RenewSession:
            return about_locks(Ask::Kind::RenewSession);
        case Verb::CloseSession:
            return about_locks(Ask::Kind::Order,
                               intent.closes_later ? OrderKind::CloseLater : OrderKind::Close);
        case Verb::Join:
            return about_members(Ask::Kind::Join, ChangeKind::AddLearner);
        case Verb::Promote:
            return about_members(Ask::Kind::Change, ChangeKind::Promote);
        case Verb::Remove:
            return about_members(Ask::Kind::Change, ChangeKind::Remove);
        case Verb::Transfer:
            return about_members(Ask::Kind::Change, ChangeKind::Transfer);
        case Verb::Move:
            return about_members(Ask::Kind::Move, ChangeKind::AddLearner);
        default:
            return {.kind = Ask::Kind::Position};
    }
}

void Gateway::next_ask(Part& part, Ask::Kind kind, LocalTime due) {
    forget_sendings(part);
    part.ask.kind = kind;
    part.due = due;
}

/// An overloaded leader turns new acquires and reads away. All other calls try again.
void Gateway::on_not_now(Call& call, Part& part, LocalTime now) {
    const Verb verb = call.intent.verb;
    const bool overloaded = part.last.status == Reply::Status::Overloaded;
    const bool yields =
        verb == Verb::Acquire || verb == Verb::Show || verb == Verb::List || verb == Verb::Watch;
    if (part.last.status == Reply::Status::Quiet)
        call.end = giving_up(call, Ending::Kind::Answered);
    else if (overloaded && yields && !call.acted)
        call.end = giving_up(call, Ending::Kind::Overloaded);
    else if (!part.awaits_later_reply())
        part.due = now + (overloaded ? config_.server.busy_for : pause());
}

void Gateway::on_acquire_reply(Call& call, Part& part, Term term, LocalTime now) {
    using Status = Reply::Status;
    const Status status = part.last.status;
    const bool waits = now < call.wait_until;
    if (status == Status::Done || status == Status::Unrenewed || status == Status::Queued)
        call.acted = true;
    if (part.ask.order.kind == OrderKind::Abandon && status == Status::Unrenewed)
        call.grant_stays = true;
    if ((status == Status::Done || status == Status::Unrenewed) && call.is_abandoned()) {
        ask_about_wait(call, Ask::Kind::Order, OrderKind::Abandon, now);
    } else if (status == Status::Done) {
        part.done = true;
    } else if (status == Status::Unrenewed) {
        ask_about_wait(call, Ask::Kind::Await, OrderKind::Acquire, now);
    } else if (status == Status::Queued && call.no_place) {
        call.end = Ending::Kind::Unknown;  // another call with its key has the place
    } else if (status == Status::Queued) {
        call.queued = true;
        leave_crowd(call);
        waiters_.emplace(call.key, call.id);
        // Nothing is asked until a Wake, the end of the wait, or a third of the lease.
        const LocalTime renewal = std::max(part.answered_sending + part.last.ttl / 3, now);
        next_ask(part, Ask::Kind::Await,
                 std::exchange(call.woken, false) ? now : std::min(renewal, call.wait_until));
        call.resting = true;
        call.deadline = LocalTime::never();
    } else if (status == Status::Gone && waits) {
        ask_about_wait(call, Ask::Kind::Order, OrderKind::Acquire, now);  // it has lost its place
    } else if (!part.awaits_later_reply()) {
        forget_sendings(part);
        part.done = true;
        if (part.doubt >= term)
            call.end = Ending::Kind::Unknown;
        else if (stopping_ && call.queued)
            call.end = Ending::Kind::Stopping;
        else if (call.no_place && (status == Status::Taken || status == Status::Gone))
            call.end = Ending::Kind::Overloaded;
    }  // Otherwise the reply to a later sending decides.
}

void Gateway::ask_about_wait(Call& call, Ask::Kind kind, OrderKind order, LocalTime now) {
    Part& part = call.parts.front();
    next_ask(part, kind, now);
    part.ask.order.kind = order;
    call.resting = false;
    call.deadline = std::min(now, call.wait_until) + config_.call_timeout;
}

void Gateway::wake(Call& call, LocalTime now) {
    if (!call.resting)
        call.woken = true;
    else if (now < call.wait_until)
        ask_about_wait(call, Ask::Kind::Await, OrderKind::Acquire, now);
    else if (call.place_stays)
        call.end = Ending::Kind::Unknown;
    else
        ask_about_wait(call, Ask::Kind::Order, OrderKind::Withdraw, now);
}

void Gateway::on_other_reply(Call& call, Part& part, LocalTime now) {
    const Reply::Status status = part.last.status;
    const Verb verb = call.intent.verb;
    if (status == Reply::Status::Unrenewed) {
        call.acted = true;
        part.ask.order.session = part.last.session;
        return next_ask(part, Ask::Kind::RenewSession, now);
    }
    if (status == Reply::Status::Done) call.acted = true;
    // An unanswered copy of this call may have released the lock, or closed or opened the session.
    const bool ends =
        verb == Verb::Release || verb == Verb::CloseSession || verb == Verb::OpenSession;
    if (ends && status != Reply::Status::Done && !part.unanswered.empty())
        call.end = Ending::Kind::Unknown;
    forget_sendings(part);
    part.done = true;
}

/// Owners never change, so no copy of the call can act.
void Gateway::on_trespass(Call& call, const Part& part) {
    const Reply refusal = part.last;
    for (Part& each : call.parts) {
        forget_sendings(each);
        each.last = refusal;
    }
    call.end = Ending::Kind::Answered;
}

/// A late copy must not hit the next holder. So the call first reads which grant it means.
void Gateway::on_revoke_reply(Call& call, Part& part, LocalTime now) {
    using Status = Reply::Status;
    Intent& intent = call.intent;
    Reply& reply = part.last;
    if (!call.checking) {
        // If the grant has ended meanwhile, the call has what it wants.
        if (reply.status == Status::Gone) reply.status = Status::Done;
        call.acted = !part.unanswered.empty();
        part.done = true;
        return;
    }
    const LockView lock = reply.locks.empty() ? LockView() : reply.locks.front();
    const bool held = lock.name == intent.name.text() && lock.token &&
                      (!intent.token || intent.token == lock.token);
    if (!held) {
        reply.status = Status::Gone;
        call.end = Ending::Kind::Answered;
        return;
    }
    call.checking = false;
    next_ask(part, intent.immediately ? Ask::Kind::Order : Ask::Kind::Revoke, now);
    part.ask.order.kind = OrderKind::Release;
    part.ask.order.caller = intent.caller = blob_of(lock.holder);
    part.ask.order.token = intent.token = lock.token;
}

void Gateway::on_check_reply(Call& call, Part& part, LocalTime now) {
    const Reply& reply = part.last;
    forget_sendings(part);
    const bool absent =
        call.intent.verb == Verb::Remove && reply.change == ChangeStatus::NotAMember;
    const bool changing = reply.status == Reply::Status::Changing;
    part.done = reply.status == Reply::Status::Done ||
                (changing && (reply.change <= ChangeStatus::Begun || absent));
    if (part.done) return;
    const bool refused = !changing || is_final(call, reply, now);
    if (refused) call.end = Ending::Kind::Answered;
    for (Part& each : call.parts) {
        if (refused && &each != &part) each.last = reply;
        // The consent of the others would grow stale.
        if (std::exchange(each.done, false) || &each == &part) each.due = now + pause();
    }
}

/// False if the leader should be asked again for the change.
bool Gateway::is_final(const Call& call, const Reply& reply, LocalTime now) const {
    const bool changing = reply.status == Reply::Status::Changing;
    // A new leader has not heard from its peers yet, and a new member is still naming its address.
    const bool settled = now - call.received > config_.server.raft.election_max;
    const bool last_chance = now + config_.server.raft.election_min >= call.deadline;
    const bool behind = changing && reply.change == ChangeStatus::Behind;
    const bool hopeless = reply.status == Reply::Status::NoAddress ||
                          (changing && reply.change == ChangeStatus::NoMajority) ||
                          (behind && (call.intent.verb == Verb::Transfer || last_chance));
    const bool decided =
        changing ? events::is_final(reply.change) : reply.status == Reply::Status::AddressTaken;
    return decided || (hopeless && settled && call.intent.verb != Verb::Move);
}

void Gateway::on_change_reply(Call& call, Part& part, LocalTime now) {
    const Reply& reply = part.last;
    const bool changing = reply.status == Reply::Status::Changing;
    const bool began = changing && reply.change == ChangeStatus::Begun;
    const bool agreed = began || (changing && reply.change == ChangeStatus::Done);
    if (!agreed && part.awaits_later_reply()) return;  // that one decides
    call.acted = call.acted || began || !part.unanswered.empty();
    if (!is_final(call, reply, now)) {
        if (began) call.intent.member = part.ask.change.server = reply.member;
        const bool has_id = began && part.ask.kind == Ask::Kind::Join;
        return next_ask(part, has_id ? Ask::Kind::Change : part.ask.kind, now + pause());
    }
    forget_sendings(part);
    part.done = true;
}

/// Group 0 decides a join or removal first. It hands out the ids, and it keeps its last voter.
/// Otherwise simultaneous removals could leave no server that is a member of every group.
void Gateway::spread_change(Call& call, LocalTime now) {
    const Verb verb = call.intent.verb;
    if ((verb != Verb::Join && verb != Verb::Remove) || call.parts.size() > 1) return;
    const Part& first = call.parts.front();
    const bool agreed =
        first.last.status == Reply::Status::Done ||
        (first.last.status == Reply::Status::Changing && first.last.change == ChangeStatus::Done);
    if (!first.done || !agreed) return;
    const Ask ask = first.ask;
    for (std::uint32_t group = 1; group < config_.groups; ++group)
        call.parts.push_back({group, ask, now});
}

/// A leader that has removed itself hears of no successor whom it could ask.
bool Gateway::is_committed(const Part& part) const {
    const raft::Change& change = part.ask.change;
    return (part.ask.kind == Ask::Kind::Change || part.ask.kind == Ask::Kind::MayChange) &&
           change.kind == ChangeKind::Remove &&
           std::ranges::binary_search(views_[part.group].committed->retired, change.server);
}

}  // namespace lockstep::node
