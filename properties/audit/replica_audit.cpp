#include "properties/audit/replica_audit.hpp"

#include "properties/audit/audit_violation.hpp"
#include "properties/facts/design.hpp"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep::kinds {
const ViolationKind pre_vote_needs_complete_log{
    Audit1,
    "pre-vote-needs-complete-log",
    {.looks_like = "a pre-vote that does not compare the candidate's log with all of the voter's",
     .harm = harms::no_locks,
     .rule = properties::Rule::PreVotesCompareLogs}};
const ViolationKind vote_needs_complete_log{
    Audit1,
    "vote-needs-complete-log",
    {.looks_like = "a voter that does not compare the candidate's log with all of its own",
     .harm = harms::lost_in_failover}};
const ViolationKind commit_needs_own_term{
    Audit1,
    "commit-needs-own-term",
    {.looks_like = "a leader that commits an entry of an earlier term by counting its copies",
     .harm = harms::lost_in_failover,
     .rule = properties::Rule::CommitsOnlyOwnTerm}};
const ViolationKind round_follows_request{
    Audit1,
    "round-follows-request",
    {.looks_like = "a request that is confirmed by answers to messages from before it",
     .harm = harms::stale,
     .rule = properties::Rule::RoundsAreNumbered}};
const ViolationKind ids_are_used_once{
    Audit1,
    "ids-are-used-once",
    {.looks_like = "a list of members that forgets the ids of removed servers",
     .harm = harms::two_leaders}};
const ViolationKind messages_keep_limits{
    Audit1,
    "messages-keep-limits",
    {.looks_like = "a leader that ignores a limit on the size of its messages",
     .harm = harms::load}};
const ViolationKind audit1_operator_hears_truth{
    Audit1,
    "operator-hears-truth",
    {.looks_like = "an answer about a change of members that does not follow from the committed "
                   "log"}};
}  // namespace lockstep::kinds

