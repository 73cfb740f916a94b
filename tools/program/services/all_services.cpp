#include "tools/program/services/all_services.hpp"

#include "harness/built_in.hpp"
#include "harness/models/models.hpp"
#include "scenarios/services/adversary/adversary_engine.hpp"
#include "scenarios/services/lockstepd/lockstepd_service.hpp"

void lockstep::services::add_all_services() {
    add_models();
    harness::add_built_in(lockstepd_entry());
    add_adversary();
}
