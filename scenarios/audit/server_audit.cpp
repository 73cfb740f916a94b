#include "scenarios/audit/server_audit.hpp"

#include "core/base/assert.hpp"
#include "core/wire/codec.hpp"
#include "core/wire/roster.hpp"
#include "scenarios/audit/change_audit.hpp"
#include "scenarios/audit/command_audit.hpp"
#include "scenarios/audit/log_file_audit.hpp"
#include "scenarios/audit/order_audit.hpp"
#include "scenarios/audit/outbox_audit.hpp"
#include "scenarios/audit/resource_audit.hpp"
#include "scenarios/audit/round_trip.hpp"
#include "scenarios/audit/strays.hpp"
#include "scenarios/audit/table_audit.hpp"

#include <cstring>

namespace lockstep::audit {
namespace {

/// Some states of the core's parts are too rare in whole runs.
void play_parts(LocalTime now) {
    Prng luck(static_cast<std::uint64_t>(now.ns));
    play_commands(luck);
    play_orders(luck);
    play_log_file(luck);
    play_outbox(luck);
    play_resource(luck);
    check_placement(luck);
}

}  // namespace

ServerAudit::ServerAudit(server::Server& server, const server::Config& config, TableAudit& table,
                         LocalTime now)
    : server_(server),
      config_(config),
      table_(table),
      replica_(server.replica(), config.raft),
      election_(server.replica(), config.raft, now),
      step_down_(server.replica(), config.raft),
      events_(server),
      applied_(server.table().applied()),
      hash_(server.table().state_hash()) {}

void ServerAudit::before(const server::Input& input, LocalTime now) {
    // Elections are short, so they get more than their share.
    if (steps_ % (server_.replica().leader() ? 32 : 4) == 0)
        deliver_stray(server_, config_.raft, now);
    replica_.before(input);
    election_.before(input, now);
    const auto* request = std::get_if<server::ClientRequest>(&input);
    if (request == nullptr) return;
    const Asked asked(request->from, key_of(request->request));
    const std::size_t window =
        config_.raft.max_inflight_appends * config_.raft.max_entries_per_append;
    const bool shares_answer = unapplied_.size() > window && server_.serves() && asked.second.seq &&
                               server_.table().belongs(asked.second.session, asked.first) &&
                               open_.contains(asked);
    if (!shares_answer) arrived_ = asked;
}

void ServerAudit::before(const raft::Change& change, LocalTime now) {
    before(server::Tick{}, now);
    owed_status_ = expected_status(server_.replica(), config_.raft, change, now);
}

void ServerAudit::answered(events::ChangeStatus status) const {
    LOCKSTEP_ASSERT(status == owed_status_, "the operator is told '{}'; expected '{}'",
                    events::to_string(status), events::to_string(owed_status_));
}

void ServerAudit::check_handover(const server::Effects& effects, LocalTime now) {
    const raft::Replica& replica = server_.replica();
    for (const events::Event& event : effects.events) {
        if (std::holds_alternative<events::MembersChanged>(event) ||
            std::holds_alternative<events::BecameLeader>(event))
            check_peers(replica, config_.raft);
        if (std::holds_alternative<events::MembersChanged>(event)) check_retired(replica);
        if (std::holds_alternative<events::BecameLeader>(event)) balance_rests_ = 5;
        if (std::holds_alternative<events::TransferBegan>(event)) {
            transfer_began_ = now;
            balance_rests_ = std::min<std::int64_t>(balance_rests_ * 2, 1'000);
        }
        if (std::holds_alternative<events::TransferAborted>(event))
            LOCKSTEP_ASSERT(now - transfer_began_ >= config_.raft.election_min,
                            "the leader gives its successor only {} ns",
                            (now - transfer_began_).ns);
    }
}

/// A leader makes way for the preferred one, and waits twice as long after each attempt.
void ServerAudit::check_balance(LocalTime now) {
    const raft::Replica& replica = server_.replica();
    if (server_.serves() && !replica.votes() && applied_ < replica.members().since)
        LOCKSTEP_ASSERT(
            replica.may_transfer(replica.best_successor(now), now) != events::ChangeStatus::Begun,
            "a removed leader does not hand leadership over");
    const bool could =
        config_.preferred_leader && config_.lock_delay.ns == 0 && server_.serves() &&
        replica.may_transfer(config_.preferred_leader, now) == events::ChangeStatus::Begun;
    if (!could || applied_ < replica.members().since || server_.wake_at() <= now)
        could_balance_since_ = LocalTime::never();
    else if (could_balance_since_ == LocalTime::never())
        could_balance_since_ = now;
    else
        LOCKSTEP_ASSERT(now - could_balance_since_ <= config_.raft.election_max * balance_rests_,
                        "the leader does not make way for server {}",
                        config_.preferred_leader.value);
}

void ServerAudit::after(const server::Effects& effects, LocalTime now) {
    replica_.after(effects, now);
    election_.after(effects, now);
    step_down_.after(effects, now);
    events_.after(effects);
    if (!effects.events.empty()) follow_log(effects);
    check_handover(effects, now);
    check_balance(now);
    if (arrived_) {
        const Asked asked = *arrived_;
        arrived_.reset();
        check_admission(asked, effects);
        open_.insert(asked);
    }
    for (const server::Reply& reply : effects.replies) check_reply(reply);
    check_waiters_told(effects);
    check_all_answered();
    applied_ = server_.table().applied();
    LOCKSTEP_ASSERT(applied_ == server_.replica().commit_index(),
                    "the server has applied {} of {} committed entries", applied_.value,
                    server_.replica().commit_index().value);
    if (steps_ % 512 == 64) damage_file(server_.replica().stored(), now);
    if (steps_ % 512 == 320) play_parts(now);
    if (++steps_ % 16 != 0) return;
    server_.check_invariants();
    if (server_.replica().leads()) try_change(server_.replica(), config_.raft, now);
}

void ServerAudit::follow_log(const server::Effects& effects) {
    const raft::Replica& replica = server_.replica();
    if (!replica.leads() && !std::holds_alternative<events::CommitAdvanced>(effects.events.front()))
        unapplied_.clear();
    for (const events::Event& event : effects.events) {
        if (const auto* expiry = std::get_if<events::ExpiryProposed>(&event))
            expiring_.insert(expiry->session);
        if (const auto* elected = std::get_if<events::BecameLeader>(&event)) {
            const auto settings =
                lock::decode_settings(replica.log().entry_at(replica.last_index()).command.bytes());
            LOCKSTEP_ASSERT(settings && std::memcmp(&settings->limits, &config_.limits,
                                                    sizeof(lock::Limits)) == 0,
                            "term {} does not begin with its leader's limits", elected->term.value);
        }
        const auto* applied = std::get_if<events::Applied>(&event);
        if (applied == nullptr || unapplied_.empty()) continue;
        table_.applied(unapplied_.front(), hash_, applied->state_hash);
        hash_ = applied->state_hash;
        unapplied_.pop_front();
    }
    if (!replica.leads()) return unapplied_.clear();
    hash_ = server_.table().state_hash();
    const LogIndex next(replica.commit_index().value + unapplied_.size() + 1);
    for (const raft::Entry& entry : replica.log().entries_from(next, SIZE_MAX))
        unapplied_.push_back(entry);
}

void ServerAudit::check_admission(const Asked& asked, const server::Effects& effects) const {
    if (!server_.replica().leads()) return;
    const auto& [client, key] = asked;
    const bool renews =
        key.operation == Operation::KeepAlive && server_.table().belongs(key.session, client);
    if (!effects.replies.empty() &&
        std::holds_alternative<wire::Busy>(effects.replies.front().reply)) {
        LOCKSTEP_ASSERT(open_.size() >= config_.pending,
                        "the leader is busy with {} of {} requests", open_.size(), config_.pending);
        LOCKSTEP_ASSERT(
            !renews || open_.contains(asked) || open_.contains({client, {Operation::Open}}),
            "the leader is too busy for the only renewal of session {}", key.session.value);
    } else if (!renews && key.operation != Operation::Open && expiring_.empty()) {
        LOCKSTEP_ASSERT(open_.size() < config_.pending, "the leader takes more than {} requests",
                        config_.pending);
    }
}

void ServerAudit::check_reply(const server::Reply& reply) {
    if (steps_ % 4 == 0) check_round_trip(reply.reply);
    const Asked asked(reply.to, key_of(reply.reply));
    if (const auto* answer = std::get_if<wire::RequestReply>(&reply.reply)) {
        if (answer->status == AnswerStatus::Granted && queued_.erase(asked.second) > 0) return;
        if (answer->status == AnswerStatus::Queued) queued_.insert(asked.second);
    } else if (const auto* hint = std::get_if<wire::NotLeader>(&reply.reply)) {
        LOCKSTEP_ASSERT(!server_.replica().leads() && hint->leader == server_.replica().leader(),
                        "the server names leader {}, but knows of {}", hint->leader.value,
                        server_.replica().leader().value);
        const raft::Membership& members = server_.replica().members_at(server_.table().applied());
        const auto roster = wire::decode_roster(hint->roster);
        LOCKSTEP_ASSERT(!members.since || applied_ != server_.table().applied() ||
                            (roster && roster->servers == members.voters()),
                        "the server does not tell clients of the members {}", to_string(members));
    } else if (const auto* renewed = std::get_if<wire::KeepAliveReply>(&reply.reply)) {
        if (applied_ == server_.table().applied()) check_renewal(reply.to, *renewed);
    }
    const auto copy = open_.find(asked);
    LOCKSTEP_ASSERT(copy != open_.end(), "no request waits for this reply: {}",
                    wire::to_string(reply.reply));
    open_.erase(copy);
}

void ServerAudit::check_renewal(NodeId to, const wire::KeepAliveReply& reply) const {
    const lock::Table& table = server_.table();
    const bool live = table.belongs(reply.session, to);
    std::vector<wire::HeldGrant> grants;
    std::vector<RequestSeq> waits;
    if (live) table.grants(reply.session, grants);
    if (live && table.hold_max_of(reply.session).ns > 0) table.waits(reply.session, waits);
    const bool truthful = (reply.status == AnswerStatus::Ok) == live && reply.grants == grants &&
                          reply.waits == waits;
    LOCKSTEP_ASSERT(truthful, "the table contradicts this reply: {}",
                    wire::to_string(wire::Reply(reply)));
}

void ServerAudit::check_waiters_told(const server::Effects& effects) {
    if (queued_.empty() || !server_.serves()) return;
    for (const events::Event& event : effects.events) {
        if (const auto* granted = std::get_if<events::Granted>(&event))
            LOCKSTEP_ASSERT(!queued_.contains({Operation::Acquire, granted->session, granted->seq}),
                            "the leader does not send token {} to its waiter",
                            granted->token.value);
        if (const auto* cancelled = std::get_if<events::Cancelled>(&event))
            queued_.erase({Operation::Acquire, cancelled->session, cancelled->seq});
    }
}

/// A request can only wait for a commit or for a confirmation.
void ServerAudit::check_all_answered() {
    const raft::Replica& replica = server_.replica();
    const auto* leader = std::get_if<raft::Leader>(&replica.role());
    if (leader != nullptr && (replica.commit_index() < replica.last_index() ||
                              !leader->asked.empty() || leader->successor))
        return;
    for (const auto& [client, key] : open_) {
        const bool expires =
            (key.operation == Operation::Open && !expiring_.empty()) ||
            (key.operation == Operation::KeepAlive && expiring_.contains(key.session));
        LOCKSTEP_ASSERT(expires, "the server will never answer: {}", to_string(key));
    }
    open_.clear();
    expiring_.clear();
    if (leader == nullptr) queued_.clear();
}

}  // namespace lockstep::audit
