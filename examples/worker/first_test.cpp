#include <lockstep/catch2.hpp>

using namespace std::chrono_literals;
using lockstep::MutualExclusion, lockstep::NoLostUpdate;

TEST_CASE("no payment is lost") {
    auto world = lockstep::Test().workers(3, [](lockstep::Worker& me) {
        auto lock = me.locks().acquire("account");  // released at the end of the scope
        if (!lock) return;
        auto balance = me.store().read("balance", lock->token());
        me.sleep(200ms);
        if (balance && lock->held()) me.store().write("balance", *balance + 1, lock->token());
    });
    CHECK_THAT(world.verify(), MutualExclusion() && NoLostUpdate());
}
