#include <lockstep/catch2.hpp>

using namespace std::chrono_literals;

void lead(lockstep::Worker& me) {
    auto lock = me.locks().campaign("controller", me.name());
    if (!lock) return;
    auto controller = me.spawn([&me, token = lock->token(), stop = lock->stop_token()] {
        while (!stop.stop_requested() && !me.stopping()) {
            me.store().overwrite("webhook", me.name(), token);
            me.sleep(5s);
        }
    });
    controller.join();
}

TEST_CASE("an old leader's controller does no harm") {
    CHECK_THAT(lockstep::Test().workers(2, lead).verify(), lockstep::MutualExclusion());
}