namespace lockstep::audit {

ReplicaAudit::ReplicaAudit(const raft::Replica& replica)
    : replica_(replica),
      hard_(replica.stored().hard),
      base_(replica.log().base_index()),
      last_(replica.last_index()) {}

void ReplicaAudit::before(NodeId from, const raft::Message& message) {
    const auto* request = std::get_if<raft::VoteRequest>(&message);
    if (request == nullptr) return;
    const bool older = std::pair(request->last_term, request->last_index) <
                       std::pair(replica_.log().last_term(), replica_.last_index());
    const raft::HardState vote{request->term, from};
    if (request->pre && older)
        behind_ = from;
    else if (request->pre)
        deserving_.insert(from);
    else if (older && vote != hard_)
        undeserved_ = vote;
}

/// A pre-vote says that the server would get the vote (§9.6). Otherwise a server that cannot win
/// raises the term, and spoils the campaigns of those that can.
void ReplicaAudit::sent(NodeId to, const raft::Message& message) {
    const auto* reply = std::get_if<raft::VoteReply>(&message);
    if (reply == nullptr || !reply->pre) return;
    const bool may_answer_earlier_request = deserving_.erase(to) > 0;
    LOCKSTEP_DEMAND_RULE(kinds::pre_vote_needs_complete_log,
                         !reply->granted || to != behind_ || may_answer_earlier_request,
                         "it grants a pre-vote to server {}, whose log is older than its own",
                         to.value);
}

void ReplicaAudit::wrote(const raft::Persist& persist) {
    written_ = persist.id;
    if (persist.has_hard || persist.rewrite) hard_ = persist.hard;
    if (persist.rewrite) last_ = base_ = persist.snapshot.index;
    if (persist.truncate_from) last_ = persist.truncate_from.prev();
    if (!persist.entries.empty()) last_ = persist.entries.back().index;
}

void ReplicaAudit::stepped() {
    check_disk();
    LOCKSTEP_DEMAND(kinds::vote_needs_complete_log, !undeserved_ || *undeserved_ != hard_,
                    "it votes in term {} for a server whose log is older than its own",
                    hard_.term.value);
    undeserved_.reset();
    behind_ = {};
    const auto* leader = std::get_if<raft::Leader>(&replica_.role());
    if (leader != nullptr && led_ == replica_.term()) {
        LOCKSTEP_DEMAND_RULE(kinds::commit_needs_own_term,
                             replica_.commit_index() == commit_ || replica_.committed_in_own_term(),
                             "as the leader of term {}, it commits entry {} of an earlier term",
                             led_.value, cite(replica_.commit_index()));
        check_rounds(*leader);
        if (members_ != replica_.members().since) check_retired();
    }
    led_ = leader != nullptr ? replica_.term() : Term();
    if (leader == nullptr) return;
    commit_ = replica_.commit_index();
    members_ = replica_.members().since;
    round_ = leader->round;
    round_acked_ = leader->round_acked;
    if (!leader->asked.empty()) context_ = leader->asked.back().context;
}

[[gnu::always_inline]] inline void ReplicaAudit::check_disk() const {
    const bool same = hard_ == replica_.stored().hard && last_ == replica_.last_index() &&
                      base_ == replica_.log().base_index();
    LOCKSTEP_DEMAND_RULE(
        kinds::disk_and_memory_agree, same,
        "its disk got term {}, vote {} and entries {} to {}, but its memory has term "
        "{}, vote {} and entries {} to {}",
        hard_.term.value, hard_.vote.value, base_.value + 1, last_.value, replica_.term().value,
        replica_.stored().hard.vote.value, replica_.log().base_index().value + 1,
        cite(replica_.last_index()));
    LOCKSTEP_DEMAND_RULE(kinds::disk_and_memory_agree,
                         durable_ < written_ || replica_.durable_index() == last_,
                         "its disk has confirmed {} entries, but only {} count as durable",
                         last_.value, cite(replica_.durable_index()));
}

/// A leader knows that it still leads only from a majority's answers to a later round (§6.4).
void ReplicaAudit::check_rounds(const raft::Leader& leader) {
    if (!leader.asked.empty() && leader.asked.back().context != context_)
        LOCKSTEP_DEMAND_RULE(kinds::round_follows_request, leader.asked.back().round > round_,
                             "round {} began before the request that it should confirm",
                             leader.asked.back().round);
    if (leader.round_acked == round_acked_ || replica_.members().since > commit_) return;
    std::size_t answered = replica_.votes() ? 1 : 0;
    for (const raft::Peer& peer : leader.peers)
        if (peer.round_acked() >= leader.round_acked && replica_.members().votes(peer.id()))
            ++answered;
    LOCKSTEP_DEMAND_RULE(kinds::round_needs_majority, 2 * answered > replica_.voters().size(),
                         "it counts round {} after answers of {} of {} voters", leader.round_acked,
                         answered, replica_.voters().size());
}

/// A server that came back under a forgotten id could vote twice in one term.
void ReplicaAudit::check_retired() {
    const raft::Membership& now = replica_.members();
    if (now.since <= replica_.log().base_index()) return;
    const raft::Membership& before = replica_.members_at(now.since.prev());
    bool known = std::ranges::includes(now.retired, before.retired);
    for (const raft::Member& member : before.members)
        known &= now.find(member.id) != nullptr || std::ranges::count(now.retired, member.id) == 1;
    for (const NodeId id : before.retired) known &= now.find(id) == nullptr;
    LOCKSTEP_DEMAND(kinds::ids_are_used_once, known, "the members {} forget an id that was used",
                    to_string(now));
}

void check_size(const raft::Message& message, const raft::Config& config) {
    if (const auto* append = std::get_if<raft::AppendRequest>(&message)) {
        std::size_t bytes = 0;
        for (const raft::Entry& entry : append->entries) bytes += entry.command.size();
        LOCKSTEP_DEMAND(kinds::messages_keep_limits,
                        bytes <= config.max_append_bytes || append->entries.size() == 1,
                        "one message has {} bytes of entries; the limit is {}", bytes,
                        config.max_append_bytes);
        LOCKSTEP_DEMAND(kinds::messages_keep_limits,
                        append->entries.size() <= config.max_entries_per_append,
                        "one message has {} entries; the limit is {}", append->entries.size(),
                        config.max_entries_per_append);
    }
    if (const auto* piece = std::get_if<raft::SnapshotRequest>(&message))
        LOCKSTEP_DEMAND(kinds::messages_keep_limits,
                        piece->snapshot.state.size() <= config.max_snapshot_piece,
                        "one message has {} bytes of a snapshot; the limit is {}",
                        piece->snapshot.state.size(), config.max_snapshot_piece);
}

void check_answer(const raft::Replica& replica, NodeId self, const raft::Change& change,
                  events::ChangeStatus status) {
    using events::ChangeKind;
    using events::ChangeStatus;
    const raft::Membership& members = replica.members_at(replica.commit_index());
    const bool member = members.find(change.server) != nullptr;
    const bool votes = members.votes(change.server);
    const bool done = change.kind == ChangeKind::AddLearner ? member
                      : change.kind == ChangeKind::Promote  ? votes
                      : change.kind == ChangeKind::Remove   ? !member
                                                            : change.server == self;
    const bool untrue =
        (status == ChangeStatus::Done && !done) || (status == ChangeStatus::NotAMember && member) ||
        (status == ChangeStatus::NotAVoter && votes) ||
        (status == ChangeStatus::IdUsed &&
         !std::ranges::contains(members.retired, change.server)) ||
        (status == ChangeStatus::LastVoter && members.voters() != std::vector{change.server});
    LOCKSTEP_DEMAND(kinds::audit1_operator_hears_truth, !untrue,
                    "it answers '{}' to `{} {}`, but the committed members are {}",
                    events::to_string(status), events::to_string(change.kind), change.server.value,
                    to_string(members));
}

}  // namespace lockstep::audit
