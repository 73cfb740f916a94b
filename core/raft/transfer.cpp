#include "core/raft/replica.hpp"

/// Leadership transfer (§3.10). The leader stops appending. When the successor has the whole log,
/// each append tells it to campaign at once. The election is an ordinary one, so safety does not
/// depend on when, or how often, such an append arrives.
namespace lockstep::raft {

using events::ChangeStatus;

ChangeStatus Replica::may_transfer(NodeId successor, LocalTime now) const {
    const auto* leader = std::get_if<Leader>(&role_);
    if (leader == nullptr) return ChangeStatus::NotLeader;
    if (!committed_in_own_term() || leader->successor || members().since > commit_)
        return ChangeStatus::Busy;
    if (members().find(successor) == nullptr) return ChangeStatus::NotAMember;
    if (!members().votes(successor)) return ChangeStatus::NotAVoter;
    if (successor == config_.self) return ChangeStatus::Done;
    // Clients wait during a transfer. An operator who retries must leave them time in between.
    const bool aborted = leader->transfer_until != LocalTime{};
    if (aborted && now < leader->transfer_until + config_.election_max * 2)
        return ChangeStatus::Busy;
    return keeps_up(successor, now) ? ChangeStatus::Begun : ChangeStatus::Behind;
}

ChangeStatus Replica::transfer(NodeId successor, LocalTime now, Effects& effects) {
    begin(now);
    const ChangeStatus status = may_transfer(successor, now);
    if (status != ChangeStatus::Begun) return status;
    Step s{now, effects};
    auto& leader = std::get<Leader>(role_);
    leader.successor = successor;
    leader.transfer_until = now + config_.election_min;
    s.out.events.emplace_back(events::TransferBegan{term(), successor});
    urge_successor(leader, *peer_of(successor), s);
    finish(s);
    return status;
}

NodeId Replica::best_successor(LocalTime now) const {
    const Peer* best = nullptr;
    for (const Peer& peer : std::get<Leader>(role_).voters())
        if (keeps_up(peer.id(), now) && (best == nullptr || peer.match() > best->match()))
            best = &peer;
    return best == nullptr ? NodeId() : best->id();
}

void Replica::urge_successor(const Leader& leader, const Peer& peer, Step& s) {
    if (peer.match() == log_.last_index()) send_append(leader, peer, peer.match(), {}, s);
}

void Replica::end_overdue_transfer(Leader& leader, Step& s) {
    if (s.now < leader.transfer_until) return;
    s.out.events.emplace_back(events::TransferAborted{term(), leader.successor});
    leader.successor = NodeId();
}

/// A longer log than the leader's means that this request is an old one.
void Replica::take_over(LogIndex leaders_last, Step& s) {
    if (!votes_ || log_.last_index() != leaders_last || disk_hangs(s.now)) return;
    become_candidate(s, true);
}

}  // namespace lockstep::raft
