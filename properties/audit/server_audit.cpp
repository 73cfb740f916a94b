#include "properties/audit/server_audit.hpp"

#include "core/wire/codec.hpp"
#include "properties/audit/audit_violation.hpp"
#include "properties/audit/resource_audit.hpp"
#include "properties/audit/table_audit.hpp"

#include <algorithm>
#include <variant>
#include <vector>

namespace lockstep::kinds {
const ViolationKind audit1_renewal_tells_truth{
    Audit1,
    "renewal-tells-truth",
    {.looks_like = "an answer to a renewal that does not follow from the lock table",
     .harm = harms::two_holders}};
const ViolationKind timers_fit_table{Audit1, "timers-fit-table", {.harm = harms::no_end}};
}  // namespace lockstep::kinds

namespace lockstep::audit {

ServerAudit::ServerAudit(const server::Server& server, const server::Config& config,
                         TableAudit& table)
    : server_(server),
      config_(config),
      table_(table),
      replica_(server.replica()),
      events_(server),
      applied_(server.table().applied()),
      hash_(server.table().state_hash()) {}

void ServerAudit::before(const server::Input& input, LocalTime now) {
    if (const auto* done = std::get_if<server::Persisted>(&input)) replica_.synced(done->id);
    if (const auto* received = std::get_if<server::PeerMessage>(&input))
        before(received->from, received->message);
    if (const auto* request = std::get_if<server::ClientRequest>(&input)) {
        Copies& copies = requested_[{request->from, key_of(request->request)}];
        ++copies.open;
        copies.waits_since = std::min(copies.waits_since, now);
    }
}

void ServerAudit::after(const server::Effects& effects, LocalTime now) {
    for (const raft::Persist& persist : effects.persist) replica_.wrote(persist);
    for (const raft::Send& send : effects.to_peers) {
        check_size(send.message, config_.raft);
        replica_.sent(send.to, send.message);
    }
    replica_.stepped();
    events_.after(effects);
    if (!effects.events.empty()) follow_log(effects);
    for (const server::Reply& reply : effects.replies) check_reply(reply);
    if (!requested_.empty() || !expiring_.empty()) check_all_answered(now);
    applied_ = server_.table().applied();
    if (++steps_ % 64 == 0) check_memory();
}

void ServerAudit::follow_log(const server::Effects& effects) {
    const raft::Replica& replica = server_.replica();
    if (!replica.leads() && !std::holds_alternative<events::CommitAdvanced>(effects.events.front()))
        unapplied_.clear();
    for (const events::Event& event : effects.events) {
        if (const auto* expiry = std::get_if<events::ExpiryProposed>(&event))
            expiring_.insert(expiry->session);
        const auto* applied = std::get_if<events::Applied>(&event);
        if (applied == nullptr || unapplied_.empty()) continue;
        if (unapplied_.front().index == applied->index)
            table_.applied(unapplied_.front(), hash_, applied->state_hash);
        hash_ = applied->state_hash;
        unapplied_.pop_front();
    }
    if (!replica.leads()) return unapplied_.clear();
    hash_ = server_.table().state_hash();
    const LogIndex next(server_.table().applied().value + unapplied_.size() + 1);
    for (const raft::Entry& entry : replica.log().entries_from(next, SIZE_MAX))
        unapplied_.push_back(entry);
}

void ServerAudit::check_reply(const server::Reply& reply) {
    if (const auto* renewed = std::get_if<wire::KeepAliveReply>(&reply.reply))
        if (applied_ == server_.table().applied()) check_renewal(reply.to, *renewed);
    const auto copies = requested_.find({reply.to, key_of(reply.reply)});
    const auto* answer = std::get_if<wire::RequestReply>(&reply.reply);
    if (answer != nullptr && answer->status == AnswerStatus::Granted) {
        // A waiter gets its grant without asking again, so a grant uses up no copy.
        if (copies != requested_.end()) copies->second.waits_since = LocalTime::never();
        return;
    }
    LOCKSTEP_DEMAND(kinds::one_answer_for_each_request, copies != requested_.end(),
                    "no request waits for its reply: {}", wire::to_string(reply.reply));
    copies->second.waits_since = LocalTime::never();
    if (--copies->second.open == 0) requested_.erase(copies);
}

/// A client relies on the grants that a renewal lists, and counts a hold from a listed wait.
void ServerAudit::check_renewal(NodeId to, const wire::KeepAliveReply& reply) const {
    if (reply.status != AnswerStatus::Ok) return;
    const lock::Table& table = server_.table();
    std::vector<wire::HeldGrant> grants;
    std::vector<RequestSeq> waits;
    const bool live = table.belongs(reply.session, to);
    if (live) table.grants(reply.session, grants);
    if (live && !reply.waits.empty()) table.waits(reply.session, waits);
    const auto waits_indeed = [&](RequestSeq seq) { return std::ranges::contains(waits, seq); };
    const bool truthful = live && std::ranges::is_permutation(reply.grants, grants) &&
                          std::ranges::all_of(reply.waits, waits_indeed);
    LOCKSTEP_DEMAND(kinds::audit1_renewal_tells_truth, truthful,
                    "its table contradicts its reply: {}", wire::to_string(wire::Reply(reply)));
}

/// A request may wait for a commit, a confirmation or a transfer. Without any of these, the server
/// has an election timeout. The client of a session that expires learns that by its own clock.
void ServerAudit::check_all_answered(LocalTime now) {
    const raft::Replica& replica = server_.replica();
    const auto* leader = std::get_if<raft::Leader>(&replica.role());
    if (leader != nullptr && (server_.table().applied() < replica.last_index() ||
                              !leader->asked.empty() || leader->successor))
        return;
    std::erase_if(requested_, [&](const auto& item) {
        const RequestKey& key = item.first.second;
        const LocalTime since = item.second.waits_since;
        if (since == LocalTime::never() ||
            (key.operation == Operation::Open && !expiring_.empty()) ||
            (key.operation == Operation::KeepAlive && expiring_.contains(key.session)))
            return true;
        LOCKSTEP_DEMAND(kinds::one_answer_for_each_request,
                        now - since <= config_.raft.election_max,
                        "it has no work left, but has not answered: {}", to_string(key));
        return false;
    });
    expiring_.clear();
}

void ServerAudit::check_memory() const {
    try {
        server_.check_invariants();
    } catch (const AssertionFailed& failed) {
        throw AuditViolation(kinds::timers_fit_table, failed.what());
    }
}

}  // namespace lockstep::audit
