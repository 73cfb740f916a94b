#pragma once

#include "core/raft/replica.hpp"
#include "properties/facts/design.hpp"
#include "properties/facts/violation_kind.hpp"

#include <cstdint>
#include <optional>
#include <set>

namespace lockstep::kinds {
inline const ViolationKind disk_and_memory_agree{
    Audit1,
    "disk-and-memory-agree",
    {.looks_like = "a state that is not stored, or not read back, as it is in memory",
     .harm = harms::forgets,
     .rule = properties::Rule::WritesInTheSameStep}};
inline const ViolationKind round_needs_majority{
    Audit1,
    "round-needs-majority",
    {.looks_like = "a leader that answers without hearing from a majority after the request",
     .harm = harms::stale,
     .rule = properties::Rule::QuorumsAreMajorities}};
}  // namespace lockstep::kinds

namespace lockstep::audit {

/// Checks those invariants of Raft whose breach needs a rare crash or election to do harm. Tell it
/// the inputs and effects of a step, and then call `stepped`.
class ReplicaAudit {
public:
    explicit ReplicaAudit(const raft::Replica& replica);

    void before(NodeId from, const raft::Message& message);
    void synced(PersistId id) { durable_ = id; }
    void wrote(const raft::Persist& persist);
    void sent(NodeId to, const raft::Message& message);
    void stepped();

private:
    void check_disk() const;
    void check_rounds(const raft::Leader& leader);
    void check_retired();

    const raft::Replica& replica_;
    // What the requests to the disk say.
    raft::HardState hard_;
    LogIndex base_;
    LogIndex last_;
    PersistId written_;
    PersistId durable_;
    // The leader before this step.
    LogIndex commit_;
    LogIndex members_;
    Term led_;  ///< zero unless it led
    std::uint64_t round_ = 0;
    std::uint64_t round_acked_ = 0;
    std::uint64_t context_ = 0;  ///< of the newest request for a confirmation
    /// The vote that this step must not cast, because the candidate's log is older.
    std::optional<raft::HardState> undeserved_;
    NodeId behind_;  ///< asks for a pre-vote in this step, with an older log
    /// Servers that asked for a pre-vote with a complete log, and have no answer yet.
    std::set<NodeId> deserving_;
};

/// Checks that a message keeps the sizes that the settings allow.
void check_size(const raft::Message& message, const raft::Config& config);
/// Checks that a final answer to an operator is true.
void check_answer(const raft::Replica& replica, NodeId self, const raft::Change& change,
                  events::ChangeStatus status);

}  // namespace lockstep::audit
