#include "deposit.hpp"

#include <lockstep/catch2.hpp>

TEST_CASE("no deposit is lost") {
    auto world = lockstep::Test("chaos-on-lockstepd")
                     .set("service_settings.client", "library")  // decides as lockstep::Client does
                     .workers(3, [](lockstep::Worker& me) { deposit(me.locks(), me.store()); });
    CHECK_THAT(world.explore(100), lockstep::MutualExclusion() && lockstep::NoLostUpdate());
}
