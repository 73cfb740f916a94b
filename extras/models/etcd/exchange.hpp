#pragma once

#include "core/etcd/messages.hpp"
#include "extras/models/etcd/library_scene.hpp"
#include "scenarios/world/reporting.hpp"

namespace lockstep::models::etcd_model {

/// Notes a client's request and etcd's response, for the story of a failure. A request that can
/// decide who holds a lock is a NoteKind::Answer, and the parts of a renewal are a Detail.
void note_exchange(world::Reporter& reporter, sim::ProcessId client, const etcd::Request& request,
                   const etcd::Response& response);

/// Says who has ended a key or a record, and how: "the key of worker-a expired with its lease".
std::string how_it_ended(LibraryScene& scene, const kv::Change& removal);

}  // namespace lockstep::models::etcd_model
