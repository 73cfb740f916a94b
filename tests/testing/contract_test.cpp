// tests/serve/client_cases.cpp runs the same suite against real servers.
#include "tests/testing/contract.hpp"

#include "tests/support/effort.hpp"
#include "tests/testing/reports.hpp"

#include <vector>

namespace lockstep::test::workers {
namespace {

contract::Rig rig_of(Worker& me) {
    return {me.locks(), [&me](const char* promise, bool holds) { me.check(promise, holds); },
            [&me](std::chrono::milliseconds time) { me.sleep(time); },
            [&me](const auto& use) { use(me.shared<contract::Record>()); }};
}

/// The ideal service, Lockstep's core, and the logic of the real client.
std::vector<Runs> all_implementations(const Test::Turn& turn, std::uint64_t seeds) {
    const Test test = Test().workers(2, turn);
    const Test library = Test("chaos-on-lockstepd").set("service_settings.client", "library");
    // A frozen clock breaks what the contract assumes.
    return {test.verify({.turns = 2, .faults = 0, .random_runs = few_or_all(50, 500)}),
            test.set("swarm.break_clocks", "false").explore(seeds),
            library.set("swarm.break_clocks", "false").workers(2, turn).explore(seeds)};
}

}  // namespace

TEST_CASE("contract: each implementation keeps it") {
    const auto turn = [observed = no_token](Worker& me) mutable {
        contract::take_turn(rig_of(me), me.new_id(), observed);
    };
    for (const Runs& runs : all_implementations(turn, few_or_all(3U, 10U)))
        CHECK_THAT(runs, Holds("a holder is the latest") && Holds("an observer sees the value") &&
                             Holds("a release ends the grant"));
    for (const Runs& runs : all_implementations(
             [](Worker& me) {
                 contract::check_names(rig_of(me)), me.store().overwrite(me.name(), 1);
             },
             few_or_all(1U, 4U)))
        CHECK_THAT(runs, Holds("a bad name throws") && Holds("a good name works"));
}

TEST_CASE("contract: a test loses the outer lock while it waits for the inner one") {
    const auto turn = [](Worker& me) {
        if (me.name() == "worker-a") {
            if (auto inner = me.locks().acquire("inner")) me.sleep(2s);
            return;
        }
        auto outer = me.locks().acquire("outer");
        if (!outer || !outer->held()) return;
        auto inner = me.locks().acquire("inner");
        if (inner && inner->held()) me.check("has both", outer->held());
    };
    const Test test = Test().workers(2, turn);
    CHECK(test.verify().check(Holds("has both")).kind() == Violated);
    CHECK(test.explore(200).check(Holds("has both")).kind() == Violated);
}

TEST_CASE("contract: in a test, a release and a second grant take time, and a stop comes late") {
    const auto fails = [](const std::function<bool(Worker&, Lock&)>& belief, bool in_explore) {
        const Test test = Test().workers(2, [=](Worker& me) {
            auto lock = me.locks().acquire("job");
            if (lock) me.sleep(1s), me.check("belief", belief(me, *lock));
        });
        CHECK(test.verify().check(Holds("belief")).kind() == Violated);
        if (in_explore) CHECK(test.explore(50).check(Holds("belief")).kind() == Violated);
    };
    fails(
        [](Worker& me, Lock& lock) {
            const auto before = me.now();
            lock.release();
            return me.now() - before < 1s;
        },
        true);
    fails([](Worker& me, Lock& lock) { return lock.held() || me.locks().acquire("job", 0s); },
          true);
    fails(
        [](Worker& me, Lock& lock) {
            const std::stop_token stop = lock.stop_token();
            me.sleep(1s);
            return lock.held() || stop.stop_requested();
        },
        false);
}

TEST_CASE("contract: a lock can be lost right after its grant, so a stopwatch proves nothing") {
    const Test test = Test().workers(2, [](Worker& me) {
        const auto asked = me.now();
        auto lock = me.locks().acquire("job");
        if (!lock) return;
        me.sleep(1s);
        const bool is_held = lock->held();
        if (me.now() - asked < 2s) me.check("still held", is_held);
    });
    CHECK(test.verify().check(Holds("still held")).kind() == Violated);
    expect(test.verify({.faults = 1, .random_runs = 50}).check(Holds("still held")), Held,
           {"No grant ended within half a lease"});
}

TEST_CASE("contract: an observer that is cut off gets no answer") {
    const auto observe = [](Worker& me) {
        auto lock = me.locks().acquire("other");
        while (!me.stopping()) {
            const auto asked = me.now();
            (void)me.locks().observe("job", 1);
            me.check("answers soon", me.now() - asked < 20s);
        }
    };
    const Test test = Test("calm").workers(1, observe);
    CHECK_THAT(test.run(1), Holds("answers soon"));
    const auto result =
        test.fault("kind=cut aim=worker-a at=20s for=40s").run(1).check(Holds("answers soon"));
    CHECK(result.kind() == Violated);
}

}  // namespace lockstep::test::workers
