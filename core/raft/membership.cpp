#include "core/base/assert.hpp"
#include "core/raft/replica.hpp"

#include <algorithm>
#include <utility>

/// Changes of one member at a time (§4.1, §4.2). A replica counts on the newest members in its log,
/// whether their entry is committed or not.
namespace lockstep::raft {

using events::ChangeKind;
using events::ChangeStatus;

const Membership& Replica::members_at(LogIndex index) const {
    LOCKSTEP_ASSERT(memberships_.front().since <= index, "since={} index={}",
                    memberships_.front().since.value, index);
    auto found = memberships_.rbegin();
    while (found->since > index) ++found;
    return *found;
}

/// Reads the members from the snapshot and the entries. A snapshot without members is older than
/// every change.
void Replica::read_members() {
    if (const auto base = decode_members(stored().snapshot.members)) memberships_.front() = *base;
    memberships_.resize(1);
    for (const Entry& entry : stored().entries) {
        if (entry.kind != EntryKind::Members) continue;
        const auto read = decode_members(entry.command);
        LOCKSTEP_ASSERT(read.has_value(), "index={}", entry.index);
        memberships_.push_back(*read);
    }
}

void Replica::count_voters() {
    voters_ = members().voters();
    votes_ = members().votes(config_.self);
    self_ = place_of(config_.self).value_or(Membership::most);
}

/// Call this after each change of the log that may have added or removed an entry with members.
void Replica::follow_members(Step& s) {
    const Membership before = members();
    read_members();
    if (members() == before) return;
    count_voters();
    s.out.events.emplace_back(members().event());
    // The pre-votes were counted by the places of other voters.
    if (const auto* asking = std::get_if<PreCandidate>(&role_))
        role_ = Follower{NodeId(), s.now, draw_timeout(), asking->deadline};
    LOCKSTEP_SOMETIMES(leads() && !votes_, "a leader removes itself");
    if (auto* leader = std::get_if<Leader>(&role_)) choose_peers(*leader, s.now);
}

/// Gives the leader one peer for each other member, voters first.
void Replica::choose_peers(Leader& leader, LocalTime now) {
    std::vector<Peer> before = std::exchange(leader.peers, {});
    for (const bool voting : {true, false}) {
        for (const Member& member : members().members) {
            if (member.votes != voting || member.id == config_.self) continue;
            const auto known = std::ranges::find(before, member.id, &Peer::id);
            if (known != before.end())
                leader.peers.push_back(std::move(*known));
            else
                leader.peers.emplace_back(member.id, log_.last_index().next(), now,
                                          config_.max_inflight_appends);
        }
        if (voting) leader.voting = leader.peers.size();
    }
}

/// A server that is no voter may still have the only log that can win. Its removal may not be
/// committed (§4.2.2). Or it is a learner, and a candidate counts on a promotion that a later
/// leader never had.
bool Replica::may_campaign() const {
    if (members().find(config_.self) != nullptr) return votes_ || outranks_candidate_;
    const LogIndex since = members().since;
    return since > commit_ && members_at(since.prev()).votes(config_.self);
}

const Peer* Replica::peer_of(NodeId id) const {
    const auto& peers = std::get<Leader>(role_).peers;
    const auto found = std::ranges::find(peers, id, &Peer::id);
    return found == peers.end() ? nullptr : &*found;
}

/// A peer that died less than `retransmit_after_` ago still counts.
bool Replica::reaches(NodeId id, LocalTime now) const {
    const Peer* peer = peer_of(id);
    return peer != nullptr && peer->listens() && now - peer->heard_at() < retransmit_after_;
}

/// True if the peer is less than an election timeout behind (§4.2.1).
/// A peer that is about to get a snapshot is behind. Otherwise the checkpoint before a transfer
/// would start that snapshot, and the transfer would be refused after the checkpoint was written.
bool Replica::keeps_up(NodeId id, LocalTime now) const {
    if (!reaches(id, now)) return false;
    const Peer& peer = *peer_of(id);
    const bool snapshot_due = peer.may_send() && peer.next() <= log_.oldest_index();
    return !snapshot_due && peer.match() >= std::get<Leader>(role_).committed_lately;
}

ChangeStatus Replica::may_change(const Change& asked, LocalTime now) const {
    LOCKSTEP_ASSERT(asked.kind != ChangeKind::Transfer, "server={}", asked.server.value);
    const auto* leader = std::get_if<Leader>(&role_);
    if (leader == nullptr || members().since < asked.after) return ChangeStatus::NotLeader;
    // Until then, a change by an earlier leader may still win. The two could have majorities that
    // do not overlap (Ongaro, raft-dev, July 2015).
    if (!committed_in_own_term()) return ChangeStatus::Busy;
    if (members().since > commit_) return ChangeStatus::Busy;
    Membership next = members();
    const ChangeStatus status = apply(asked, next);
    if (status != ChangeStatus::Begun) return status;
    if (leader->successor || !votes_) return ChangeStatus::Busy;
    if (asked.kind == ChangeKind::Promote && !keeps_up(asked.server, now))
        return ChangeStatus::Behind;
    const std::vector<NodeId> voters = next.voters();
    // A voter whose disk hangs still answers heartbeats, but cannot help to commit.
    const auto helps = [&](NodeId id) {
        return reaches(id, now) && peer_of(id)->match() >= leader->committed_lately;
    };
    const auto reached =
        std::ranges::count_if(voters, [&](NodeId id) { return id == config_.self || helps(id); });
    if (std::cmp_less(reached, quorum_of(voters.size()))) return ChangeStatus::NoMajority;
    return ChangeStatus::Begun;
}

ChangeStatus Replica::change(const Change& asked, LocalTime now, Effects& effects) {
    begin(now);
    if (const ChangeStatus status = may_change(asked, now); status != ChangeStatus::Begun)
        return status;
    auto* leader = &std::get<Leader>(role_);
    Membership next = members();
    (void)apply(asked, next);
    Step s{now, effects};
    if (commit_ == log_.last_index()) leader->advanced_at = now;
    next.since = log_.last_index().next();
    append(Entry{next.since, term(), encode(next), EntryKind::Members}, s);
    for (Peer& peer : leader->peers) send_log(*leader, peer, s);
    // Fewer voters may already have what the leader waits for.
    commit_by_quorum(*leader, s);
    count_round(*leader, s);
    finish(s);
    return ChangeStatus::Begun;
}

}  // namespace lockstep::raft
