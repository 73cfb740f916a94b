#include "tools/adversary/raft_checker.hpp"

#include "core/base/joined.hpp"
#include "tools/adversary/log_disk.hpp"

#include <algorithm>
#include <bit>
#include <functional>
#include <set>
#include <string>

namespace lockstep::adversary::kinds {
const Promise entry_of_no_leader{Raft3, "entry-of-no-leader", harms::disagree,
                                 "a server that gives an entry a wrong index or term"};
const Promise members_not_from_log{
    Raft9, "members-not-from-log", harms::two_leaders,
    "a server whose list of members does not follow its log and snapshot",
    properties::Rule::MembersFollowTheLog};
const Promise two_leaders{Raft1, "two-leaders", harms::two_leaders,
                          "an election that two candidates can win in one term"};
const Promise leader_lacks_commit{
    Raft4, "leader-lacks-commit", harms::lost_in_failover,
    "an election that a server can win without all committed entries"};
const Promise leader_without_votes{
    Raft8, "leader-without-votes", harms::two_leaders,
    "a candidate that counts something other than this term's votes of a majority "
    "of the voters",
    properties::Rule::QuorumsAreMajorities};
const Promise quorums_do_not_meet{
    Raft4, "quorums-do-not-meet", harms::lost_in_failover,
    "an election and a commit whose quorums can have no server in common"};
const Promise leader_truncated_log{Raft2, "leader-truncated-log", harms::disagree,
                                   "a leader that removes entries from its own log"};
const Promise leader_takes_entry{Raft2, "leader-takes-entry", harms::disagree,
                                 "a leader that takes an entry of another term into its log"};
const Promise logs_differ{
    Raft3, "logs-differ", harms::disagree,
    "a server whose log keeps or takes an entry that conflicts with its leader's "
    "log"};
const Promise changes_overlap{
    Raft9, "changes-overlap", harms::two_leaders,
    "a leader that changes several voters at once, or before it is sure that the "
    "last change is committed",
    properties::Rule::OneChangeAtATime};
const Promise commits_differ{Raft5, "commits-differ", harms::disagree,
                             "a commit of an entry that a majority has not accepted for good"};
const Promise commit_not_durable{Quorum1, "commit-not-durable", harms::lost_in_failover,
                                 "a commit before a majority of the voters has the entry on disk",
                                 properties::Rule::QuorumsAreMajorities};
const Promise old_term_committed{
    Raft4, "old-term-committed", harms::lost_in_failover,
    "a leader that commits an entry of an earlier term by counting its copies"};
const Promise two_votes{Raft6, "two-votes", harms::two_leaders,
                        "a server that forgets or ignores its vote within a term"};
const Promise vote_lost{Raft7, "vote-lost", harms::forgets,
                        "a restart that does not bring back a synced vote"};
const Promise vote_not_durable{
    Raft7, "vote-not-durable", harms::forgets,
    "a server that relies on a vote which a restart might not bring back"};
const Promise entries_not_durable{
    Raft7, "entries-not-durable", harms::forgets,
    "a server that has acknowledged an entry which a restart might not bring back"};
const Promise acknowledges_other_entry{
    Raft7, "acknowledges-other-entry", harms::lost_in_failover,
    "a follower that acknowledges more than its log has in common with its leader's"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

bool is_majority(Servers some, Servers voters) {
    return 2 * std::popcount(some & voters) > std::popcount(voters);
}

Servers set_of(const std::vector<NodeId>& ids) {
    Servers set = 0;
    for (const NodeId id : ids) set |= only(id);
    return set;
}

std::string servers_text(Servers set) {
    std::vector<std::string> names;
    for (; set != 0; set &= set - 1) names.push_back(fmt::format("n{}", std::countr_zero(set)));
    return names.empty() ? "nobody" : joined(names);
}

/// A replica that has compacted its log in this step has the entry only in its writes.
const raft::Entry* own_entry(const raft::Replica& replica, std::span<const raft::Persist> writes,
                             LogIndex index) {
    if (index >= replica.first_index()) return &replica.log().entry_at(index);
    for (const raft::Persist& write : writes)
        for (const raft::Entry& entry : write.entries)
            if (entry.index == index) return &entry;
    return nullptr;
}

}  // namespace

RaftChecker::RaftChecker(Stage& stage, std::uint32_t group, const raft::Stored& first,
                         Servers founders, std::vector<LogDisk*> disks)
    : stage_(stage),
      group_(group),
      founders_(founders),
      first_(first.snapshot.index),
      disks_(std::move(disks)),
      committed_(first.snapshot.index.value) {
    ByIndex<const Made*> log(first.snapshot.index.value);
    for (const LogIndex index : std::set{LogIndex(), first.snapshot.index}) {
        const Term term = index ? first.snapshot.term : Term();
        log.push_back(&made_.emplace_back(Made{{index, term, {}}, founders}));
        committed_.push_back({log.back(), term});
        reign(term).log = log;
    }
}

const RaftChecker::Made* RaftChecker::find(LogIndex index, Term term) const {
    const auto found = reigns_.find(term.value);
    if (found == reigns_.end() || index.value >= found->second.log.size()) return nullptr;
    const Made* made = found->second.log[index.value];
    return made->entry.term == term ? made : nullptr;
}

const RaftChecker::Made& RaftChecker::entry_of(NodeId id, const raft::Replica& replica,
                                               LogIndex index) {
    const Term term = replica.log().term_at(index);
    const Made* made = find(index, term);
    LOCKSTEP_PROMISE(stage_, kinds::entry_of_no_leader, made != nullptr,
                     "n{} has an entry {} of term {}{}, which no leader has made", id.value,
                     cite(index), term.value, stage_.in_shard(group_));
    return *made;
}

bool RaftChecker::contains(const raft::wal::Promises& log, LogIndex index, Term term) const {
    return index <= log.last_index && find(log.last_index, log.last_term) != nullptr &&
           reigns_.at(log.last_term.value).log[index.value]->entry.term == term;
}

bool RaftChecker::keeps(NodeId id, LogIndex index, Term term) {
    return std::ranges::all_of(disks_.at(id.value - 1)->at_worst(),
                               [&](const auto& left) { return contains(left, index, term); });
}

bool RaftChecker::is_confirmed(NodeId leader, std::uint64_t step) const {
    const auto found = reigns_.find(seen_.at(leader.value).led.value);
    return found != reigns_.end() && found->second.confirmed > step;
}

void RaftChecker::on_opened(NodeId id, const raft::Stored& stored) {
    const bool empty = stored.entries.empty();
    if (stage_.now.time > sim::SimTime()) {
        const LogIndex base = stored.snapshot.index;
        stage_.tell(NoteKind::Snapshot, id, "reads its log file{}: term {}, {}a log up to entry {}",
                    stage_.in_shard(group_), stored.hard.term.value,
                    base > first_ ? fmt::format("a snapshot up to entry {}, ", base.value) : "",
                    (empty ? base : stored.entries.back().index).value);
        seen(id).log_replaced = stage_.now;
        seen(id).replaced_by = "a restart";
        seen(id).loaded.reset();
        if (base > first_) seen(id).loaded = {stage_.now, base};
    }
    check_log(id, stored, LogIndex());
    check_kept(id,
               {stored.hard, empty ? stored.snapshot.index : stored.entries.back().index,
                empty ? stored.snapshot.term : stored.entries.back().term},
               true);
    seen(id).term = stored.hard.term;
    seen(id).commit = {};
    seen(id).voters = 0;
}

void RaftChecker::on_event(NodeId id, const events::Event& event) {
    const auto* installed = std::get_if<events::SnapshotInstalled>(&event);
    if (installed == nullptr && !std::holds_alternative<events::Truncated>(event)) return;
    seen(id).log_replaced = stage_.now;
    seen(id).replaced_by = installed != nullptr ? "a snapshot from its leader" : "a truncation";
    if (installed != nullptr) seen(id).loaded = {stage_.now, installed->index};
}

void RaftChecker::on_delivery(NodeId from, NodeId to, const raft::Replica& receiver,
                              const raft::Message& message, std::uint64_t sent) {
    if (const auto* request = std::get_if<raft::VoteRequest>(&message)) {
        std::pair own(receiver.log().last_term(), receiver.last_index());
        for (const raft::wal::Promises& left : disks_.at(to.value - 1)->at_worst())
            own = std::min(own, {left.last_term, left.last_index});
        Candidacy& candidacy = seen(to).candidacies[{from, request->term, request->pre}];
        candidacy.offered = {request->last_term, request->last_index};
        candidacy.own = own;
        candidacy.deserves |= candidacy.offered >= own;
        return;
    }
    // Any other message shows the term in which its sender was.
    const auto* vote = std::get_if<raft::VoteReply>(&message);
    if (vote != nullptr && vote->pre) return;
    const Term term = std::visit([](const auto& any) { return any.term; }, message);
    if (term != receiver.term()) return;
    if (Reign& then = reign(term); then.leader == to)
        then.heard.at(from.value) = std::max(then.heard.at(from.value), sent);
}

void RaftChecker::on_step(NodeId id, const raft::Replica& replica,
                          std::span<const raft::Persist> writes) {
    Seen& own = seen(id);
    if (replica.leads() && own.led != replica.term()) on_elected(id, replica);
    const std::size_t known = made_.size();
    if (own.led && (replica.leads() || own.led == replica.log().last_term()))
        learn_entries(id, replica, writes);
    for (const raft::Persist& write : writes)
        if (write.rewrite || !write.entries.empty())
            check_log(id, replica.stored(), write.rewrite ? LogIndex() : write.entries[0].index);
    const Made& last = entry_of(id, replica, replica.last_index());
    // A server that joins learns the members only from an entry that changes them.
    if (!writes.empty() && (last.voters_since || (founders_ & only(id)) != 0))
        LOCKSTEP_PROMISE_WITH(stage_, kinds::members_not_from_log,
                              set_of(replica.voters()) == last.voters, clue_of_members(id),
                              "n{} counts on the voters {}{}, but its log names {}", id.value,
                              servers_text(set_of(replica.voters())), stage_.in_shard(group_),
                              servers_text(last.voters));
    if (replica.commit_index() != own.commit) on_commit(id, replica, last.voters);
    for (std::size_t i = known; i < made_.size(); ++i)
        check_change(id, *reign(own.led).log.at(made_[i].entry.index.value - 1), made_[i]);
    if (own.led == replica.term()) {
        count_answers(id, last.voters);
        if (own.voters != last.voters) count_answers(id, own.voters);
    }
    own.term_before = std::exchange(own.term, replica.term());
    own.last = {last.entry.term, last.entry.index};
    own.commit = replica.commit_index();
    own.voters = last.voters;
    stage_.add_to_digest(id.value, own.term.value, own.commit.value, replica.last_index().value);
}

void RaftChecker::on_elected(NodeId id, const raft::Replica& replica) {
    const Term term = replica.term();
    stage_.tell(NoteKind::Elected, id, "leads term {}{}", cite(term), stage_.in_shard(group_));
    Reign& begun = reign(term);
    LOCKSTEP_PROMISE(stage_, kinds::two_leaders, !begun.leader, "n{} and n{} both lead term {}{}",
                     begun.leader.value, id.value, term.value, stage_.in_shard(group_));
    LogIndex inherited = replica.last_index();
    while (inherited >= replica.first_index() && replica.log().term_at(inherited) == term)
        inherited = inherited.prev();
    const Made& last = entry_of(id, replica, inherited);

    begun.log = reign(last.entry.term).log;
    begun.log.end_at(inherited.value);
    begun.leader = id;
    begun.elected = stage_.now;
    seen(id).led = term;

    std::size_t needed = committed();
    while (needed > 0 && committed_[needed].known_in >= term) --needed;
    LOCKSTEP_PROMISE(stage_, kinds::leader_lacks_commit,
                     needed < begun.log.size() && begun.log[needed] == committed_[needed].made,
                     "n{} leads term {}{} without entry {}, which was committed in term {}",
                     id.value, term.value, stage_.in_shard(group_), needed,
                     committed_[needed].known_in.value);
    on_vote(id, {term, id});
    Servers for_it = 0;
    for (std::uint32_t voter = 1; voter < ids; ++voter)
        if (begun.votes.at(voter) == id) for_it |= only(NodeId(voter));
    LOCKSTEP_PROMISE(stage_, kinds::leader_without_votes, is_majority(for_it, last.voters),
                     "n{} leads term {}{} with the votes of {}; the voters are {}", id.value,
                     term.value, stage_.in_shard(group_), servers_text(for_it),
                     servers_text(last.voters));
    // Majorities always meet. This judges other quorums, if that rule is waived.
    const Commit& commit = committed_[needed];
    LOCKSTEP_PROMISE(
        stage_, kinds::quorums_do_not_meet,
        commit.among != last.voters || (for_it & commit.keepers) != 0,
        "n{} leads term {}{} with the votes of {}, but only {} had entry {} when it was "
        "committed",
        id.value, term.value, stage_.in_shard(group_), servers_text(for_it),
        servers_text(commit.keepers), needed);
}

void RaftChecker::learn_entries(NodeId id, const raft::Replica& replica,
                                std::span<const raft::Persist> writes) {
    const Term term = seen(id).led;
    ByIndex<const Made*>& log = reign(term).log;
    if (replica.leads())
        LOCKSTEP_PROMISE(stage_, kinds::leader_truncated_log,
                         replica.last_index().next().value >= log.size(),
                         "n{} leads term {}{}, and has lost its entry {}", id.value, term.value,
                         stage_.in_shard(group_), log.size() - 1);
    for (LogIndex index(log.size()); index <= replica.last_index(); index = index.next()) {
        const raft::Entry* entry = own_entry(replica, writes, index);
        LOCKSTEP_PROMISE(stage_, kinds::leader_takes_entry, entry && entry->term == term,
                         "n{} leads term {}{}, but has not made its entry {}", id.value, term.value,
                         stage_.in_shard(group_), cite(index));
        Made made{*entry, log.back()->voters, log.back()->voters_since};
        const bool of_members = entry->kind == raft::EntryKind::Members;
        if (const auto members = of_members ? raft::decode_members(entry->command) : std::nullopt) {
            if (stage_.tells())
                stage_.tell(NoteKind::Members, id, "appends entry {}{}, with the members {}",
                            cite(index), stage_.in_shard(group_), raft::to_string(*members));
            const Servers voters = set_of(members->voters());
            if (std::exchange(made.voters, voters) != voters) made.voters_since = index;
        }
        log.push_back(&made_.emplace_back(std::move(made)));
    }
}

/// From this index on, the log must be the one that the leader of its last entry had.
void RaftChecker::check_log(NodeId id, const raft::Stored& stored, LogIndex from) {
    const raft::Entry base{stored.snapshot.index, stored.snapshot.term, {}};
    const raft::Entry& last = stored.entries.empty() ? base : stored.entries.back();
    const ByIndex<const Made*>& log = reign(last.term).log;
    const auto check = [&](const raft::Entry& own) {
        const raft::Entry* made =
            own.index.value < log.size() ? &log[own.index.value]->entry : nullptr;
        LOCKSTEP_PROMISE(
            stage_, kinds::logs_differ,
            made && made->term == own.term && (&own == &base || made->command == own.command),
            "n{} has entry {} of term {}{}, but another entry {} than that term's "
            "leader",
            id.value, cite(last.index), last.term.value, stage_.in_shard(group_), cite(own.index));
    };
    check(base);
    for (auto own = stored.entries.rbegin(); own != stored.entries.rend(); ++own) {
        check(*own);
        if (own->index < from) break;
    }
}

/// Otherwise two sets of voters could be in force whose majorities do not overlap.
void RaftChecker::check_change(NodeId id, const Made& before, const Made& change) {
    if (before.voters == change.voters) return;
    const bool settled = before.voters_since.value <= committed() &&
                         committed_.back().made->entry.term >= change.entry.term;
    LOCKSTEP_PROMISE(stage_, kinds::changes_overlap,
                     settled && std::has_single_bit(before.voters ^ change.voters),
                     "n{} changes the voters{} from {} to {}, while another change can still win",
                     id.value, stage_.in_shard(group_), servers_text(before.voters),
                     servers_text(change.voters));
}

void RaftChecker::on_commit(NodeId id, const raft::Replica& replica, Servers voters) {
    const LogIndex index = replica.commit_index();
    const Term term = entry_of(id, replica, index).entry.term;
    const ByIndex<const Made*>& log = reign(term).log;
    const std::uint64_t common = std::min(index.value, committed());
    LOCKSTEP_PROMISE(stage_, kinds::commits_differ, log[common] == committed_[common].made,
                     "n{} commits entry {} of term {}{}, but that of term {} is committed",
                     id.value, common, log[common]->entry.term.value, stage_.in_shard(group_),
                     committed_[common].made->entry.term.value);
    if (index.value <= committed()) return;
    if (stage_.tells())
        stage_.tell(id, "commits the log up to entry {}{}", cite(index), stage_.in_shard(group_));
    Servers keep = 0;
    for (NodeId other(1); other.value <= disks_.size(); other = other.next())
        if (keeps(other, index, term)) keep |= only(other);
    // One step may commit first, and then change the voters.
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::commit_not_durable,
        is_majority(keep, voters) || is_majority(keep, seen(id).voters),
        (keep & only(id)) != 0
            ? Clue()
            : Clue({fmt::format("The entry is not safe on the disk of n{} itself. {}", id.value,
                                disks_.at(id.value - 1)->clue().facts)}),
        "n{} commits entry {}{}, but after a power loss {}{} would have it; the "
        "voters are {}",
        id.value, index.value, stage_.in_shard(group_), keep == 0 ? "" : "only ",
        servers_text(keep), servers_text(voters));
    // A server whose log ends in a later term could still be elected (the thesis's figure 3.7).
    LOCKSTEP_PROMISE(
        stage_, kinds::old_term_committed, term >= seen(id).term || (voters & ~keep) == 0,
        "in term {}, n{} commits entry {} of term {}{}, which a later leader can "
        "still replace",
        seen(id).term.value, id.value, cite(index), term.value, stage_.in_shard(group_));
    const Servers among = voters == seen(id).voters ? voters : 0;
    while (committed() < index.value)
        committed_.push_back({log[committed_.size()], std::max(term, seen(id).term), keep, among});
}

