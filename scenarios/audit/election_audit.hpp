#pragma once

#include "core/server/server.hpp"

#include <set>

namespace lockstep::audit {

/// Asserts that a replica votes, counts votes and sets its election timer as Raft prescribes.
class ElectionAudit {
public:
    /// The replica must have started at `now`.
    ElectionAudit(const raft::Replica& replica, const raft::Config& config, LocalTime now);

    void before(const server::Input& input, LocalTime now);
    void after(const server::Effects& effects, LocalTime now);

private:
    /// What the input of this step must cause.
    struct Expected {
        NodeId from;
        std::optional<bool> vote;  ///< the answer to `from`
        bool pre = false;
        bool follows = false;  ///< `from`
        bool full_timeout = false;
        bool same_timer = false;
        bool takes_over = false;
        bool timed_out = false;
        Duration gives_way;   ///< the replica waits this long for the campaign of `from`
        bool counts = false;  ///< the vote of `from`
    };

    void expect(const raft::VoteRequest& request, LocalTime now);
    void expect(const raft::VoteReply& reply, LocalTime now);
    void expect(const auto& message, LocalTime now);
    void check_vote(const server::Effects& effects) const;
    void check_count();
    void check_campaign(LocalTime now) const;
    void check_timer(LocalTime now) const;

    const raft::Replica& replica_;
    const raft::Config& config_;
    Expected expected_;
    Term term_;             ///< before this step
    LocalTime wake_at_;     ///< likewise
    std::size_t role_ = 0;  ///< likewise
    Term pre_voted_;        ///< the highest term of a granted pre-vote
    PersistId written_;
    PersistId durable_;
    LocalTime syncs_since_;
    Duration sync_;                                ///< how long the last one took
    std::set<NodeId> votes_;                       ///< of others, in the current campaign
    std::pair<Term, std::uint64_t> newest_round_;  ///< that a leader has sent
    LocalTime heard_at_;                           ///< that round
};

}  // namespace lockstep::audit
