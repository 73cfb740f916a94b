#include "scenarios/audit/change_audit.hpp"

#include "core/base/assert.hpp"

#include <algorithm>
#include <set>

namespace lockstep::audit {
namespace {

using events::ChangeKind;
using events::ChangeStatus;

/// Returns Begun if the members allow the change.
ChangeStatus status_by_members(const raft::Membership& members, NodeId self,
                               const raft::Change& change) {
    const raft::Member* member = members.find(change.server);
    const bool retired = std::ranges::count(members.retired, change.server) > 0;
    if (change.kind == ChangeKind::AddLearner && member != nullptr) return ChangeStatus::Done;
    if (change.kind == ChangeKind::AddLearner)
        return retired ? ChangeStatus::IdUsed : ChangeStatus::Begun;
    if (member == nullptr)
        return retired && change.kind == ChangeKind::Remove ? ChangeStatus::Done
                                                            : ChangeStatus::NotAMember;
    if (change.kind == ChangeKind::Promote)
        return member->votes ? ChangeStatus::Done : ChangeStatus::Begun;
    if (change.kind == ChangeKind::Remove)
        return members.voters() == std::vector{change.server} ? ChangeStatus::LastVoter
                                                              : ChangeStatus::Begun;
    if (!member->votes) return ChangeStatus::NotAVoter;
    return change.server == self ? ChangeStatus::Done : ChangeStatus::Begun;
}

}  // namespace

ChangeStatus expected_status(const raft::Replica& replica, const raft::Config& config,
                             const raft::Change& change, LocalTime now) {
    const auto* leader = std::get_if<raft::Leader>(&replica.role());
    if (leader == nullptr || change.after > replica.members().since) return ChangeStatus::NotLeader;
    const bool transfer = change.kind == ChangeKind::Transfer;
    if (replica.commit_index() < std::max(leader->opening, replica.members().since) ||
        (transfer && leader->successor))
        return ChangeStatus::Busy;
    const ChangeStatus status = status_by_members(replica.members(), config.self, change);
    if (status != ChangeStatus::Begun) return status;
    if (!transfer && (leader->successor || !replica.members().votes(config.self)))
        return ChangeStatus::Busy;

    if (transfer && leader->transfer_until != LocalTime{} &&
        now - leader->transfer_until < config.election_max * 2)
        return ChangeStatus::Busy;

    std::set<NodeId> reached{config.self};
    bool keeps_up = false;
    const Duration silence = std::max(config.heartbeat * 2, config.election_min / 2);
    for (const raft::Peer& peer : leader->peers) {
        if (!peer.listens() || now - peer.heard_at() >= silence) continue;
        reached.insert(peer.id());
        keeps_up |= peer.id() == change.server && peer.match() >= leader->committed_lately;
    }
    if ((transfer || change.kind == ChangeKind::Promote) && !keeps_up) return ChangeStatus::Behind;
    if (transfer) return ChangeStatus::Begun;
    std::vector<NodeId> voters = replica.members().voters();
    if (change.kind == ChangeKind::Promote) voters.push_back(change.server);
    if (change.kind == ChangeKind::Remove) std::erase(voters, change.server);
    const auto lost =
        std::ranges::count_if(voters, [&](NodeId id) { return !reached.contains(id); });
    return 2 * static_cast<std::size_t>(lost) < voters.size() ? ChangeStatus::Begun
                                                              : ChangeStatus::NoMajority;
}

void check_peers(const raft::Replica& replica, const raft::Config& config) {
    const auto* leader = std::get_if<raft::Leader>(&replica.role());
    if (leader == nullptr) return;
    const raft::Membership& members = replica.members();
    bool fit = leader->peers.size() + (members.find(config.self) != nullptr ? 1 : 0) ==
               members.members.size();
    for (std::size_t i = 0; i < leader->peers.size(); ++i) {
        const raft::Member* member = members.find(leader->peers[i].id());
        fit = fit && member != nullptr && member->votes == (i < leader->voting);
    }
    LOCKSTEP_ASSERT(fit, "the leader's peers are not the members {}", to_string(members));
}

}  // namespace lockstep::audit
