#include "tests/support/effort.hpp"
#include "tests/testing/reports.hpp"

#include <array>

namespace lockstep::test::workers {
namespace {

struct Mistake {
    Test::Turn (*worker)(bool repaired);
    const char* cause;
};
constexpr std::array<Mistake, 6> mistakes{{
    {write_without_token, "The write had no fencing token"},
    {value_kept, "kept its value of balance from an earlier grant of account"},
    {read_before_acquire, "read balance before it acquired account"},
    {release_before_confirmation, "released account before its write was confirmed"},
    {payment_repeated, "without an idempotency key"},
    {opposite_orders, "take these locks in different orders"},
}};

}  // namespace

TEST_CASE("mistakes: each is found, shrunk and explained", "[long]") {
    for (const Mistake& mistake : mistakes)
        expect(Test("chaos").workers(3, mistake.worker(false)).explore(500).check(all_three()),
               Violated,
               {mistake.cause, "shrunk", "LOCKSTEP_SEED=", "'mistakes: each is found\\, shrunk"});
}

TEST_CASE("mistakes: each fails and its repair passes") {
    for (const Mistake& mistake : every_nth_or_all(2, mistakes)) {
        INFO(mistake.cause);
        const Runs wrong = Test("chaos").workers(3, mistake.worker(false)).explore(500);
        CHECK(wrong.check(all_three()).kind() == Violated);
        CHECK_THAT(Test("chaos")
                       .workers(3, mistake.worker(true))
                       .harmless("pay order")
                       .explore(few_or_all(3U, 10U)),
                   all_three() && NoViolation());
    }
}

TEST_CASE("mistakes: the advice names what let a late write through") {
    const Test paused = Test("pause-past-lease").workers(2, write_without_token(true));
    CHECK_THAT(paused.run(1), all_three());
    expect(paused.set("resource.fencing", "none").run(1).check(NoLostUpdate()), Violated,
           {"resource.fencing"});
    const Runs on_redis = paused.set("service", "redis").run(1);
    expect(on_redis.check(MutualExclusion()), Violated, {"both believe that they hold account"});
    expect(on_redis.check(NoLostUpdate()), Violated, {"redis has no fencing tokens"});
}

TEST_CASE("mistakes: one key under two locks loses updates") {
    const auto turn = [](Worker& me) {
        auto lock = me.locks().acquire(me.name());
        auto count = me.store().read("count");
        me.sleep(200ms);
        if (lock && count) me.store().write("count", *count + 1);
    };
    const Runs runs = Test("calm").workers(2, turn).run(1);
    expect(runs.check(NoLostUpdate()), Violated, {"two different locks"});
    expect(runs.check(MutualExclusion()), NotExercised, {"no two workers"});
}

TEST_CASE("mistakes: one idempotency key for two effects loses the second") {
    const auto turn = [](Worker& me) {
        if (auto lock = me.locks().acquire("account")) me.call("pay " + me.new_id(), me.name());
    };
    expect(Test("calm").workers(1, turn).run(1).check(NoLostUpdate()), Violated,
           {"did not happen"});
}

TEST_CASE("mistakes: a leader may keep its lock for ever, and overwrite what it has read before") {
    const auto lead = [](Worker& me) {
        me.store().read<std::string>("leader");
        auto lock = me.locks().acquire("leader");
        while (lock && lock->held()) {
            me.store().overwrite("leader", me.name(), lock->token());
            me.sleep(1s);
        }
    };
    const Test test = Test("chaos").workers(3, lead);
    CHECK_THAT(test.explore(few_or_all(3U, 10U)), MutualExclusion() && NoViolation());
    const auto elected = [](const State& s) { return !s.value<std::string>("leader").empty(); };
    const Test calm = few_or_all(Test("calm").set("cluster.servers", "1"), Test("calm"));
    expect(calm.workers(1, lead).at_end("elected", elected).run(1).check(NoViolation()), Violated,
           {"me.stopping()"});
}

TEST_CASE("mistakes: retries with a time limit do not hide a deadlock") {
    for (const bool lets_go : {false, true}) {
        const auto turn = [=](Worker& me) {
            const bool forwards = me.name() == "worker-a";
            auto first = me.locks().acquire(forwards ? "a" : "b");
            me.sleep(1s);
            while (!me.locks().acquire(forwards ? "b" : "a", 2s) && !lets_go) me.sleep(100ms);
        };
        expect(Test("calm").workers(2, turn).run(1).check(NoViolation()), lets_go ? Held : Violated,
               {});
    }
}

TEST_CASE("mistakes: a worker that starts with a reset loses updates") {
    const auto turn = [first = true](Worker& me) mutable {
        if (auto lock = me.locks().acquire("account"); lock && first)
            me.store().write("balance", 0, lock->token());
        first = false;
        write_without_token(true)(me);
    };
    const Test test =
        Test("calm").workers(1, turn).fault("kind=crash-kill aim=worker-a at=9s for=1s");
    expect(test.run(1).check(NoLostUpdate()), Violated, {"since its start"});
}

TEST_CASE("mistakes: a lock that is dropped at once guards nothing") {
    const auto turn = [](Worker& me) {
        if (me.locks().acquire("leader")) me.store().overwrite("leader", me.name());
    };
    expect(Test("calm").workers(4, turn).run(1).check(MutualExclusion()), NotExercised,
           {"in a variable"});
}

TEST_CASE("mistakes: a worker's own status needs no token") {
    const auto turn = [](Worker& me) {
        auto lock = me.locks().acquire("leader");
        me.store().read("status/worker-a");
        me.store().overwrite("status/" + me.name(), 1);
    };
    CHECK_THAT(Test("pause-past-lease").workers(2, turn).run(1), MutualExclusion());
}

TEST_CASE("mistakes: a worker runs on the client of etcd") {
    const Test test = Test("etcd-library").workers(3, write_without_token(true));
    CHECK_THAT(test.explore(20), MutualExclusion() && NoLostUpdate());
}

TEST_CASE("mistakes: one setting changes the service", "[long]") {
    const Test test = Test("chaos").workers(3, write_without_token(true));
    for (const char* service : {"lockstepd", "etcd", "zookeeper"})
        CHECK_THAT(test.set("service", service).explore(30), MutualExclusion() && NoLostUpdate());
    for (const char* service : {"redis", "redlock", "kubernetes"})
        CHECK(test.set("service", service).explore(200).check(NoLostUpdate()).kind() == Violated);
}

}  // namespace lockstep::test::workers
