#pragma once

#include "core/raft/replica.hpp"

namespace lockstep::audit {

/// Returns the answer that the replica owes an operator now. It is worked out from lists of
/// members and peers, without the replica's own functions for changes.
events::ChangeStatus expected_status(const raft::Replica& replica, const raft::Config& config,
                                     const raft::Change& change, LocalTime now);

/// Asserts that a leader has a peer for each other member, voters first.
void check_peers(const raft::Replica& replica, const raft::Config& config);

}  // namespace lockstep::audit
