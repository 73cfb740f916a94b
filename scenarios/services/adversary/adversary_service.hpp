#pragma once

#include "scenarios/services/adversary/scheduler.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// The service `adversary`: Lockstep's own core under a scheduler that owns each message, sync and
/// clock (docs/adversary.md). It is an adversary::Scheduler, and has no simulated processes.
namespace lockstep::services {

std::unique_ptr<world::Service> make_adversary(const scenario::Resolved& settings,
                                               world::Recorder& recorder);
world::ServiceFace adversary_face();

}  // namespace lockstep::services
