#include "properties/raft/raft_elections.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind two_leaders{Raft1, "two-leaders", {.fits_topic = true}};
const ViolationKind two_votes{Raft6, "two-votes", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

RaftElections::RaftElections(Context& context) : context_(context) {
    for (const Setup::Process& process : context.setup.roster)
        if (process.kind == sim::ProcessKind::Server) servers_.push_back(process.id);
}

void RaftElections::on(const Stamp& stamp, const events::BecameLeader& e) {
    by_majority(stamp, e.term);
    context_.ledger.checked(PropertyId::Raft1);
    const Stamp* other = leaders_.find(e.term);
    if (!other) {
        leaders_[e.term] = stamp;
        if (leaders_.size() > terms_kept) leaders_.erase(leaders_.begin());
        return;
    }
    if (other->process == stamp.process) return;
    context_.ledger.violated(kinds::two_leaders, stamp, [&] {
        cite(*other);
        return fmt::format("server {} and server {} both became leader of term {}",
                           context_.name(other->process), context_.name(stamp.process),
                           e.term.value);
    });
}

/// A server reports its vote when the vote is durable. A vote that is missing here could still be
/// lost in a crash.
void RaftElections::by_majority(const Stamp& stamp, Term term) {
    if (!told_votes_) return;
    context_.ledger.checked(PropertyId::Raft8);
    std::vector<sim::ProcessId> voters = servers_;
    if (const auto members = context_.members.in_log_of(stamp.process))
        std::erase_if(voters, [&](sim::ProcessId server) {
            return (members->voters.value & events::only(server).value) == 0;
        });
    const auto votes = std::ranges::count_if(voters, [&](sim::ProcessId server) {
        const Vote* vote = votes_[server].find(term);
        return vote != nullptr && vote->candidate == stamp.process;
    });
    if (static_cast<std::size_t>(votes) * 2 > voters.size()) return;
    context_.ledger.violated(kinds::leader_without_votes, stamp, [&] {
        return fmt::format(
            "server {} became leader of term {} when only {} of {} servers had stored a vote for "
            "it",
            context_.name(stamp.process), term.value, votes, voters.size());
    });
}

void RaftElections::voted(const Stamp& stamp, Term term, NodeId candidate) {
    told_votes_ = true;
    context_.ledger.checked(PropertyId::Raft6);
    FlatMap<Term, Vote>& votes = votes_[stamp.process];
    const Vote* other = votes.find(term);
    if (!other) {
        votes[term] = {candidate, stamp};
        if (votes.size() > terms_kept) votes.erase(votes.begin());
        return;
    }
    if (other->candidate == candidate) return;
    context_.ledger.violated(kinds::two_votes, stamp, [&] {
        cite(other->stamp);
        return fmt::format("server {} voted for both {} and {} in term {}",
                           context_.name(stamp.process), context_.name(other->candidate),
                           context_.name(candidate), term.value);
    });
}

}  // namespace lockstep::properties
