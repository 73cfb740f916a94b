// remote, spawn, eventually and destructors, in both searches.
#include "tests/support/effort.hpp"
#include "tests/testing/cases.hpp"
#include "tests/testing/reports.hpp"

#include <array>
#include <map>
#include <memory>
#include <string>

namespace lockstep::test::workers {
namespace {

struct Counter {
    int count = 0;
};

const Bounds two_turns{.turns = 2, .faults = 1, .random_runs = few_or_all(50, 200)};

std::array<CheckResult, 2> both(const Test& test, const Promise& promise = NoViolation(),
                                std::uint64_t seeds = few_or_all(3U, 12U)) {
    return {test.verify(two_turns).check(promise), test.explore(seeds).check(promise)};
}

void expect_kind(const std::array<CheckResult, 2>& results, CheckResult::Kind kind) {
    for (const CheckResult& result : results) {
        if (result.kind() != kind) FAIL_CHECK(result);
    }
}

Test under_lock(const std::function<void(Worker&, Lock&)>& work) {
    return Test().workers(2, [=](Worker& me) {
        if (auto lock = me.locks().acquire("job")) work(me, *lock);
    });
}

}  // namespace

TEST_CASE("applications: a remote call meets each fate of a request") {
    struct Fates {
        int refused = 0;
        int lost_or_late = 0;
        int unanswered = 0;
        int late = 0;
    };
    struct Seen {
        std::set<std::string> ids;
    };
    const auto turn = [](Worker& me, Lock&) {
        const std::string id = me.new_id();
        const auto is_there = [&] {
            return me.remote<Seen>("look", [id](Seen& seen) { return seen.ids.contains(id); });
        };
        const Answer answer = me.remote<Seen>("add", [id](Seen& seen) { seen.ids.insert(id); });
        const Reply<bool> first = is_there();
        if (!first) return me.check("has a reason", first.refused != first.timed_out);
        if (!answer.timed_out) me.check("answers are true", *first == !answer.refused);
        Fates& fates = me.shared<Fates>();
        fates.refused += answer.refused ? 1 : 0;
        if (!answer.timed_out) return;
        ++(*first ? fates.unanswered : fates.lost_or_late);
        me.sleep(5s);
        if (!*first && is_there().value_or(false)) ++fates.late;
    };
    Test test = under_lock(turn);
    for (const auto& [name, fate] :
         {std::pair("refused", &Fates::refused), std::pair("lost", &Fates::lost_or_late),
          std::pair("unanswered", &Fates::unanswered), std::pair("late", &Fates::late)})
        test =
            test.sometimes(name, [at = fate](const State& s) { return s.shared<Fates>().*at > 0; });
    const Promise promise = Holds("answers are true") && Holds("has a reason");
    CHECK_THAT(test.verify(two_turns), promise);
    // Drawn faults need dozens of seeds to cause each fate.
    const Changes at_store{{"lease.ttl=2s", "workload.think=100ms..500ms"},
                           {"kind=disk-full aim=store at=3s for=3s",
                            "kind=delay aim=store direction=out extra=3s at=8s for=1500ms",
                            "kind=cut aim=store at=16s for=1500ms",
                            "kind=delay aim=store direction=in extra=3s at=24s for=600ms"}};
    CHECK_THAT(few_or_all(test.with(at_store), test).explore(few_or_all(6U, 60U)), promise);
}

TEST_CASE("applications: a remote function must not refer to the worker's variables") {
    const auto by_reference = [](Worker& me, Lock&) {
        const int step = static_cast<int>(me.random(2));
        me.remote<Counter>("add", [&](Counter& counter) { counter.count += step; });
    };
    const auto by_pointer = [](Worker& me, Lock&) {
        const int step = 1;
        me.remote<Counter>("add", [at = &step](Counter& counter) { counter.count += *at; });
    };
    const auto mixed = [](Worker& me, Lock&) {
        const std::string text = me.new_id();
        me.remote<Counter>("add", [&text, copy = text](Counter&) { return text == copy; });
    };
    for (const Test& test : {under_lock(by_reference), under_lock(by_pointer), under_lock(mixed)})
        for (const CheckResult& result : both(test)) expect(result, Invalid, {"Capture by value"});
    const Test by_value = under_lock([](Worker& me, Lock&) {
        const std::map<int, std::string> rows{{1, "one"}};
        me.remote<Counter>(
            "add", [rows, id = me.new_id()](Counter& c) { c.count += rows.empty() ? 0 : 1; });
    });
    for (const CheckResult& result : both(by_value))
        expect(result, NotExercised, {"Inconclusive: ", "s.remote<"});
    const auto counts = [](const State& s) { return s.remote<Counter>().count >= 0; };
    expect_kind(both(by_value.always("counts", counts)), Held);
    struct Derived : Counter {
        int more = 0;
    };
    const Test with_reply = under_lock([](Worker& me, Lock&) {
        auto count = me.remote<Counter>("get", [](Counter& counter) { return counter.count; });
        me.check("unrelated", true);
        if (count)
            me.remote<Counter>(
                "set", [count, other = Derived()](Counter& c) { c.count = *count + other.more; });
    });
    expect(both(with_reply, MutualExclusion())[0], NotExercised, {"could not fail"});
    expect_kind(both(with_reply, Holds("unrelated")), Held);
}

TEST_CASE("applications: tokens that protect no shared write show no mutual exclusion") {
    const Test reads = under_lock([](Worker& me, Lock& lock) {
        me.store().read("balance", lock.token());
        me.sleep(200ms);
    });
    const Test writes_own_key = under_lock([](Worker& me, Lock& lock) {
        me.sleep(200ms);
        me.store().write(me.new_id(), 1, lock.token());
    });
    for (const Test& test : {reads, writes_own_key})
        for (const CheckResult& result : both(test, MutualExclusion()))
            expect(result, NotExercised, {"could not fail"});
}

TEST_CASE("applications: a task runs beside its turn, and dies with its process") {
    struct Alive {
        explicit Alive(std::shared_ptr<bool> is) : flag(std::move(is)) {}
        ~Alive() { *flag = false; }
        Alive(const Alive&) = delete;
        Alive& operator=(const Alive&) = delete;
        std::shared_ptr<bool> flag;
    };
    const auto turn = [](Worker& me, Lock& lock) {
        const Alive parent(std::make_shared<bool>(true));
        int steps = 0;
        const Task task = me.spawn([&, alive = parent.flag](Worker& same) {
            auto second = same.locks().acquire("other");
            same.sleep(1s);
            same.check("the parent lives", *alive);
            same.store().overwrite("task", ++steps, lock.token());
        });
        me.store().overwrite("turn", 1, lock.token());
        if (!task.done()) me.check("they overlap", true);
        task.join();
        me.check("join waits", task.done() && steps == 1);
    };
    const Promise promise = MutualExclusion() && Holds("the parent lives") &&
                            Holds("they overlap") && Holds("join waits");
    Bounds bounds = two_turns;
    bounds.turns = few_or_all(1, 2);
    CHECK_THAT(under_lock(turn).verify(bounds), promise);
    CHECK_THAT(under_lock(turn).explore(few_or_all(3U, 12U)), promise);
}

TEST_CASE("applications: a lock does not keep two tasks of its holder apart") {
    const auto turn = [](Worker& me, Lock& lock) {
        const auto add = [&] {
            if (auto count = me.store().read("count", lock.token()))
                me.store().write("count", *count + 1, lock.token());
        };
        const Task task = me.spawn(add);
        add();
        task.join();
    };
    const auto results = both(under_lock(turn), NoLostUpdate());
    expect(results[0], Violated, {"Two tasks of worker-a"});
    expect_kind(results, Violated);
}

TEST_CASE("applications: a turn builds on a joined task, and an earlier task is under no lock") {
    const auto turn = [is_first = true](Worker& me) mutable {
        if (std::exchange(is_first, false))
            me.spawn([&me] {
                for (int beat = 0; beat < 3; ++beat) me.sleep(1s), me.call("beat " + me.new_id());
            });
        auto lock = me.locks().acquire("job");
        auto count = lock ? me.store().read("count", lock->token()) : std::nullopt;
        bool is_written = false;
        if (count)
            me.spawn([&] {
                  is_written = bool(me.store().write("count", *count + 1, lock->token()));
              }).join();
        if (is_written) me.store().write("count", *count + 2, lock->token());
    };
    const Test test = Test().workers(2, turn);
    CHECK_THAT(test.verify({.turns = 1, .faults = 1, .random_runs = 300}),
               MutualExclusion() && NoLostUpdate());
    CHECK_THAT(test.explore(8), MutualExclusion() && NoLostUpdate());
}

TEST_CASE("applications: a goal may take many minutes, but no observer waits for ever") {
    const auto polls = [](Worker& me) {
        const auto began = me.now();
        while (!me.stopping() && me.now() - began < 20min) me.store().read("done"), me.sleep(500ms);
        if (!me.stopping()) me.store().overwrite("done", 1);
    };
    const auto is_done = [](const State& s) { return s.value("done") == 1; };
    const Bounds few{.turns = 1, .faults = 0, .random_runs = 2};
    CHECK_THAT(Test().workers(2, polls).eventually("done", is_done).verify(few), Holds("done"));
    const auto observes = [](Worker& me) { (void)me.locks().observe("nobody"); };
    expect(Test().workers(2, observes).eventually("done", is_done).verify(few).check(Holds("done")),
           Violated, {"never comes true"});
}

TEST_CASE("applications: a stop callback must not wait") {
    const auto turn = [](Worker& me, Lock& lock) {
        const std::stop_callback on_loss(lock.stop_token(),
                                         [&] { me.store().overwrite("lost", 1); });
        me.sleep(1s);
    };
    for (const CheckResult& result : both(under_lock(turn), NoViolation(), 100))
        expect(result, Invalid, {"stop callback"});
}

TEST_CASE("applications: the workers go on until a goal is reached") {
    const auto reaches = [](int goal) {
        return [=](const State& s) { return s.value("balance") >= goal; };
    };
    const Test test = cases::payment(true);
    const std::uint64_t seeds = few_or_all(1U, 4U);
    expect_kind(both(test.eventually("rich", reaches(60)), NoLostUpdate(), seeds), Held);
    expect_kind(both(test.at_end("rich", reaches(40)), NoLostUpdate(), seeds), Held);
    const auto in_debt = [](const State& s) { return s.value("balance") < 0; };
    const auto results = both(test.eventually("in debt", in_debt), NoLostUpdate(), 1);
    expect(results[0], Violated, {"\"in debt\" never comes true"});
    expect_kind(results, Violated);
    const Test brief =
        Test("calm").set("run.faults_for", "5s").workers(2, write_without_token(true));
    CHECK_THAT(brief.eventually("rich", reaches(200)).run(1), NoLostUpdate());
    expect(brief.at_end("rich", reaches(200)).run(1).check(NoLostUpdate()), Violated,
           {"time ran out", "eventually()"});
}

TEST_CASE("applications: destructors may make calls, also during an exception") {
    struct Transaction {
        explicit Transaction(Worker& worker) : me(worker) {}
        ~Transaction() {  // NOLINT(bugprone-exception-escape): a crash may strike here
            me.shared<Counter>().count += me.call("end " + me.new_id(), me.new_id()) ? 1 : 0;
        }
        Transaction(const Transaction&) = delete;
        Transaction& operator=(const Transaction&) = delete;
        Worker& me;
    };
    for (const bool throws : {false, true}) {
        const auto turn = [=](Worker& me, Lock&) {
            try {
                const Transaction open(me);
                me.sleep(100ms);
                if (throws) throw std::runtime_error("roll back");
            } catch (const std::runtime_error&) {
                me.note("rolled back");
            }
        };
        const auto has_ended = [](const State& s) { return s.shared<Counter>().count > 1; };
        expect_kind(both(under_lock(turn).sometimes("ends", has_ended), NoLostUpdate(),
                         few_or_all(6U, 30U)),
                    Held);
    }
}

}  // namespace lockstep::test::workers
