// Judges what a replica claims in a message or a confirmation, when it leaves the replica.
#include "tools/adversary/raft_checker.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise pre_vote_for_older_log{
    Raft4, "pre-vote-for-older-log", harms::lost_in_failover,
    "a pre-vote that does not compare the candidate's log with all of the voter's",
    properties::Rule::PreVotesCompareLogs};
const Promise vote_for_older_log{
    Raft4, "vote-for-older-log", harms::lost_in_failover,
    "a voter that does not compare the candidate's log with all of its own"};
const Promise offers_other_log{Raft4, "offers-other-log", harms::lost_in_failover,
                               "a candidate that asks for votes with a newer log than it has"};
const Promise offered_log_not_durable{
    Raft4, "offered-log-not-durable", harms::lost_in_failover,
    "a candidate that asks for votes before its term or its log is safe on its disk",
    properties::Rule::OfferedLogIsDurable};
const Promise sends_other_log{Raft3, "sends-other-log", harms::disagree,
                              "a message that does not agree with the log of its term's leader"};
const Promise sends_uncommitted{
    Raft5, "sends-uncommitted", harms::disagree,
    "a leader that passes an entry off as committed although it is not"};
const Promise confirmed_after_replacement{
    Quorum1, "confirmed-after-replacement", harms::stale,
    "a leader that still answers after another server has been elected"};
const Promise confirmed_without_majority{
    Quorum1, "confirmed-without-majority", harms::stale,
    "a leader that answers without hearing from a majority after the request",
    properties::Rule::WaitingMeansARound};
const Promise confirmed_without_leading{Quorum1, "confirmed-without-leading", harms::stale,
                                        "a server that answers although it does not lead its term",
                                        properties::Rule::OnlyLeadersAnswer};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

/// The voters judge the offered log. It must be the log with which the candidate can win.
void RaftChecker::check_candidacy(NodeId from, const raft::VoteRequest& request) {
    if (request.pre) return;  // it elects nobody
    const std::pair offered(request.last_term, request.last_index);
    const Seen& own = seen(from);
    // The request may have waited for the disk, while the election was decided.
    const bool can_win = own.term == request.term && !reign(request.term).leader;
    LOCKSTEP_PROMISE(stage_, kinds::offers_other_log, !can_win || offered <= own.last,
                     "n{} asks for votes{} with a log up to entry {} of term {}, but its log ends "
                     "with entry {} of term {}",
                     from.value, stage_.in_shard(group_), offered.second.value, offered.first.value,
                     own.last.second.value, own.last.first.value);
    // A candidate that forgets its term can campaign in it again, and then get these votes.
    const auto is_safe = [&](const raft::wal::Promises& left) {
        return left.hard.term >= request.term ||
               std::pair(left.last_term, left.last_index) >= offered;
    };
    LOCKSTEP_PROMISE(stage_, kinds::offered_log_not_durable,
                     std::ranges::all_of(disks_.at(from.value - 1)->at_worst(), is_safe),
                     "n{} asks for votes in term {}{} with a log up to entry {}, but a power loss "
                     "now could take both this term and this entry",
                     from.value, request.term.value, stage_.in_shard(group_), offered.second.value);
}

void RaftChecker::check_vote(NodeId from, NodeId to, const raft::VoteReply& vote) {
    const char* what = vote.pre ? "pre-vote" : "vote";
    if (stage_.tells())
        stage_.tell(vote.pre ? NoteKind::Plain : NoteKind::Vote, from,
                    "gives n{} its {} for term {}{}", cite(to), what, cite(vote.term),
                    stage_.in_shard(group_));
    const auto candidacy = seen(from).candidacies.find({to, vote.term, vote.pre});
    const auto clue = [&] {
        const Candidacy& logs = candidacy->second;
        return Clue{
            fmt::format("The candidate's log ends with entry {} of term {}, and the voter's "
                        "with entry {} of term {}.",
                        logs.offered.second.value, logs.offered.first.value, logs.own.second.value,
                        logs.own.first.value)};
    };
    LOCKSTEP_PROMISE_WITH(
        stage_, vote.pre ? kinds::pre_vote_for_older_log : kinds::vote_for_older_log,
        candidacy == seen(from).candidacies.end() || candidacy->second.deserves, clue(),
        "n{} gives n{} its {} for term {}{}, although its own log is newer", from.value, to.value,
        what, vote.term.value, stage_.in_shard(group_));
    if (!vote.pre) on_vote(from, {vote.term, to});
}

