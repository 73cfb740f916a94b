#include "scenarios/audit/retry_audit.hpp"

#include "core/base/assert.hpp"
#include "core/wire/codec.hpp"
#include "core/wire/roster.hpp"
#include "scenarios/audit/round_trip.hpp"

#include <algorithm>

namespace lockstep::audit {

using events::AnswerStatus;
using events::Operation;

void RetryAudit::before(const client::Input& input, LocalTime now) {
    if (const auto* reset = std::get_if<client::LinkReset>(&input)) take_reset(reset->peer, now);
    const auto* received = std::get_if<client::Receive>(&input);
    if (received == nullptr) return;
    const RequestKey key = key_of(received->reply);
    if (key.operation != Operation::Open) {
        const auto closing = open_.lower_bound({Operation::Close, key.session});
        const bool mine = key.session == session_ ||
                          (closing != open_.end() && closing->first.session == key.session);
        LOCKSTEP_ASSERT(client_.concerns(received->from, received->reply) == mine,
                        "the client mistakes whose reply this is: {}",
                        wire::to_string(received->reply));
    } else if (!client_.opening()) {
        LOCKSTEP_ASSERT(!client_.concerns(received->from, received->reply),
                        "the client opens no session, but claims: {}",
                        wire::to_string(received->reply));
    } else if (target_ && open_.contains(key) &&
               std::holds_alternative<wire::NotLeader>(received->reply)) {
        LOCKSTEP_ASSERT(
            client_.concerns(received->from, received->reply) == (received->from == target_),
            "the client mistakes whether it asked server {}", received->from.value);
    }
    if (received->from == target_) silent_since_ = std::max(silent_since_, now);
    std::visit([&](const auto& reply) { take(received->from, reply, now); }, received->reply);
}

void RetryAudit::take_reset(NodeId peer, LocalTime now) {
    const bool certain = target_ && !client_.opening();
    if (certain && peer != target_) return;
    may_switch(now);
    if (!certain || client_.wake_at() <= now) return;
    for (auto& [key, request] : open_)
        request.latest = std::min(request.latest, now + config_.retry_every / 10);
}

void RetryAudit::may_switch(LocalTime now) {
    target_ = NodeId();
    silent_since_ = std::max(silent_since_, now + config_.retry_every / 5);
    for (auto& [key, request] : open_) {
        request.earliest = now;
        if (key.operation == Operation::Open)
            request.latest = std::max(request.latest, now + config_.retry_every / 5);
    }
}

void RetryAudit::take(NodeId from, const wire::NotLeader& reply, LocalTime now) {
    if (const auto roster = wire::decode_roster(reply.roster))
        offered_servers_ = std::max(offered_servers_, roster->since);
    const bool certain = target_ && !client_.opening();
    if (certain && from != target_) return;
    may_switch(now);
    if (std::exchange(redirected_, true) || !certain || !reply.leader) return;
    const bool members_change = known_servers_ || offered_servers_;
    if (!members_change && std::ranges::count(client_.servers(), reply.leader) == 0) return;
    hint_ = reply.leader;
    for (auto& [key, request] : open_) request.latest = now;
}

void RetryAudit::take(NodeId from, const wire::Busy& reply, LocalTime now) {
    const Duration wait = std::clamp(reply.retry_after, config_.retry_every / 10, config_.ttl);
    const LocalTime latest = now + wait + wait / 4;
    silent_since_ = std::max(silent_since_, latest);
    const auto open = open_.find(key_of(reply));
    if (open == open_.end() || (reply.operation == Operation::Open && reply.nonce != nonce_))
        return;
    Unanswered& request = open->second;
    if (!target_ || client_.wake_at() <= now) {
        request.earliest = now;
        request.latest = std::max(request.latest, latest);
    } else if (from == target_) {
        request.earliest = now + wait;
        request.latest = latest;
        stay_until_ = now + config_.retry_every;
    }
}

void RetryAudit::take(NodeId, const wire::OpenReply& reply, LocalTime) {
    if (reply.nonce != nonce_ || reply.status == AnswerStatus::LimitReached) return;
    offered_ = reply.session;
    if (client_.opening()) opened_ = reply;
    open_.erase({Operation::Open});
}

void RetryAudit::take(NodeId from, const wire::KeepAliveReply& reply, LocalTime now) {
    if (reply.sending != sending_ || open_.erase({Operation::KeepAlive, reply.session}) == 0)
        return;
    if (from == target_ && now < client_.deadline()) stay_until_ = now + config_.retry_every;
}

void RetryAudit::take(NodeId from, const wire::RequestReply& reply, LocalTime now) {
    if (reply.status == AnswerStatus::SessionOver && reply.operation != Operation::Close)
        over_ = reply.session;
    open_.erase(key_of(reply));
    if (reply.session != session_ || reply.operation == Operation::Close ||
        now >= client_.deadline())
        return;
    redirected_ = false;
    if (from == target_) stay_until_ = now + config_.retry_every;
}

void RetryAudit::after(const client::Effects& effects, LocalTime now) {
    follow_calls(effects, now);
    try_old_renewal(effects, now);
    one_server_ |= client_.servers().size() == 1;
    for (const client::SendRequest& send : effects.send) {
        if (++sent_ % 4 == 0) check_round_trip(send.request);
        if (sent_ % 64 == 0) try_rare_replies(send, now);
        if (sent_ % 64 == 32) try_missing_leader(send, now);
        if (sent_ % 8 == 1) try_renewal(send, now);
        if (sent_ % 8 == 2) check_name(send, now);
        check_target(send, now);
        check_sending(send.request, now);
    }
    if (!effects.send.empty()) one_server_ = client_.servers().size() == 1;
    for (const events::Event& event : effects.events)
        if (const auto* told = std::get_if<events::GrantTold>(&event))
            granted_[told->lock] = told->token;
    hint_ = NodeId();
    offered_ = SessionId();
    const LocalTime wake_at = client_.wake_at();
    for (const auto& [key, request] : open_)
        LOCKSTEP_ASSERT(wake_at <= request.latest, "the client does not send in time: {}",
                        to_string(key));
}

/// Runs seldom have these replies, so copies of the client get them.
void RetryAudit::try_rare_replies(const client::SendRequest& send, LocalTime now) const {
    const RequestKey key = key_of(send.request);
    if (!session_ || key.session != session_ || client_.servers().size() < 2) return;
    client::Effects effects;
    client::Client misled = client_;
    NodeId asked = send.to;
    for (std::size_t hints = 0; hints == 0 || !effects.send.empty(); ++hints) {
        LOCKSTEP_ASSERT(hints <= client_.servers().size(),
                        "the client would follow {} hints without a pause", hints);
        const NodeId other = client_.servers()[asked == client_.servers().front() ? 1 : 0];
        effects.clear();
        misled.step(client::Receive{std::exchange(asked, other),
                                    wire::NotLeader{other, key.operation, key.session, key.seq}},
                    now, effects);
    }
    wire::Reply over = wire::RequestReply{
        key.operation, AnswerStatus::SessionOver, key.session, key.seq, {}, {}, {}};
    if (const auto* renewal = std::get_if<wire::KeepAlive>(&send.request))
        over = wire::KeepAliveReply{key.session, renewal->sending, AnswerStatus::SessionOver, {}};
    client::Client expired = client_;
    expired.step(client::Receive{send.to, over}, now, effects);
    const bool told = !expired.session() && !effects.events.empty() &&
                      std::holds_alternative<events::SessionOverTold>(effects.events.front());
    LOCKSTEP_ASSERT(told, "the client would ignore: {}", wire::to_string(over));
}

void RetryAudit::try_missing_leader(const client::SendRequest& send, LocalTime now) const {
    const RequestKey key = key_of(send.request);
    if (!session_ || key.session != session_ || key.operation != Operation::KeepAlive) return;
    client::Client copy = client_;
    client::Effects effects;
    copy.step(client::Receive{send.to, wire::NotLeader{{}, key.operation, key.session, key.seq}},
              now, effects);
    LOCKSTEP_ASSERT(copy.wake_at() <= now + config_.retry_every / 5,
                    "the client would stay with server {}, which knows no leader", send.to.value);
}

/// The service may give a lock with a name another number than the client does.
void RetryAudit::check_name(const client::SendRequest& send, LocalTime now) const {
    const auto* acquire = std::get_if<wire::Acquire>(&send.request);
    if (acquire == nullptr || config_.lock_names.empty() || acquire->session != session_) return;
    LOCKSTEP_ASSERT(acquire->name == config_.lock_names[acquire->lock.value - 1],
                    "the client asks for lock {} by another name", acquire->lock.value);
    client::Client copy = client_;
    client::Effects effects;
    const wire::RequestReply granted{
        Operation::Acquire,   AnswerStatus::Granted, session_, acquire->seq,
        acquire->lock.next(), FencingToken(1),       {}};
    copy.step(client::Receive{send.to, granted}, now, effects);
    LOCKSTEP_ASSERT(!effects.notices.empty(), "the client would ignore a grant of lock {}",
                    acquire->lock.value);
}

/// The answer names new servers, and none of the client's grants.
void RetryAudit::try_renewal(const client::SendRequest& send, LocalTime now) const {
    const auto* renewal = std::get_if<wire::KeepAlive>(&send.request);
    if (renewal == nullptr || renewal->session != session_ || opened_.hold_max.ns == 0) return;
    const wire::Roster roster{LogIndex(UINT64_MAX), {send.to}};
    const wire::KeepAliveReply reply{session_, renewal->sending,    AnswerStatus::Ok, {},
                                     {},       wire::encode(roster)};
    client::Client copy = client_;
    client::Effects effects;
    copy.step(client::Receive{send.to, reply}, now, effects);
    LOCKSTEP_ASSERT(copy.servers() == roster.servers, "the client would ignore new servers");
    const auto held = std::ranges::count_if(
        granted_, [&](const auto& grant) { return client_.holds(grant.first, grant.second); });
    const auto lost = std::ranges::count_if(effects.notices, [](const auto& notice) {
        return std::holds_alternative<client::Lost>(notice);
    });
    LOCKSTEP_ASSERT(lost >= held, "the client would report {} of {} lost grants", lost, held);
}

/// The answer to a renewal that was sent before a grant need not list that grant.
void RetryAudit::try_old_renewal(const client::Effects& effects, LocalTime now) const {
    if (!open_.contains({Operation::KeepAlive, session_}) || client_.wake_at() <= now) return;
    for (const events::Event& event : effects.events) {
        const auto* told = std::get_if<events::GrantTold>(&event);
        if (told == nullptr || !client_.holds(told->lock, told->token)) continue;
        client::Client copy = client_;
        client::Effects unused;
        const wire::KeepAliveReply old{session_, sending_, AnswerStatus::Ok, {}};
        copy.step(client::Receive{target_, old}, now, unused);
        LOCKSTEP_ASSERT(copy.holds(told->lock, told->token),
                        "an older answer would take token {} from the client", told->token.value);
    }
}

/// Adds the requests that the client now owes, and removes those that it no longer needs.
void RetryAudit::follow_calls(const client::Effects& effects, LocalTime now) {
    const Unanswered soon{now, now + config_.retry_every / 2};
    bool told_over = false;
    for (const events::Event& event : effects.events) {
        if (const auto* cancel = std::get_if<events::CancelSent>(&event))
            open_[{Operation::Cancel, session_, cancel->seq}] = soon;
        if (const auto* returned = std::get_if<events::AcquireReturned>(&event))
            open_.erase({Operation::Acquire, session_, returned->seq});
        if (const auto* learned = std::get_if<events::ServersLearned>(&event)) {
            LOCKSTEP_ASSERT(std::exchange(known_servers_, learned->index) < learned->index,
                            "the client returns to the servers of entry {}", learned->index.value);
        }
        told_over |= std::holds_alternative<events::SessionOverTold>(event);
    }
    LOCKSTEP_ASSERT(known_servers_ >= offered_servers_,
                    "the client ignores the servers of entry {}", offered_servers_.value);
    if (session_ && !client_.session() && !told_over)
        open_[{Operation::Close, session_}] = {now, soon.latest, now + config_.ttl};
    session_ = client_.session();
    std::erase_if(open_, [&](const auto& item) {
        const auto& [key, request] = item;
        if (key.operation == Operation::Close)
            return now >= request.give_up || key.session == over_;
        return key.operation == Operation::Open ? !client_.opening() : key.session != session_;
    });
    over_ = SessionId();
}

void RetryAudit::check_target(const client::SendRequest& send, LocalTime now) {
    LOCKSTEP_ASSERT(!hint_ || send.to == hint_, "the client ignores that server {} leads",
                    hint_.value);
    if (send.to == target_ && !one_server_) return;
    LOCKSTEP_ASSERT(!target_ || send.to == target_ || client_.opening() || now >= stay_until_,
                    "the client leaves server {}, which answers", target_.value);
    target_ = send.to;
    stay_until_ = now;
    silent_since_ = std::max(silent_since_, now);
    for (auto& [key, request] : open_) request.earliest = now;
}

void RetryAudit::check_sending(const wire::Request& sent, LocalTime now) {
    const RequestKey key = key_of(sent);
    if (const auto* open = std::get_if<wire::Open>(&sent);
        open != nullptr && open->nonce != nonce_) {
        const bool unanswered = open_.erase(key) > 0;
        LOCKSTEP_ASSERT(!unanswered || silent_since_ > nonce_since_,
                        "the client stays with server {}, which was silent for a lease",
                        target_.value);
        nonce_ = open->nonce;
        renewed_at_ = nonce_since_ = now;
    }
    if (const auto* renewal = std::get_if<wire::KeepAlive>(&sent)) {
        const Duration interval =
            std::min(config_.renew_every, opened_.ttl / 3) * (100 - config_.jitter_percent) / 100;
        LOCKSTEP_ASSERT(open_.contains(key) || opened_.hold_max != Duration::max() ||
                            now - renewed_at_ >= interval,
                        "the client renews session {} too often", key.session.value);
        sending_ = renewal->sending;
        renewed_at_ = now;
    }
    if (key.operation == Operation::Close) {
        // Only now is the number of this request known.
        if (auto owed = open_.extract({key.operation, key.session})) open_[key] = owed.mapped();
        if (key.session == offered_)
            open_.try_emplace(key, Unanswered{now, now, now + config_.ttl});
    }
    const bool needs_cause =
        key.operation == Operation::Close || key.operation == Operation::Cancel;
    LOCKSTEP_ASSERT(!needs_cause || open_.contains(key), "the client sends without need: {}",
                    to_string(key));
    Unanswered& request = open_[key];
    if (std::exchange(request.sent, true)) {
        LOCKSTEP_ASSERT(now >= request.earliest, "the client repeats too early: {}",
                        to_string(key));
        LOCKSTEP_ASSERT(now - silent_since_ < config_.retry_every,
                        "the client stays with the silent server {}", target_.value);
    }
    request.earliest = now + config_.retry_every * (100 - config_.jitter_percent) / 100;
    request.latest = now + config_.retry_every;
}

}  // namespace lockstep::audit
