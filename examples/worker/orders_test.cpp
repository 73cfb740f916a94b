#include <lockstep/catch2.hpp>
#include "orders.hpp"

TEST_CASE("each order is shipped once") {
    CHECK_THAT(orders().verify(), lockstep::NoLostUpdate());
    CHECK_THAT(orders().explore(200), lockstep::NoLostUpdate() && lockstep::NoLostGrant());
}

TEST_CASE("on Redis, a paused worker sets the count back") {
    const auto runs = orders().set("service", "redis").explore(200);
    CHECK((runs.check(lockstep::NoLostUpdate()).kind() == lockstep::CheckResult::Kind::Violated));
}