/// A wrong `prev_term` is left to check_log(): it does harm only if the follower has that term.
void RaftChecker::check_append(NodeId from, const raft::AppendRequest& request) {
    const ByIndex<const Made*>& log = reign(request.term).log;
    for (const raft::Entry& entry : request.entries) {
        const raft::Entry* made =
            entry.index.value < log.size() ? &log[entry.index.value]->entry : nullptr;
        LOCKSTEP_PROMISE(stage_, kinds::sends_other_log,
                         made && made->term == entry.term && made->command == entry.command,
                         "n{} sends another entry {}{} than the leader of term {} has", from.value,
                         cite(entry.index), stage_.in_shard(group_), request.term.value);
    }
    LOCKSTEP_PROMISE(stage_, kinds::sends_uncommitted, request.commit.value <= committed(),
                     "n{} announces that entry {}{} is committed, but only entry {} is", from.value,
                     request.commit.value, stage_.in_shard(group_), committed());
}

void RaftChecker::check_snapshot(NodeId from, const raft::Snapshot& snapshot) {
    const std::uint64_t index = snapshot.index.value;
    LOCKSTEP_PROMISE(stage_, kinds::sends_uncommitted,
                     index <= committed() && committed_entry(index).term == snapshot.term,
                     "n{} sends a snapshot up to entry {} of term {}{}, which is not committed",
                     from.value, index, snapshot.term.value, stage_.in_shard(group_));
}

void RaftChecker::check_acknowledgement(NodeId from, NodeId to, Term term, LogIndex index) {
    const std::pair acknowledged(term, index);
    if (!index || acknowledged <= seen(from).acknowledged) return;
    if (stage_.tells())
        stage_.tell(NoteKind::Detail, from, "acknowledges entry {} to n{}{}", cite(index), to.value,
                    stage_.in_shard(group_));
    seen(from).acknowledged = acknowledged;
    seen(from).sent_acknowledgement = stage_.now;
    check_disk(from);
}

void RaftChecker::check_confirmation(NodeId id, std::uint64_t candidacy, bool has_waited,
                                     std::string_view deed) {
    const Seen& own = seen(id);
    // One step may answer first, and then step down.
    const Term term = own.led == own.term_before ? own.led : own.term;
    const auto successor =
        std::find_if(reigns_.upper_bound(term.value), reigns_.end(), [&](const auto& later) {
            return later.second.leader && later.second.elected.step < candidacy;
        });
    const char* of_clocks =
        has_waited || stage_.relies_on_clocks()
            ? ""
            : "It answered without asking the others. A design that relies on "
              "clocks for that must declare it in properties/facts/design.cpp, or "
              "the adversary may stop them.";
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::confirmed_after_replacement, successor == reigns_.end(), Clue({of_clocks}),
        "n{} {} in term {}{}, but n{} had been elected for term {} at {}, before "
        "the question",
        id.value, deed, term.value, stage_.in_shard(group_), successor->second.leader.value,
        successor->first, time_text(successor->second.elected.time));
    LOCKSTEP_PROMISE(stage_, kinds::confirmed_without_leading, term == own.led,
                     "n{} {}, but does not lead its term {}{}", id.value, deed, term.value,
                     stage_.in_shard(group_));
    LOCKSTEP_PROMISE(stage_, kinds::confirmed_without_majority,
                     !has_waited || term != own.led || is_confirmed(id, candidacy),
                     "n{} {}{}, but no majority has answered it since the question", id.value, deed,
                     stage_.in_shard(group_));
    confirmed_ = std::max(confirmed_, candidacy);
}

}  // namespace lockstep::adversary