void RaftChecker::count_answers(NodeId id, Servers voters) {
    Reign& own = reign(seen(id).led);
    own.heard.at(id.value) = stage_.now.step;
    for (const std::uint64_t step : own.heard) {
        if (step <= own.confirmed) continue;
        Servers later = 0;
        for (std::uint32_t other = 1; other <= disks_.size(); ++other)
            if (own.heard[other] >= step) later |= only(NodeId(other));
        // Without the rule of majorities, the size of a quorum is unknown.
        if (is_majority(later, voters) ||
            (std::popcount(later & voters) > 1 && stage_.waives(kinds::commit_not_durable)))
            own.confirmed = step;
    }
    confirmed_ = std::max(confirmed_, own.confirmed);
}

void RaftChecker::on_vote(NodeId id, raft::HardState vote) {
    NodeId& given = reign(vote.term).votes.at(id.value);
    LOCKSTEP_PROMISE(stage_, kinds::two_votes, !given || given == vote.vote,
                     "n{} votes for n{} and for n{} in term {}{}", id.value, given.value,
                     vote.vote.value, vote.term.value, stage_.in_shard(group_));
    given = vote.vote;
    if (vote.term > seen(id).vote.term) {
        seen(id).vote = vote;
        seen(id).voted = stage_.now;
    }
    check_disk(id);
}

