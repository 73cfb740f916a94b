#pragma once

#include "core/etcd/messages.hpp"
#include "scenarios/world/reporting.hpp"

namespace lockstep::services::etcd_model {

/// Notes a client's request and etcd's response, for the story of a failure. A request that can
/// decide who holds a lock is a NoteKind::Answer, and the parts of a renewal are a Detail.
void note_exchange(world::Reporter& reporter, sim::ProcessId client, const etcd::Request& request,
                   const etcd::Response& response);

}  // namespace lockstep::services::etcd_model
