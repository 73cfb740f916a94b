#pragma once

#include "core/server/server.hpp"
#include "scenarios/audit/election_audit.hpp"
#include "scenarios/audit/event_audit.hpp"
#include "scenarios/audit/replica_audit.hpp"
#include "scenarios/audit/request_key.hpp"
#include "scenarios/audit/step_down_audit.hpp"

#include <deque>
#include <set>

namespace lockstep::audit {

class TableAudit;

/// Asserts that a server answers each request once and truthfully, and is busy only when it must
/// be. It lives as long as the server. Call `before` and `after` around each step.
class ServerAudit {
public:
    /// All servers of a cluster share `table`.
    ServerAudit(server::Server& server, const server::Config& config, TableAudit& table,
                LocalTime now);

    /// Sometimes gives the server a stray input first.
    void before(const server::Input& input, LocalTime now);
    /// For an operator's request, call these two around Server::change, and then `after`.
    void before(const raft::Change& change, LocalTime now);
    void answered(events::ChangeStatus status) const;
    void after(const server::Effects& effects, LocalTime now);

private:
    using Asked = std::pair<NodeId, RequestKey>;

    void follow_log(const server::Effects& effects);
    void check_admission(const Asked& asked, const server::Effects& effects) const;
    void check_reply(const server::Reply& reply);
    void check_renewal(NodeId to, const wire::KeepAliveReply& reply) const;
    void check_waiters_told(const server::Effects& effects);
    void check_all_answered();
    void check_handover(const server::Effects& effects, LocalTime now);
    void check_balance(LocalTime now);

    server::Server& server_;
    const server::Config& config_;
    TableAudit& table_;
    ReplicaAudit replica_;
    ElectionAudit election_;
    StepDownAudit step_down_;
    EventAudit events_;
    std::optional<Asked> arrived_;       ///< in this step
    std::multiset<Asked> open_;          ///< one for each unanswered copy of a request
    std::set<RequestKey> queued_;        ///< acquires that may get their grant as a second answer
    std::set<SessionId> expiring_;       ///< their renewals may stay unanswered
    std::deque<raft::Entry> unapplied_;  ///< of a leader, whose step may apply and compact them
    LogIndex applied_;                   ///< before this step
    std::uint64_t hash_;                 ///< of the table after `applied_`
    std::uint64_t steps_ = 0;
    events::ChangeStatus owed_status_{};
    LocalTime transfer_began_;
    LocalTime could_balance_since_ = LocalTime::never();
    std::int64_t balance_rests_ = 0;  ///< the longest pause between attempts, in election timeouts
};

}  // namespace lockstep::audit
