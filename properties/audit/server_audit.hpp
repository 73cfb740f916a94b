#pragma once

#include "core/server/server.hpp"
#include "properties/audit/event_audit.hpp"
#include "properties/audit/replica_audit.hpp"
#include "properties/audit/request_key.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <utility>

namespace lockstep::audit {

class TableAudit;

/// Checks that a server answers each request once and truthfully, and runs the audits of its parts.
/// It lives as long as the server. Call one `before` and then `after` around each step.
class ServerAudit {
public:
    /// All servers of a group share `table`.
    ServerAudit(const server::Server& server, const server::Config& config, TableAudit& table);

    void before(const server::Input& input, LocalTime now);
    void before(NodeId from, const raft::Message& message) { replica_.before(from, message); }
    void after(const server::Effects& effects, LocalTime now);

private:
    /// The copies of one request.
    struct Copies {
        std::uint32_t open = 0;
        /// When the first copy without an answer came. One answer may serve several copies.
        LocalTime waits_since = LocalTime::never();
    };

    void follow_log(const server::Effects& effects);
    void check_reply(const server::Reply& reply);
    void check_renewal(NodeId to, const wire::KeepAliveReply& reply) const;
    void check_all_answered(LocalTime now);
    void check_memory() const;

    const server::Server& server_;
    const server::Config& config_;
    TableAudit& table_;
    ReplicaAudit replica_;
    EventAudit events_;
    std::map<std::pair<NodeId, RequestKey>, Copies> requested_;
    std::set<SessionId> expiring_;       ///< their renewals may stay unanswered
    std::deque<raft::Entry> unapplied_;  ///< of a leader, whose step may apply and compact them
    LogIndex applied_;                   ///< before this step
    std::uint64_t hash_;                 ///< of the table after `applied_`
    std::uint64_t steps_ = 0;
};

}  // namespace lockstep::audit
