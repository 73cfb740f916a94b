#pragma once

#include "core/raft/replica.hpp"

namespace lockstep::node {

/// Returns what the leader would answer to the change, and changes nothing. This is a forecast: the
/// replica decides when it is asked.
events::ChangeStatus forecast(const raft::Replica& replica, const raft::Config& config,
                              const raft::Change& change, LocalTime now);

}  // namespace lockstep::node
