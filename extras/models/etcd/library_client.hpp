#pragma once

#include "extras/models/etcd/library_scene.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

namespace lockstep::models::etcd_model {

/// A client with the decisions of lockstep::Client on etcd: core/holder above core/etcd.
std::unique_ptr<world::LockClient> make_library_client(sim::Process& process, LibraryScene& scene,
                                                       world::ClientSlot slot);

}  // namespace lockstep::models::etcd_model
