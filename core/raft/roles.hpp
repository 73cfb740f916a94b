#pragma once

#include "core/raft/progress.hpp"
#include "core/raft/quorum.hpp"
#include "core/raft/types.hpp"

#include <cstdint>
#include <span>
#include <variant>
#include <vector>

/// The roles of a replica. The data of a role exists only while the replica has that role.
namespace lockstep::raft {

struct Follower {
    NodeId leader;       ///< zero: not known
    LocalTime heard_at;  ///< when the leader was last heard, if it is known
    Duration timeout;
    LocalTime deadline;
};

/// Asks the other members whether it could win an election, before it disturbs them with a new term
/// (§9.6).
struct PreCandidate {
    MemberSet granted;
    LocalTime deadline;
};

struct Candidate {
    MemberSet granted;  ///< includes its own vote once that is durable
    LocalTime deadline;
    Duration timeout{};  ///< begins again when its own vote is durable
};

struct Leader {
    /// A request to confirm leadership. It is answered when a majority has acknowledged `round` or
    /// a later round.
    struct Asked {
        std::uint64_t context;
        std::uint64_t round;
        LogIndex read_index;
    };
    std::vector<Peer> peers;  ///< voters first, then learners
    LocalTime heartbeat_due;
    LogIndex opening;               ///< index of this term's first entry
    std::uint64_t round = 0;        ///< last round that was sent
    std::uint64_t round_acked = 0;  ///< last round that a quorum has acknowledged
    std::vector<Asked> asked;       ///< in ascending order of round
    /// When the next commit last came closer, or nothing was left to commit.
    LocalTime advanced_at{};
    std::size_t voting = 0;  ///< how many of the peers vote
    /// The commit index at `sampled_at`, which is at most an election timeout ago.
    LogIndex committed_lately{};
    LocalTime sampled_at{};
    NodeId successor{};  ///< while this is not zero, the leader appends nothing
    LocalTime transfer_until{};

    std::span<const Peer> voters() const { return {peers.data(), voting}; }
};

using Role = std::variant<Follower, PreCandidate, Candidate, Leader>;

}  // namespace lockstep::raft
