#pragma once

#include "core/raft/replica.hpp"
#include "tools/adversary/by_index.hpp"
#include "tools/adversary/log_disk.hpp"
#include "tools/adversary/stage.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace lockstep::adversary::kinds {
inline const Promise entries_lost{Raft7, "entries-lost", harms::forgets,
                                  "a restart that does not bring back all synced entries"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

/// Judges each promise of one Raft group at the moment when a replica makes it.
///
/// A replica only says what it claims: that it leads, which log it has, and what is committed. The
/// evidence comes from the disks, and from the messages that were really sent and received.
class RaftChecker {
public:
    /// `founders` are the first members of the group, and each starts with `first` on its disk.
    /// `disks` has the disks of n1, n2 and so on.
    RaftChecker(Stage& stage, std::uint32_t group, const raft::Stored& first, Servers founders,
                std::vector<LogDisk*> disks);

    /// Call this when a replica's file has been read, before the replica exists.
    void on_opened(NodeId id, const raft::Stored& stored);
    /// Call this when the event has been told. It serves only for clues.
    void on_event(NodeId id, const events::Event& event);
    /// Call this before the replica receives the message. `sent` is the step that sent it.
    void on_delivery(NodeId from, NodeId to, const raft::Replica& receiver,
                     const raft::Message& message, std::uint64_t sent);
    /// Call this after each step of a replica, before its messages are judged.
    void on_step(NodeId id, const raft::Replica& replica, std::span<const raft::Persist> writes);
    /// Checks that a power loss would still keep what the replica has acknowledged.
    void check_disk(NodeId id);

    // sent_claims.cpp. The table in sent_kinds.hpp calls the first five.
    void check_candidacy(NodeId from, const raft::VoteRequest& request);
    void check_vote(NodeId from, NodeId to, const raft::VoteReply& vote);
    void check_append(NodeId from, const raft::AppendRequest& request);
    void check_snapshot(NodeId from, const raft::Snapshot& snapshot);
    void check_acknowledgement(NodeId from, NodeId to, Term term, LogIndex index);
    /// In its last step, the server has confirmed that it still led after the step `asked`. `deed`
    /// says how, as in "renews a lease". Unless it `has_waited`, it cannot have asked the others.
    /// It then relies on something else, and only the outcome is judged.
    void check_confirmation(NodeId id, std::uint64_t requested, bool has_waited,
                            std::string_view deed);

    std::uint64_t committed() const { return committed_.size() - 1; }
    const raft::Entry& committed_entry(std::uint64_t index) const {
        return committed_.at(index).made->entry;
    }
    /// True if a majority has answered this server, as the leader of its latest term, with
    /// messages that were sent after `step`.
    bool is_confirmed(NodeId leader, std::uint64_t step) const;
    /// True if that holds for any leader, or if a leader has confirmed a later question.
    bool any_confirmed(std::uint64_t step) const { return confirmed_ > step; }
    /// Returns when the server last built its state from a snapshot, and from which entry's.
    std::optional<std::pair<Moment, LogIndex>> last_snapshot_load(NodeId id) const {
        return seen_.at(id.value).loaded;
    }
    /// True if no power loss could take the entry from the server.
    bool keeps(NodeId id, LogIndex index, Term term);

private:
    static constexpr std::size_t ids = scenario::limits::servers + 1;

    /// An entry that some leader has made.
    struct Made {
        raft::Entry entry;
        Servers voters = 0;       ///< in a log that ends with this entry
        LogIndex voters_since{};  ///< zero for the founders
    };
    struct Reign {
        NodeId leader;
        Moment elected{};
        /// The leader's log, by index. Every log that ends in this term is a prefix of it.
        ByIndex<const Made*> log{};
        std::array<NodeId, ids> votes{};
        /// When each server sent the latest answer that the leader has received.
        std::array<std::uint64_t, ids> heard{};
        std::uint64_t confirmed = 0;  ///< a majority of `heard` is this late
    };
    struct Commit {
        const Made* made;
        Term known_in;
        Servers keepers = 0;  ///< they had it on their disks, among the voters of `among`
        Servers among = 0;
    };
    struct Candidacy {
        bool deserves = false;                ///< a request has come with a log that was new enough
        std::pair<Term, LogIndex> offered{};  ///< the end of the log in the last request
        std::pair<Term, LogIndex> own{};      ///< the end of the voter's log then
    };
    /// What is remembered of a server, across its lives.
    struct Seen {
        Term term{};  ///< after its previous step, like the next three
        std::pair<Term, LogIndex> last{};
        LogIndex commit{};
        Servers voters = 0;
        Term led{};
        Term term_before{};  ///< its previous step
        std::pair<Term, LogIndex> acknowledged{};
        raft::HardState vote{};
        Moment voted{};  ///< when it gave `vote`
        Moment sent_acknowledgement{};
        Moment log_replaced{};  ///< by its last restart, truncation or snapshot from a leader
        const char* replaced_by = nullptr;
        std::optional<std::pair<Moment, LogIndex>> loaded{};  ///< see last_snapshot_load()
        /// By candidate, term and pre-vote.
        std::map<std::tuple<NodeId, Term, bool>, Candidacy> candidacies{};
    };

    Seen& seen(NodeId id) { return seen_.at(id.value); }
    Reign& reign(Term term) { return reigns_[term.value]; }
    const Made* find(LogIndex index, Term term) const;
    const Made& entry_of(NodeId id, const raft::Replica& replica, LogIndex index);
    bool contains(const raft::wal::Promises& log, LogIndex index, Term term) const;

    void on_elected(NodeId id, const raft::Replica& replica);
    void learn_entries(NodeId id, const raft::Replica& replica,
                       std::span<const raft::Persist> writes);
    void check_log(NodeId id, const raft::Stored& stored, LogIndex from);
    void check_change(NodeId id, const Made& before, const Made& change);
    void on_commit(NodeId id, const raft::Replica& replica, Servers voters);
    void count_answers(NodeId id, Servers voters);
    void on_vote(NodeId id, raft::HardState vote);
    Clue clue_of_loss(NodeId id, const raft::wal::Promises& left, Moment promised) const;
    Clue clue_of_members(NodeId id) const;
    Clue clue_of_other_entry(NodeId id) const;
    void check_kept(NodeId id, const raft::wal::Promises& left, bool restarted);

    Stage& stage_;
    const std::uint32_t group_;
    const Servers founders_;
    const LogIndex first_;  ///< each log begins after this entry
    const std::vector<LogDisk*> disks_;
    std::deque<Made> made_;
    std::map<std::uint64_t, Reign> reigns_;  ///< by term
    ByIndex<Commit> committed_;
    std::array<Seen, ids> seen_{};
    std::uint64_t confirmed_ = 0;
};

}  // namespace lockstep::adversary
