// The two promises that Lockstep was built for, on its own Raft lock service: mutual exclusion
// under fencing, and no lost grant. RapidCheck draws the cluster, the lease and the faults, and
// shrinks a failure.
#include "tests/support/effort.hpp"
#include "tests/support/rapid.hpp"
#include "tools/testing/rapidcheck.hpp"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::two_promises {
namespace {

using namespace std::chrono_literals;

/// Returns a test with Lockstep's built-in workers. They write to the store in core/resource.
Test built_in_workers() {
    return Test("calm").set("cluster.clients", "3").set("workload.hold", "300ms");
}

/// A worker like those that users write. Unlike the built-in workers, it uses the key-value store.
void add_to_balance(Worker& me) {
    auto lock = me.locks().acquire("account");
    if (!lock) return;
    auto balance = me.store().read("balance", lock->token());
    me.sleep(300ms);
    if (balance) me.store().write("balance", *balance + 1, lock->token());
}

rc::Gen<std::string> at_some_time(rc::Gen<std::string> kind) {
    return rc::gen::apply(
        [](const std::string& what, std::int64_t at, std::int64_t lasts) {
            return "kind=" + what + " at=" + std::to_string(at) + "s for=" + std::to_string(lasts) +
                   "s";
        },
        std::move(kind), gen::between(3, 15), gen::between(1, 15));
}

/// Simulates one run with random faults. One fault always pauses a lock holder just before its
/// write. Up to eight other faults are added.
Runs drawn_run(const Test& test) {
    const auto stall = rc::gen::just<std::string>("pause aim=trigger when.point=before-write");
    const auto other = rc::gen::element<std::string>(
        "pause aim=holder", "pause aim=leader",                                  // pauses
        "clock-drift aim=holder rate=-30%", "clock-drift aim=leader rate=0.5%",  // drift
        "cut aim=holder", "cut aim=leader",                                      // partitions
        "crash-kill aim=leader", "crash-power aim=leader");                      // failovers
    const auto faults =
        *rc::gen::resize(8, rc::gen::container<std::vector<std::string>>(at_some_time(other)));
    return test.with({{"run.faults_for=30s", "workload.think=50ms..300ms"}, faults})
        .fault(*at_some_time(stall))
        .with(*gen::cluster())
        .with(*gen::lease(2s, 6s))
        .run(*gen::seed());
}

}  // namespace

TEST_CASE("two promises: mutual exclusion under fencing, and no lost grant", "[rapid]") {
    const Test test = GENERATE(built_in_workers(), Test("calm").workers(3, add_to_balance));
    int cases = 0;
    int late_writes = 0;
    int grants_at_risk = 0;
    const auto property = [&] {
        const Runs run = drawn_run(test);
        gen::require(run, MutualExclusion() && NoLostGrant());
        ++cases;
        if (run.had_late_write()) ++late_writes;
        if (run.had_grant_at_risk()) ++grants_at_risk;
    };
    check_property("two promises", property, at_most_cases(few_or_all(20, 100)));

    // A pass proves little if the faults were harmless. So require a late write in at least 10% of
    // the runs, and likewise a grant that was held across a failover or restart.
    CHECK(late_writes * 10 >= cases);
    CHECK(grants_at_risk * 10 >= cases);
}

TEST_CASE("two promises: without fencing, the same faults break the first one", "[rapid]") {
    const Test test = Test("calm").workers(3, add_to_balance).set("resource.fencing", "none");
    bool is_broken = false;
    const auto look = [&] {
        is_broken = is_broken ||
                    drawn_run(test).check(MutualExclusion()).kind() == CheckResult::Kind::Violated;
    };
    check_property("without fencing", look, at_most_cases(200));
    CHECK(is_broken);
}

}  // namespace lockstep::test::two_promises
