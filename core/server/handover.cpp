#include "core/base/assert.hpp"
#include "core/server/server.hpp"
#include "core/wire/roster.hpp"

#include <algorithm>

/// What a server adds to Raft's changes of members and of leaders.
namespace lockstep::server {
namespace {

/// The checkpoint of more sessions would hold up all members. Their leases begin again instead.
constexpr std::size_t most_checkpointed = 20'000;

}  // namespace

using events::ChangeStatus;

raft::Stored first_state(raft::Membership members, LogIndex first) {
    LOCKSTEP_ASSERT(first && !members.since, "first={} since={}", first.value, members.since.value);
    std::ranges::stable_sort(members.members, {}, &raft::Member::id);
    LOCKSTEP_ASSERT(raft::decode_members(encode(members)), "members={}", to_string(members));
    const lock::Table table = lock::Table::after(first);
    Writer state;
    table.encode(state);
    return {{Term(1), NodeId()},
            {first, Term(1), 0, table.state_hash(), Blob::copy_of(state.bytes()), encode(members)},
            {}};
}

ChangeStatus Server::change(const raft::Change& asked, LocalTime now, Effects& effects) {
    ChangeStatus status = ChangeStatus::NotLeader;
    if (asked.kind != events::ChangeKind::Transfer)
        status = replica_.change(asked, now, raft_);
    else if (replica_.members().since >= asked.after)
        status = hand_over(asked.server, now);
    step(Tick{}, now, effects);
    return status;
}

/// Without the checkpoint, the successor would give each lease its full time again. Frequent
/// transfers would then keep the lock of a dead client taken for ever.
ChangeStatus Server::hand_over(NodeId successor, LocalTime now) {
    const ChangeStatus status = replica_.may_transfer(successor, now);
    if (status != ChangeStatus::Begun) return status;
    if (table_.session_count() <= most_checkpointed) propose_checkpoint(now);
    LOCKSTEP_ASSERT(leading_, "term={}", replica_.term().value);
    leading_->hands_over = true;
    return replica_.transfer(successor, now, raft_);
}

/// Call this when the applied members may have changed.
void Server::follow_members(LocalTime now) {
    const raft::Membership& members = replica_.members_at(table_.applied());
    if (members.since) roster_ = wire::encode(wire::Roster{members.since, members.voters()});
    if (!leading_ || !leading_->ready) return;
    if (!members.votes(config_.raft.self))
        leading_->balance_due = now;
    else if (config_.preferred_leader)
        leading_->balance_due = now + config_.raft.election_max * 5;
}

/// A removed leader makes way for any voter, and any other leader for the preferred one.
void Server::balance(LocalTime now) {
    LOCKSTEP_ASSERT(leading_, "term={}", replica_.term().value);
    Leadership& lead = *leading_;
    if (!replica_.votes()) {
        lead.balance_due = LocalTime::never();
        hand_over(replica_.best_successor(now), now);
        return;
    }
    const std::vector<NodeId>& voters = replica_.voters();
    NodeId preferred = config_.preferred_leader;
    if (!replica_.members().votes(preferred)) preferred = voters[preferred.value % voters.size()];
    // A successor would begin each lock delay again.
    const bool began = lead.delays.size() == 0 && hand_over(preferred, now) == ChangeStatus::Begun;
    // Clients wait during each transfer that fails, and no operator would stop these attempts. So
    // this pause grows. The short, fixed pause of Replica::may_transfer() passes within it.
    if (began) lead.balance_rests = std::min<std::int64_t>(lead.balance_rests * 2, 1'000);
    lead.balance_due = now + config_.raft.election_max * lead.balance_rests;
}

}  // namespace lockstep::server
