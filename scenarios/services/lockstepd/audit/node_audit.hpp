#pragma once

#include "core/node/ask.hpp"
#include "core/node/node.hpp"
#include "core/raft/members_watch.hpp"
#include "properties/audit/replica_audit.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

namespace lockstep::services::lockstepd {

/// Checks Raft's invariants in each group of a node, and what the node promises its operator: it
/// corrects its address, it catches up, and after SIGTERM it hands leadership over and stops.
class NodeAudit {
public:
    NodeAudit(const node::Node& node, sim::Process& process, Scene& scene);

    /// Only a frame with a node::Ask matters.
    void before_frame(const Blob& frame);
    void synced(std::uint32_t group, PersistId id) { groups_[group].audit.synced(id); }
    /// Call this last in each step, with the effects of that step.
    void after(std::span<const node::Effects::Frame> frames,
               std::span<const node::Effects::Write> writes,
               std::span<const node::Effects::Report> reports);
    /// Call this when the process ends. It got its SIGTERM at `asked`.
    void check_exit(sim::SimTime asked) const;

private:
    struct Group {
        const raft::Replica& replica;
        audit::ReplicaAudit audit;
        raft::MembersWatch members{};
        sim::SimTime wrong_since = sim::SimTime::never();  ///< its address in these members
        LogIndex owed{};  ///< it must have this entry soon after `behind_since_`
        LogIndex last{};  ///< of its log; followed from `behind_since_` on
        sim::SimTime grew_at{};
    };

    const raft::Replica& replica(std::uint32_t group) const { return groups_[group].replica; }
    std::optional<node::Letter> read(const Blob& frame, NodeId receiver) const;
    void check_reply(const node::Effects::Frame& frame);
    void check_address(std::uint32_t number);
    void check_progress();

    const node::Node& node_;
    sim::Process& process_;
    Scene& scene_;
    std::vector<Group> groups_;
    std::optional<sim::SimTime> behind_since_;  ///< set when the run has healed
    bool caught_up_ = false;
    std::uint32_t asked_group_ = 0;                     ///< of `unconfirmed_`
    std::size_t questions_before_ = 0;                  ///< that waited for a round there
    std::optional<std::uint64_t> unconfirmed_;          ///< this step's ask for a change of members
    std::set<std::pair<NodeId, std::uint64_t>> stale_;  ///< unanswered asks of other terms
};

}  // namespace lockstep::services::lockstepd
