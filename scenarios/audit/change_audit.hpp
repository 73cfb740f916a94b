#pragma once

#include "core/raft/replica.hpp"

namespace lockstep::audit {

/// Returns the answer that the replica owes an operator now. It is worked out from lists of
/// members and peers, without the replica's own functions for changes.
events::ChangeStatus expected_status(const raft::Replica& replica, const raft::Config& config,
                                     const raft::Change& change, LocalTime now);

/// Asserts that a leader has a peer for each other member, voters first.
void check_peers(const raft::Replica& replica, const raft::Config& config);

/// Asks a leader what it would say to a random change, and compares. Operators ask seldom.
void try_change(const raft::Replica& replica, const raft::Config& config, LocalTime now);

/// Asserts that the newest change of members keeps each earlier id, so that none is used again.
void check_retired(const raft::Replica& replica);

/// Asserts that groups are spread evenly over a random number of servers, and so are leaders.
void check_placement(Prng& luck);

}  // namespace lockstep::audit
