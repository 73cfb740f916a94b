#pragma once

#include "tests/small_worlds/demand.hpp"
#include "tests/small_worlds/replica_process.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace lockstep::test::small_worlds {

/// Checks those of Raft's invariants that concern several replicas. It is a part of each state.
struct RaftChecker {
    using Views = std::array<const ReplicaView*, replica_count>;
    struct Commit {
        int entry_term;
        Term committed_in;
    };
    std::vector<NodeId> leaders;  ///< by term, up to the last term that had a leader
    std::vector<Commit> commits;  ///< by index, from index 1 on

    /// What the answer to a read must cover, if the leader of `term` is asked now.
    Read read_in(Term term) const {
        return {term.value + 1 < leaders.size() ? Read::impossible : commits.size()};
    }

    void check(const Views& views, int changed) {
        const ReplicaView& view = *views[changed];
        if (view.leads) check_leader(views, changed);
        for (std::size_t index = std::max<int>(view.log.base, 1); index <= view.commit.value;
             ++index) {
            if (index > commits.size()) commits.push_back({view.log.terms.at(index), view.term});
            SMALL_WORLD_DEMAND("commits-last",
                               view.log.has(index, commits.at(index - 1).entry_term),
                               "two different entries are committed at index {}", index);
        }
        for (std::size_t index = 1; index <= commits.size(); ++index) check_commit(views, index);
    }

private:
    static bool is_majority(const Views& views, auto agrees) {
        return std::ranges::count_if(views, agrees) * 2 > replica_count;
    }

    void check_leader(const Views& views, int self) {
        const ReplicaView& leader = *views[self];
        const Term term = leader.term;
        if (leaders.size() <= term.value) leaders.resize(term.value + 1);
        if (!leaders[term.value]) leaders[term.value] = address_of(self);
        SMALL_WORLD_DEMAND("one-leader-per-term", leaders[term.value] == address_of(self),
                           "term {} has two leaders", term.value);
        const auto voted = [&](const ReplicaView* voter) {
            return is_bound_to(voter->disk_vote, term, address_of(self));
        };
        SMALL_WORLD_DEMAND("one-leader-per-term", is_majority(views, voted),
                           "the leader of term {} has no majority of durable votes", term.value);
        for (int peer = 0; peer < replica_count; ++peer) {
            const ReplicaView& follower = *views[peer];
            const std::size_t match = leader.match[peer];
            if (match == 0 || follower.term > term) continue;  // a later leader may replace entries
            SMALL_WORLD_DEMAND(
                "durable-promises",
                follower.term == term && follower.disk_log.has_entry_of(leader.log, match),
                "the leader counts on replica {} for entry {} without its promise in term {}",
                peer + 1, match, term.value);
        }
    }

    /// Does not wait for the loss of the entry: it is enough that crashes and an election could
    /// lose it. That is also so if only a minority has the entry on disk.
    void check_commit(const Views& views, std::size_t index) const {
        const Commit& commit = commits[index - 1];
        for (int replica = 0; replica < replica_count; ++replica) {
            const ReplicaView& view = *views[replica];
            if (view.leads && view.term >= commit.committed_in)
                SMALL_WORLD_DEMAND("commits-last", view.log.has(index, commit.entry_term),
                                   "replica {} leads without the committed entry {}", replica + 1,
                                   index);
            if (view.disk_log.has(index, commit.entry_term)) continue;
            const auto would_vote = [&](const ReplicaView* voter) {
                return voter->disk_log.rank() <= view.disk_log.rank();
            };
            SMALL_WORLD_DEMAND(
                "commits-last", !is_majority(views, would_vote),
                "if all restart now, replica {} can be elected without the committed entry {}",
                replica + 1, index);
        }
    }
};

}  // namespace lockstep::test::small_worlds
