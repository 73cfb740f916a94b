// The layer `server`: lock servers, and callers that send any request of the wire protocol at any
// time, also again and much later.
#include "core/base/overloaded.hpp"
#include "core/wire/codec.hpp"
#include "tools/adversary/grant_checker.hpp"
#include "tools/adversary/http_checker.hpp"
#include "tools/adversary/sent_kinds.hpp"
#include "tools/adversary/server_cluster.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise end_not_committed{
    Quorum1, "end-not-committed", harms::misled,
    "a release or a close that is confirmed although the log has not made it"};
const Promise session_overdue{
    Live3, "session-overdue", harms::no_end,
    "a leader whose timer for a lease or a lock delay is missing, or has no effect"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

using events::AnswerStatus;

class LockServers final : public ServerCluster {
public:
    explicit LockServers(Stage& run)
        : ServerCluster(run),
          grants_(run, 0, [this](const Grant& grant) { return consent_to(grant); }, true) {}

    // For the table in sent_kinds.hpp.
    void check_opening(NodeId server, NodeId caller, const wire::OpenReply& reply);
    void check_renewal(NodeId server, NodeId caller, const wire::KeepAliveReply& reply);
    void check_result(NodeId caller, const wire::RequestReply& reply);

private:
    /// A session that a caller has been told of.
    struct Session {
        NodeId caller;
        SessionId id;
        RequestSeq last{};
    };
    struct Sent {
        NodeId caller;
        wire::Request request;
    };
    struct Held {
        std::size_t session;  ///< its place in sessions_
        std::size_t lock;
        FencingToken token;
    };

    void on_step(Host& host) override;
    void on_reply(NodeId server, NodeId caller, const wire::Reply& reply) override {
        check_sent(*this, server, caller, reply);
    }
    void act(Move::Kind kind, Host& host, Choices& choices) override;
    bool is_idle() const override {
        return grants_.promised_until() <= stage.now.time && grants_.table_size() == 0;
    }
    void check_leftovers() override {
        LOCKSTEP_PROMISE_WITH(
            stage, kinds::session_overdue, grants_.table_size() == 0, grants_.clue_of_leftover(),
            "{} sessions and locks are left, although the cluster is healthy, and "
            "nobody has renewed anything for many leases",
            grants_.table_size());
    }

    std::optional<Sent> request_for(Move::Kind kind, Choices& choices);
    Sent about_session(Move::Kind kind, Choices& choices);
    Blob name_of(std::size_t lock) const {
        return Blob::copy_of(std::as_bytes(std::span(stage.settings.locks[lock])));
    }
    Consent consent_to(const Grant& grant) const;
    void on_ended(NodeId caller, const wire::RequestReply& reply);
    void on_lease(NodeId server, NodeId caller, SessionId session, SendingNo sending);
    void on_renewed(NodeId caller, const wire::KeepAliveReply& reply);
    void on_grant(NodeId caller, SessionId session, const wire::HeldGrant& told);
    void on_session_over(NodeId caller, SessionId session);

    GrantChecker grants_;
    std::vector<Session> sessions_;
    std::vector<Held> held_;
    std::vector<Sent> sent_;
    std::vector<Sent> acquires_;
    std::vector<Moment> sendings_{{}};  ///< by SendingNo
    std::set<SendingNo> held_back_;     ///< see may_confirm_later()
};

void LockServers::act(Move::Kind kind, Host& host, Choices& choices) {
    std::optional<Sent> next = request_for(kind, choices);
    if (!next) return;
    const Moment now = stage.step();
    std::visit(
        [&](auto& request) {
            if constexpr (requires { request.sending; }) {
                request.sending = SendingNo(sendings_.size());
                sendings_.push_back(now);
            }
        },
        next->request);
    if (stage.tells())
        stage.tell(next->caller, "sends to n{}{}: {}", host.id.value,
                   kind == Move::Kind::Repeat ? " again" : "", wire_text(next->request));
    send({.from = next->caller, .to = host.id, .kind = Packet::Request, .request = next->request});
    if (kind != Move::Kind::Repeat) sent_.push_back(*std::move(next));
}

std::optional<LockServers::Sent> LockServers::request_for(Move::Kind kind, Choices& choices) {
    using enum Move::Kind;
    if (scenario::group_of(kind) != scenario::MoveGroup::Request) return std::nullopt;
    if (kind == Repeat && !sent_.empty()) return choices.recent(sent_);
    if (kind == Cancel && !acquires_.empty()) {
        const Sent& old = choices.recent(acquires_);
        const auto& acquire = std::get<wire::Acquire>(old.request);
        return Sent{old.caller, wire::Cancel{acquire.session, acquire.seq, acquire.mark,
                                             acquire.lock, acquire.name}};
    }
    // Callers soon notice that their session is over.
    const auto is_live = [this](const Session& own) { return !grants_.find(own.id)->ended; };
    if (kind != Open && std::ranges::any_of(sessions_, is_live))
        return about_session(kind, choices);
    const NodeId caller = stage.caller_id(choices.below(stage.settings.clients.size()));
    const Duration ttl = stage.settings.ttl * std::int64_t(1 + choices.below(3));
    return Sent{caller, wire::Open{Nonce(1 + sent_.size()), {}, ttl}};
}

LockServers::Sent LockServers::about_session(Move::Kind kind, Choices& choices) {
    const bool releases = kind == Move::Kind::Release && !held_.empty();
    const Held held = releases ? choices.recent(held_) : Held();
    Session* session = releases && !choices.rarely(8) ? &sessions_[held.session] : nullptr;
    for (int tries = 0; tries < 3 && !releases; ++tries)
        if (session == nullptr || grants_.find(session->id)->ended)
            session = &choices.recent(sessions_);
    if (session == nullptr) session = &choices.recent(sessions_);
    // The session of another client counts as over.
    const NodeId caller = choices.rarely(30) ? stage.caller_id(0) : session->caller;
    if (kind == Move::Kind::Renew) return {caller, wire::KeepAlive{session->id, {}}};
    const RequestSeq seq = session->last = session->last.next();
    if (kind == Move::Kind::Close) return {caller, wire::Close{session->id, seq}};
    const RequestSeq mark(seq.value - std::min(seq.value - 1, choices.below(5)));
    const std::size_t lock = releases ? held.lock : choices.below(stage.settings.locks.size());
    const LockId id(static_cast<std::uint32_t>(lock + 1));
    if (releases)
        return {caller, wire::Release{session->id, seq, mark, id, held.token, name_of(lock)}};
    const bool try_only = choices.rarely(3);
    return acquires_.emplace_back(
        Sent{caller, wire::Acquire{session->id, seq, mark, id, try_only, name_of(lock)}});
}

Consent LockServers::consent_to(const Grant& grant) const {
    const auto means_it = Overloaded{
        [&](const wire::Close& r) { return r.session == grant.session; },
        [&](const wire::Cancel& r) { return r.session == grant.session && r.seq == grant.seq; },
        [&](const wire::Release& r) {
            return r.session == grant.session && r.token == grant.token &&
                   r.lock.value == grant.lock + 1;
        },
        [](const auto&) { return false; }};
    const Lease* lease = grants_.find(grant.session);
    const bool requested =
        lease != nullptr && std::ranges::any_of(sent_, [&](const Sent& sent) {
            return sent.caller == lease->client && std::visit(means_it, sent.request);
        });
    return requested ? Consent::AtOnce : Consent::None;
}

void LockServers::on_step(Host& host) {
    grants_.follow(checker(0), host.id, server_of(host).table());
    if (may_confirm_later(server_of(host)))
        for (const events::Event& event : effects.events)
            if (const auto* received = std::get_if<events::RenewalReceived>(&event))
                held_back_.insert(received->sending);
}

void LockServers::check_opening(NodeId server, NodeId caller, const wire::OpenReply& reply) {
    if (reply.status != AnswerStatus::Ok) return;  // the caller tries again
    on_lease(server, caller, reply.session, reply.sending);
    Lease& lease =
        grants_.promise(caller, reply.session, sendings_.at(reply.sending.value).time + reply.ttl);
    lease.hold_max = std::max(lease.hold_max, reply.hold_max);
}

void LockServers::check_renewal(NodeId server, NodeId caller, const wire::KeepAliveReply& reply) {
    if (reply.status == AnswerStatus::SessionOver) on_session_over(caller, reply.session);
    if (reply.status != AnswerStatus::Ok) return;
    on_lease(server, caller, reply.session, reply.sending);
    on_renewed(caller, reply);
}

/// The other results give the caller nothing to rely on. GrantChecker compares the table that makes
/// them with a model.
void LockServers::check_result(NodeId caller, const wire::RequestReply& reply) {
    if (reply.status == AnswerStatus::SessionOver) on_session_over(caller, reply.session);
    if (reply.status == AnswerStatus::Granted)
        on_grant(caller, reply.session, {reply.lock, reply.seq, reply.token});
    if (reply.status == AnswerStatus::AlreadyHeld)
        on_grant(caller, reply.session, {reply.lock, reply.other_seq, reply.token});
    if (reply.status == AnswerStatus::Ok) on_ended(caller, reply);
}

void LockServers::on_ended(NodeId caller, const wire::RequestReply& reply) {
    const auto is_left = [&](const Sent& sent) {
        const auto is_answered = [&](const auto* request) {
            return request && request->session == reply.session && request->seq == reply.seq;
        };
        if (is_answered(std::get_if<wire::Close>(&sent.request)))
            return !grants_.find(reply.session)->ended;
        const auto* release = std::get_if<wire::Release>(&sent.request);
        if (!is_answered(release)) return false;
        const Grant* grant = grants_.find(release->lock.value - 1, release->token);
        return grant != nullptr && !grant->ended;
    };
    LOCKSTEP_PROMISE(stage, kinds::end_not_committed, std::ranges::none_of(sent_, is_left),
                     "{} is told that its {} is done, but the committed log does not say so",
                     stage.name(caller), events::to_string(reply.operation));
}

void LockServers::on_lease(NodeId server, NodeId caller, SessionId session, SendingNo sending) {
    const Moment sent = sendings_.at(sending.value);
    const Lease* known = grants_.find(session);
    const Lease& lease =
        grants_.promise(caller, session, sent.time + (known != nullptr ? known->ttl : Duration()));
    LOCKSTEP_PROMISE(stage, kinds::answer_for_other_caller, lease.client == caller,
                     "{} gets a lease for session {}, which belongs to {}", stage.name(caller),
                     cite(session), stage.name(lease.client));
    const auto is_receipt = [&](const events::Event& event) {
        const auto* received = std::get_if<events::RenewalReceived>(&event);
        return received != nullptr && received->sending == sending;
    };
    const bool has_waited =
        std::ranges::none_of(effects.events, is_receipt) && !held_back_.contains(sending);
    checker(0).check_confirmation(server, sent.step, has_waited, "gives a session a full lease");
    LOCKSTEP_PROMISE(stage, kinds::names_ended_grant, !lease.ended || lease.ended->step > sent.step,
                     "{} gets a lease for session {}, which had ended before the request",
                     stage.name(caller), cite(session));
    if (!std::ranges::contains(sessions_, session, &Session::id))
        sessions_.push_back({caller, session});
}

void LockServers::on_renewed(NodeId caller, const wire::KeepAliveReply& reply) {
    const std::uint64_t sent = sendings_.at(reply.sending.value).step;
    for (const wire::HeldGrant& told : reply.grants) on_grant(caller, reply.session, told);
    for (std::size_t lock = 0; lock < stage.settings.locks.size(); ++lock)
        for (const Grant& grant : grants_.grants_of(lock)) {
            if (grant.session != reply.session) continue;
            const bool listed =
                std::ranges::contains(reply.grants, grant.seq, &wire::HeldGrant::seq);
            LOCKSTEP_PROMISE(stage, kinds::names_ended_grant, !listed || !grant.ended_before(sent),
                             "a renewal tells {} that it holds {} with token {}, which had ended "
                             "before the request",
                             stage.name(caller), stage.lock_text(lock), cite(grant.token));
            LOCKSTEP_PROMISE(stage, kinds::live_grant_denied,
                             listed || grant.ended || grant.began.step > sent,
                             "a renewal does not tell {} that it holds {} with token {}",
                             stage.name(caller), stage.lock_text(lock), cite(grant.token));
        }
}

void LockServers::on_grant(NodeId caller, SessionId session, const wire::HeldGrant& told) {
    const std::size_t lock = told.lock.value - 1;
    LOCKSTEP_PROMISE(stage, kinds::grant_never_applied, lock < stage.settings.locks.size(),
                     "{} is told of a grant of lock {}, for which nobody has asked",
                     stage.name(caller), told.lock.value);
    const Grant& grant = grants_.name(caller, lock, told.token);
    const auto own = std::ranges::find(sessions_, session, &Session::id);
    LOCKSTEP_PROMISE(stage, kinds::answer_for_other_caller,
                     grant.session == session && grant.seq == told.seq && own != sessions_.end() &&
                         own->caller == caller,
                     "{} is told that request {} of session {} got {} with token {}; the log gives "
                     "it to request {} of session {}",
                     stage.name(caller), cite(told.seq), cite(session), stage.lock_text(lock),
                     cite(told.token), cite(grant.seq), cite(grant.session));
    if (held_.empty() || held_.back().token != told.token || held_.back().lock != lock)
        held_.push_back({static_cast<std::size_t>(own - sessions_.begin()), lock, told.token});
}

void LockServers::on_session_over(NodeId caller, SessionId session) {
    const Lease* lease = grants_.find(session);
    if (lease == nullptr || lease->client != caller) return;
    LOCKSTEP_PROMISE(stage, kinds::live_session_denied, lease->ended.has_value(),
                     "{} is told that session {} is over, but the committed log has not ended it",
                     stage.name(caller), cite(session));
}

}  // namespace

std::unique_ptr<Cluster> make_servers(Stage& stage) {
    return std::make_unique<LockServers>(stage);
}

}  // namespace lockstep::adversary