void RaftChecker::check_disk(NodeId id) {
    for (const raft::wal::Promises& left : disks_.at(id.value - 1)->at_worst())
        check_kept(id, left, false);
}

Clue RaftChecker::clue_of_loss(NodeId id, const raft::wal::Promises& left, Moment promised) const {
    Clue clue = disks_.at(id.value - 1)->clue_of(left);
    const std::string when =
        promised.note == stage_.now.note
            ? ""
            : fmt::format(
                  "Its disk had this when it answered at {}, so a later write or restart "
                  "has taken it. ",
                  time_text(promised.time));
    clue.facts = fmt::format("{}{} A restart could find term {}, and a log up to entry {}.", when,
                             clue.facts, left.hard.term.value, cite(left.last_index));
    return clue;
}

Clue RaftChecker::clue_of_members(NodeId id) const {
    const Seen& own = seen_.at(id.value);
    if (own.replaced_by == nullptr) return {};
    return {fmt::format("Its log was last replaced at {}, by {}.", time_text(own.log_replaced.time),
                        own.replaced_by),
            own.log_replaced};
}

/// Returns no facts if the server's log in memory has the entry that it has just acknowledged.
Clue RaftChecker::clue_of_other_entry(NodeId id) const {
    const Seen& own = seen_.at(id.value);
    if (own.sent_acknowledgement.step != stage_.now.step) return {};
    const auto [term, index] = own.acknowledged;
    if (own.last.second < index)
        return {fmt::format("Its log ends with entry {}.", own.last.second.value)};
    const Made* kept = reigns_.at(own.last.first.value).log[index.value];
    const ByIndex<const Made*>& log = reigns_.at(term.value).log;
    if (index.value < log.size() && log[index.value] == kept) return {};
    return {fmt::format(
        "It has another entry at that index, of term {}. {}", kept->entry.term.value,
        index.value < log.size()
            ? fmt::format("The leader's is of term {}.", log[cite(index)]->entry.term.value)
            : "The leader has none.")};
}

