#include "tests/testing/reports.hpp"

#include <algorithm>
#include <stdexcept>
#include <vector>

namespace lockstep::test::workers {
namespace {

Test short_calm() {
    return Test("calm").set("run.faults_for", "10s");
}

CheckResult judged(const Test& test) {
    return test.run(1).check(NoLostGrant());
}

Test::Condition balance_below(int limit) {
    return [=](const State& s) { return s.value("balance") < limit; };
}

}  // namespace

TEST_CASE("promises: each kind can hold and fail, whatever the matcher asks") {
    const Test test = short_calm().workers(2, write_without_token(true));
    CHECK(judged(test.always("small", balance_below(1'000))));
    expect(judged(test.always("small", balance_below(3))), Violated, {"\"small\"", "balance = 3"});
    const auto grown = [](const State& s) { return s.value("balance") > 3; };
    CHECK(judged(test.at_end("grown", grown)));
    expect(judged(test.at_end("small", balance_below(3))), Violated, {"final state"});
    CHECK(judged(test.sometimes("small", balance_below(3))));
    expect(judged(test.sometimes("in debt", balance_below(0))), NotExercised, {"in debt"});
}

TEST_CASE("promises: a call can fail while the lock is held, and the story shows it", "[long]") {
    const auto turn = [](Worker& me) {
        auto lock = me.locks().acquire("jobs");
        if (!lock) return;
        auto done = me.store().read("done", lock->token());
        if (!done || *done == 8) return;
        const std::string job = "job " + std::to_string(*done);
        me.call(job, job);
        me.store().write("done", *done + 1, lock->token());
    };
    const auto all_ran = [](const State& s) { return s.value("done") <= std::ssize(s.effects()); };
    expect(
        Test("chaos").workers(3, turn).at_end("all ran", all_ran).explore(100).check(NoViolation()),
        Violated, {"gets no answer about job"});
}

TEST_CASE("promises: what no run exercised does not pass") {
    const Test test = short_calm().workers(2, write_without_token(true));
    const auto misspelt = [](const State& s) { return s.value("balanse") >= 0; };
    expect(judged(test.always("solvent", misspelt)), NotExercised, {"solvent", "keys"});
    expect(test.run(1).check(Holds("unknown")), NotExercised, {"unknown"});
    expect(test.run(1).check(Holds("LOCK-3")), NotExercised, {"LOCK-3"});
    expect(judged(test.fault("kind=pause aim=holder at=0s for=1ms").set("run.exact_times", "true")),
           NotExercised, {"no fault"});
    expect(judged(short_calm().workers(2, [](Worker&) {})), NotExercised, {"got the lock"});
    expect(short_calm().workers(1, write_without_token(true)).run(1).check(NoLostUpdate()),
           NotExercised, {"two workers"});
}

TEST_CASE("promises: a crash loses the worker's memory, even if its code catches everything") {
    using Turns = std::vector<int>;
    const auto turn = [count = 0](Worker& me) mutable {
        me.shared<Turns>().push_back(++count);
        try {
            auto lock = me.locks().acquire("job");
            me.sleep(5s);
        } catch (...) {
            me.store().write("written after the crash", 1);
        }
    };
    const auto began_twice = [](const State& s) {
        return std::ranges::count(s.shared<Turns>(), 1) == 2 && s.keys().empty();
    };
    const Test test = short_calm().workers(1, turn).at_end("began twice", began_twice);
    CHECK_THAT(test.fault("kind=crash-kill aim=holder at=4s for=1s").explore(3), NoViolation());
    CHECK(judged(test).kind() == Violated);
}

TEST_CASE("promises: a worker's checks and exceptions fail the test") {
    const auto under_lock = [](const Test::Turn& work) {
        return short_calm().workers(1, [=](Worker& me) {
            if (auto lock = me.locks().acquire("job")) work(me);
        });
    };
    CHECK_THAT(under_lock([](Worker& me) { me.check("fine", true); }).run(1), Holds("fine"));
    expect(judged(under_lock([](Worker& me) { me.check("fine", false); })), Violated, {"\"fine\""});
    expect(judged(under_lock([](Worker&) { throw 1; })), Violated, {"not derived"});
    expect(judged(under_lock([](Worker& me) {
               while (!me.stopping()) {
               }
           })),
           Violated, {"never waits"});
    expect(judged(under_lock([](Worker&) { throw std::runtime_error("no funds"); })), Violated,
           {"worker-a throws an exception: no funds"});
    expect(judged(under_lock([](Worker& me) { auto again = me.locks().acquire("job"); })), Violated,
           {"still holds that lock"});
    expect(judged(under_lock([](Worker& me) {
               me.store().write("owner", "me");
               me.store().read("owner");
           })),
           Violated, {"owner was written with another type"});
}

TEST_CASE("promises: a wrong test says what is wrong") {
    const Test test = short_calm().workers(2, write_without_token(true));
    expect(judged(Test("choas")), Invalid, {"choas", "chaos"});
    expect(judged(test.set("cluster.servers", "0")), Invalid, {"cluster.servers"});
    expect(judged(test.set("workload.kind", "herd")), Invalid, {"workload.kind"});
    expect(judged(test.fault("kind=pause aim=nobody at=1s for=1s")), Invalid, {"nobody"});
    expect(judged(test.workers(0, {})), Invalid, {"workers(0"});
    expect(test.explore(0).check(NoViolation()), Invalid, {"one seed"});
    int outside = 0;
    expect(judged(test.workers(1, [&](Worker& me) { me.store().write("n", ++outside); })), Invalid,
           {"seed 1 does not repeat"});
}

}  // namespace lockstep::test::workers
