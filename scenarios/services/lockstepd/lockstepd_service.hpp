#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"
#include "scenarios/world/service_rules.hpp"

#include <memory>

/// The logic of the real server: each simulated server runs node::Node, and clients speak HTTP.
namespace lockstep::services {

std::unique_ptr<world::Service> make_lockstepd(const scenario::Resolved& settings,
                                               world::Recorder& recorder);
world::ServiceFace lockstepd_face();
world::BuiltInService lockstepd_entry();

}  // namespace lockstep::services