void RaftChecker::check_kept(NodeId id, const raft::wal::Promises& left, bool restarted) {
    const char* lost = restarted ? "it starts again without" : "a power loss now could take";
    disks_.at(id.value - 1)->check_accepted(left);
    const raft::HardState& vote = seen(id).vote;
    LOCKSTEP_PROMISE_WITH(stage_, restarted ? kinds::vote_lost : kinds::vote_not_durable,
                          !vote.vote || left.hard.term > vote.term || left.hard == vote,
                          clue_of_loss(id, left, seen(id).voted),
                          "n{} has voted for n{} in term {}{}, but {} this vote", id.value,
                          vote.vote.value, vote.term.value, stage_.in_shard(group_), lost);
    // A later leader may replace the entry. It was then not committed.
    const auto [term, index] = seen(id).acknowledged;
    if (!index || left.hard.term > term) return;
    const ByIndex<const Made*>& log = reign(term).log;
    const bool has_it =
        index.value < log.size() && contains(left, index, log[index.value]->entry.term);
    // No disk is to blame for an entry that the server does not even have in memory.
    if (const Clue other = has_it || restarted ? Clue() : clue_of_other_entry(id);
        !other.facts.empty())
        LOCKSTEP_PROMISE_WITH(stage_, kinds::acknowledges_other_entry, false, other,
                              "n{} acknowledges entry {} to the leader of term {}{}, but does not "
                              "have the leader's entry",
                              id.value, cite(index), term.value, stage_.in_shard(group_));
    LOCKSTEP_PROMISE_WITH(stage_, restarted ? kinds::entries_lost : kinds::entries_not_durable,
                          has_it, clue_of_loss(id, left, seen(id).sent_acknowledgement),
                          "n{} has acknowledged entry {} in term {}{}, but {} this entry", id.value,
                          cite(index), term.value, stage_.in_shard(group_), lost);
}

}  // namespace lockstep::adversary
