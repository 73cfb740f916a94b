#include "tools/program/services/all_services.hpp"

#include "extras/models/models.hpp"
#include "harness/services/built_in.hpp"
#include "scenarios/services/lockstepd/lockstepd_service.hpp"
#include "tools/adversary/adversary_engine.hpp"

void lockstep::program::add_all_services() {
    models::add_models();
    harness::add_built_in(services::lockstepd_entry());
    adversary::add_adversary();
}
