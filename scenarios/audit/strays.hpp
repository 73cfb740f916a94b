#pragma once

#include "core/client/client.hpp"
#include "core/server/frame.hpp"
#include "core/server/server.hpp"

/// Inputs that must change nothing, such as those of a broken peer or of another cluster. Each
/// function draws one, gives it to the running state machine, and asserts that it had no effect.
namespace lockstep::audit {

void deliver_stray(server::Server& server, const raft::Config& config, LocalTime now);
/// The stray is a garbled copy of `reply`, which the client is about to get.
void deliver_stray(client::Client& client, NodeId from, wire::RequestReply reply, LocalTime now,
                   bool named_locks = false);
/// Sometimes asserts that `own` would refuse the frame from another version, cluster or group.
void forge_frame(const server::Frame& frame, const raft::Identity& own, LocalTime now);

/// Writes a log file of this state, and asserts that recovery refuses a damaged copy of it.
void damage_file(const raft::Stored& stored, LocalTime now);

}  // namespace lockstep::audit
