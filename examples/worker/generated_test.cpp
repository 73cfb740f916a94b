#include <lockstep/catch2.hpp>
#include "orders.hpp"
#include <lockstep/rapidcheck.hpp>

namespace gen = lockstep::gen;

TEST_CASE("orders are safe with any cluster, lease and faults") {
    CHECK(rc::check([] {
        auto world = orders("calm").with(*gen::cluster()).with(*gen::lease()).with(*gen::faults());
        gen::require(world.run(*gen::seed()), lockstep::NoLostUpdate());
    }));
}
