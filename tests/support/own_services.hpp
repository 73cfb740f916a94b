#pragma once

#include "harness/services/built_in.hpp"
#include "scenarios/services/lockstepd/lockstepd_service.hpp"
#include "tools/adversary/adversary_engine.hpp"

namespace lockstep::test {

/// Adds the services that only the program `lockstep` has.
inline void add_own_services() {
    harness::add_built_in(services::lockstepd_entry());
    adversary::add_adversary();
}

}  // namespace lockstep::test
