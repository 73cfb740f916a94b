#pragma once

#include "harness/built_in.hpp"
#include "scenarios/services/adversary/adversary_service.hpp"
#include "scenarios/services/lockstepd/lockstepd_service.hpp"

namespace lockstep::test {

/// Adds the services that only the program `lockstep` has.
inline void add_own_services() {
    harness::add_built_in("lockstepd", services::make_lockstepd, services::lockstepd_face());
    harness::add_built_in(services::adversary::service_name, services::make_adversary,
                          services::adversary_face());
}

}  // namespace lockstep::test
