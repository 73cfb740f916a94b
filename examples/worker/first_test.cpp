#include "catch.hpp"
#include <lockstep/testing.hpp>

using namespace std::chrono_literals;
using lockstep::MutualExclusion, lockstep::NoLostGrant, lockstep::NoLostUpdate;

TEST_CASE("no payment is lost") {
    auto world = lockstep::Test("chaos").workers(3, [](lockstep::Worker& me) {
        auto lock = me.locks().acquire("account");  // released at the end of the scope
        if (!lock) return;
        auto balance = me.store().read("balance", lock->token());
        me.sleep(200ms);
        if (balance && lock->held()) me.store().write("balance", *balance + 1, lock->token());
    });
    CHECK_THAT(world.explore(500), MutualExclusion() && NoLostGrant() && NoLostUpdate());
}
