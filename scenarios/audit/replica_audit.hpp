#pragma once

#include "core/server/server.hpp"

#include <array>

namespace lockstep::audit {

/// Asserts that a replica leaves no work undone in a step: it stores what changed, answers its
/// peers, sends what they lack, and commits what a majority has. Timeouts and heartbeats repair
/// most such omissions, so clients would only see a slower service.
class ReplicaAudit {
public:
    ReplicaAudit(const raft::Replica& replica, const raft::Config& config);

    void before(const server::Input& input);
    void after(const server::Effects& effects, LocalTime now);

private:
    /// The least that must be true after this step, because of its input.
    struct Expected {
        Term term;
        LogIndex commit;
        NodeId peer;
        LogIndex match;                          ///< of `peer`
        std::uint64_t round = 0;                 ///< that `peer` has acknowledged
        LogIndex next;                           ///< of `peer`, exactly; zero: any
        std::optional<raft::AppendReply> reply;  ///< if it is sent at once
        bool nothing_due = false;
        bool catches_up = false;  ///< `peer` lacked a committed entry, and now has them all
    };

    void expect(NodeId from, const raft::VoteRequest& request);
    void expect(NodeId from, const raft::VoteReply& reply);
    void expect(NodeId from, const raft::AppendRequest& request);
    void expect(NodeId from, const raft::AppendReply& reply);
    void expect(NodeId from, const raft::SnapshotRequest& request);
    void expect(NodeId from, const raft::SnapshotReply& reply);
    bool follows(NodeId from, Term term) const;
    void check_transfer(const raft::Leader& leader, const server::Effects& effects, LocalTime now);
    void check_sent(const raft::Send& send);
    void check_disk(const server::Effects& effects);
    void check_snapshot(NodeId to);
    void check_leader(const raft::Leader& leader, const server::Effects& effects) const;
    void check_progress(const raft::Leader& leader, LocalTime now);
    void check_sample(const raft::Leader& leader, LocalTime now);
    void check_confirmed(const raft::Leader& leader);
    void check_tail(LocalTime now) const;
    void check_peer(const raft::Peer& peer, bool new_round, const server::Effects& effects) const;

    const raft::Replica& replica_;
    const raft::Config& config_;
    Expected expected_;
    /// For each kind of message, one bit for each peer that waits for such a reply.
    std::array<std::uint64_t, std::variant_size_v<raft::Message>> owed_{};
    raft::HardState hard_;        ///< as the requests to the disk say
    LogIndex last_;               ///< likewise
    LogIndex base_;               ///< likewise
    std::uint64_t context_ = 0;   ///< of the newest request for a confirmation
    std::uint64_t progress_ = 0;  ///< changes when a commit comes closer
    LocalTime stuck_since_;
    LocalTime sampled_at_;
    std::uint64_t round_acked_ = 0;
    LogIndex oldest_;  ///< of the log, before this step
    LogIndex committed_lately_;
    std::uint64_t listening_ = 0;  ///< peers that answered since their last snapshot or reset
    PersistId written_;
    PersistId durable_;
    LogIndex commit_;               ///< before this step
    std::uint64_t round_ = 0;       ///< before this step
    bool successor_ready_ = false;  ///< before this step, it had the whole log
};

}  // namespace lockstep::audit
