#pragma once

#include "extras/raft_kit/log_tree.hpp"
#include "extras/raft_kit/quorums.hpp"
#include "properties/facts/ledger.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::raft_kit {

/// Judges what the checkers in properties/ cannot judge for any Raft: they see only hashes, and
/// their RAFT-8, RAFT-9 and QUORUM-1 demand the design of core/raft. The referee sees whole logs,
/// and asks only whether a vote, an acknowledgement, a commit or an election is at risk.
///
/// The process of each stamp is the server that acts.
class Referee {
public:
    using Stamp = properties::Stamp;

    Referee(const scenario::Resolved& settings, bool members_at_commit, properties::Ledger& ledger);

    LogTree& tree() { return tree_; }
    const Node& log_of(ServerId server) const { return *servers_[server].log; }
    /// The last committed entry.
    const Node& committed() const { return *committed_; }
    /// The last committed change of the members, if no server depends on earlier members any more.
    const Node& settled_change() const { return *settled_; }
    /// False if no leader stored some change first. Then the other checkers have missed it.
    bool leaders_showed_changes() const { return leaders_showed_changes_; }

    /// True if the server may still choose how the group's log begins.
    bool may_found(ServerId server) const;
    /// True if the server is a quorum by itself.
    bool needs_no_votes(ServerId server) const { return elects({server}, log_of(server)); }
    /// True if the server's disk has this term or a later one, as such or in an entry.
    bool has_stored_term(ServerId server, std::uint64_t term) const;

    void has_log(ServerId server, const Node& log) { servers_[server].log = &log; }
    void has_lost_disk(ServerId server);
    void is_in_term(ServerId server, std::uint64_t term);
    /// The server leads the term, with its present log.
    void leads(ServerId server, std::uint64_t term) { leaders_[term] = {server, &log_of(server)}; }
    /// `candidate` may be zero, here and in stored_vote.
    void writes_vote(const Stamp& stamp, std::uint64_t term, ServerId candidate);
    void stored_vote(ServerId server, std::uint64_t term, ServerId candidate);
    /// The server has voted for the candidate, whose log must not be older than its own.
    void compare_logs(const Stamp& stamp, std::uint64_t term, ServerId candidate);
    void sends_vote(const Stamp& stamp, std::uint64_t term, ServerId candidate);
    void acknowledges(const Stamp& stamp, std::uint64_t term, ServerId to, Index index);
    void stored_log(const Stamp& stamp, const Node& log);
    void elected(const Stamp& stamp, std::uint64_t term);
    /// `change` is a new entry with other members.
    void changed_members(const Stamp& stamp, const Node& change, bool leads);
    /// `commit` is the server's commit index in this life.
    void counts_on(const Stamp& stamp, const Servers& voters, Index commit);
    void commits(const Stamp& stamp, const Node& entry);
    /// The server applies an entry that it has not written yet, or could not write.
    void applies_ahead(const Stamp& stamp, Index index);
    void applied(Index index, std::uint64_t state_hash) { states_.emplace(index, state_hash); }
    /// The last command that any server has applied up to this index, and the state after it.
    std::pair<Index, std::uint64_t> state_at(Index index) const;

    /// Counts a check of the kind's property. If it fails, `evidence()` continues "server n1 ".
    template <class Evidence>
    bool check(const Stamp& stamp, const properties::ViolationKind& kind, bool holds,
               const Evidence& evidence) {
        ledger_.checked(kind.property);
        if (!holds)
            ledger_.violated(kind, stamp, [&] {
                return "server " + name(stamp.process.value) + " " + evidence();
            });
        return holds;
    }
    void assumption_broken(properties::Need need);
    bool disks_are_honest() const { return disks_are_honest_; }

    std::string name(ServerId server) const;
    std::string names(const Servers& servers) const;
    std::string voters_of(const Members& members) const;

private:
    using Votes = std::set<std::pair<std::uint64_t, ServerId>>;  ///< term and candidate
    struct Acknowledgement {
        std::uint64_t term = 0;
        const Node* entry = nullptr;
    };
    struct Leader {
        ServerId server = 0;
        const Node* log = nullptr;  ///< the last one while it led
    };
    struct Known {
        const Node* log = nullptr;
        const Node* durable = nullptr;  ///< null if its disk is lost
        Index commit = 0;               ///< the highest of all its lives
        std::uint64_t term = 0;         ///< on its disk now
        ServerId vote = 0;              ///< likewise
        Votes votes{};                  ///< all that it has ever stored
        Votes sent_votes{};
        Acknowledgement acknowledged{};                      ///< the highest
        std::map<std::uint64_t, const Node*> newest_logs{};  ///< for each term that it was in

        /// Returns another candidate for whom it has stored or sent a vote, or zero.
        ServerId other_vote(std::uint64_t in_term, ServerId candidate) const;
    };

    bool was_led_since(std::uint64_t term) const;
    bool supports(ServerId voter, std::uint64_t term, ServerId candidate) const;
    bool elects(const Servers& votes, const Node& log) const;
    void keeps_acknowledged(const Stamp& stamp, const Node& log);
    ServerId electable_without(const Node& entry) const;
    Servers would_vote_for(const Node& log) const;
    void must_survive(const Stamp& stamp, const Node& entry, const std::string& deed);
    void settle();

    const scenario::Resolved& settings_;
    const bool members_at_commit_;
    LogTree tree_;
    std::vector<Known> servers_;               ///< by id
    std::map<std::uint64_t, Leader> leaders_;  ///< by term
    const Node* committed_;
    const Node* settled_;
    std::map<Index, std::uint64_t> states_{{0, 0}};
    properties::LedgerPage& ledger_;
    bool sees_sent_votes_ = false;
    bool disks_are_honest_ = true;
    bool leaders_showed_changes_ = true;
};

}  // namespace lockstep::raft_kit
