#include "scenarios/audit/change_audit.hpp"

#include "core/base/assert.hpp"
#include "core/wire/shards.hpp"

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

void try_change(const raft::Replica& replica, const raft::Config& config, LocalTime now) {
    Prng luck(static_cast<std::uint64_t>(now.ns));
    raft::Membership members = replica.members();
    const NodeId id(1 +
                    static_cast<std::uint32_t>(luck.below(members.members.back().id.value + 1)));
    const raft::Change change{static_cast<ChangeKind>(luck.below(4)), id};
    const bool transfer = change.kind == ChangeKind::Transfer;
    const ChangeStatus right = transfer ? expected_status(replica, config, change, now)
                                        : status_by_members(members, config.self, change);
    const ChangeStatus status = transfer ? replica.may_transfer(id, now) : apply(change, members);
    LOCKSTEP_ASSERT(status == right || status == ChangeStatus::TooMany,
                    "an operator would be told '{}'; expected '{}'", events::to_string(status),
                    events::to_string(right));
    LOCKSTEP_ASSERT(raft::decode_members(encode(members)) == members,
                    "the members {} would not survive the codec", to_string(members));
    if (luck.below(16) != 0) return;
    for (std::uint32_t added = 0; added < raft::Membership::most; ++added)
        apply({ChangeKind::AddLearner, NodeId(1'000 + added)}, members);
    const bool full = members.members.size() == raft::Membership::most;
    LOCKSTEP_ASSERT(full && raft::decode_members(encode(members)) == members,
                    "a group could grow to {} members", members.members.size());
}

void check_retired(const raft::Replica& replica) {
    const raft::Membership& now = replica.members();
    // After a loss of data, a follower may have members from two histories.
    if (!replica.leads() || now.since <= replica.log().base_index()) return;
    const raft::Membership& before = replica.members_at(now.since.prev());
    bool known = std::ranges::includes(now.retired, before.retired);
    for (const raft::Member& member : before.members)
        known &= now.find(member.id) != nullptr || std::ranges::count(now.retired, member.id) == 1;
    LOCKSTEP_ASSERT(known, "the members {} forget an id that was used", to_string(now));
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

void check_placement(Prng& luck) {
    const auto up_to = [&](std::uint64_t most) {
        return 1 + static_cast<std::uint32_t>(luck.below(most));
    };
    const std::uint32_t servers = up_to(7);
    const std::uint32_t size = up_to(servers);
    std::vector<int> hosted(servers);
    std::vector<int> led(servers);
    for (const wire::Placement& group : wire::place_groups(up_to(9), servers, size)) {
        bool fits = group.voters.size() == size && std::ranges::is_sorted(group.voters) &&
                    std::ranges::count(group.voters, group.leader) == 1;
        for (const NodeId voter : group.voters) {
            ++hosted.at(voter.value - 1);
            fits = fits && led.at(group.leader.value - 1) <= led.at(voter.value - 1);
        }
        const auto [fewest, most] = std::ranges::minmax(hosted);
        LOCKSTEP_ASSERT(fits && most - fewest <= 1,
                        "groups of {} would be spread unevenly over {} servers", size, servers);
        ++led.at(group.leader.value - 1);
    }
}

}  // namespace lockstep::audit
