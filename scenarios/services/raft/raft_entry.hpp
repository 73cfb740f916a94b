#pragma once

#include "scenarios/world/service_rules.hpp"

namespace lockstep::services {

/// The core with its embedded client. Every program has this service.
world::BuiltInService raft_entry();

}  // namespace lockstep::services
