#include "core/node/readiness.hpp"

#include "core/raft/quorum.hpp"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep::node {

events::ChangeStatus forecast(const raft::Replica& replica, const raft::Config& config,
                              const raft::Change& change, LocalTime now) {
    using events::ChangeKind;
    using events::ChangeStatus;
    if (change.kind == ChangeKind::Transfer) return replica.may_transfer(change.server, now);
    const auto* leader = std::get_if<raft::Leader>(&replica.role());
    if (leader == nullptr) return ChangeStatus::NotLeader;
    if (replica.members().since > replica.commit_index()) return ChangeStatus::Busy;
    raft::Membership next = replica.members();
    if (const ChangeStatus status = apply(change, next); status != ChangeStatus::Begun)
        return status;

    const Duration silence = std::max(config.heartbeat * 2, config.election_min / 2);
    const auto has = [&](NodeId id, LogIndex index) {
        const auto peer = std::ranges::find(leader->peers, id, &raft::Peer::id);
        return peer != leader->peers.end() && peer->listens() && now - peer->heard_at() < silence &&
               peer->match() >= index;
    };
    if (change.kind == ChangeKind::Promote && !has(change.server, leader->committed_lately))
        return ChangeStatus::Behind;
    const std::vector<NodeId> voters = next.voters();
    const auto reached = std::ranges::count_if(
        voters, [&](NodeId id) { return id == replica.leader() || has(id, LogIndex()); });
    return std::cmp_less(reached, raft::quorum_of(voters.size())) ? ChangeStatus::NoMajority
                                                                  : ChangeStatus::Begun;
}

}  // namespace lockstep::node
