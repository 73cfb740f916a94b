#pragma once

#include "core/client/client.hpp"
#include "core/server/frame.hpp"
#include "core/server/server.hpp"
#include "core/wire/messages.hpp"

/// Inputs that must change nothing, such as those of a broken peer or of another cluster. Each
/// function draws one from the time, gives it to a running state machine, and asserts that it had
/// no effect.
namespace lockstep::test {

void deliver_stray(server::Server& server, const raft::Config& config, LocalTime now);
/// The stray is a garbled copy of `reply`, which the client is about to get.
void deliver_stray(client::Client& client, NodeId from, wire::RequestReply reply, LocalTime now);
void deliver_stray(client::Client& client, NodeId from, wire::KeepAliveReply reply, LocalTime now);

/// Asserts that `own` would refuse the frame from another version, cluster or group.
void forge_frame(const server::Frame& frame, const raft::Identity& own, LocalTime now);
/// Writes a log file of this state, and asserts that recovery refuses a damaged copy of it.
void damage_file(const raft::Stored& stored, LocalTime now);

/// Asserts that each field of the message survives its codec. Writer, reader and printer share one
/// list of fields, so none of them notices that a field is missing there.
void check_round_trip(const wire::Request& message);
void check_round_trip(const wire::Reply& message);
void check_round_trip(const wire::ResourceRequest& message);
void check_round_trip(const wire::ResourceReply& message);

}  // namespace lockstep::test
