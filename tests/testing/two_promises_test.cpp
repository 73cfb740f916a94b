// The two promises that Lockstep was built for, on its own Raft lock service: mutual exclusion
// under fencing, and no lost grant. RapidCheck draws the cluster, the lease and the faults, and
// shrinks a failure.
#include "tests/support/effort.hpp"
#include "tests/support/rapid.hpp"
#include "tools/testing/rapidcheck.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace lockstep::test::two_promises {
namespace {

using namespace std::chrono_literals;

void add_to_balance(Worker& me) {
    auto lock = me.locks().acquire("account");
    if (!lock) return;
    auto balance = me.store().read("balance", lock->token());
    me.sleep(300ms);
    if (balance) me.store().write("balance", *balance + 1, lock->token());
}

rc::Gen<std::string> fault() {
    const auto kind = rc::gen::element<std::string>(
        "pause aim=holder", "pause aim=leader",                                  // pauses
        "clock-drift aim=holder rate=-30%", "clock-drift aim=leader rate=0.5%",  // drift
        "cut aim=holder", "cut aim=leader",                                      // partitions
        "crash-kill aim=leader", "crash-power aim=leader");                      // failovers
    return rc::gen::apply(
        [](const std::string& what, std::int64_t at, std::int64_t lasts) {
            return "kind=" + what + " at=" + std::to_string(at) + "s for=" + std::to_string(lasts) +
                   "s";
        },
        kind, gen::between(3, 15), gen::between(1, 12));
}

Runs drawn_run(const char* fencing) {
    const auto faults = *rc::gen::resize(8, rc::gen::container<std::vector<std::string>>(fault()));
    return Test("calm")
        .workers(3, add_to_balance)
        .with({{"run.faults_for=30s", "workload.think=50ms..300ms"}, faults})
        .with(*gen::cluster())
        .with(*gen::lease(2s, 6s))
        .set("resource.fencing", fencing)
        .run(*gen::seed());
}

}  // namespace

TEST_CASE("two promises: mutual exclusion under fencing, and no lost grant", "[rapid]") {
    const auto property = [] {
        gen::require(drawn_run("fenced"), MutualExclusion() && NoLostGrant());
    };
    check_property("two promises", property, at_most_cases(few_or_all(20, 200)));
}

TEST_CASE("two promises: without fencing, the same faults break the first one", "[rapid]") {
    bool is_broken = false;
    const auto look = [&] {
        is_broken = is_broken || drawn_run("none").check(MutualExclusion()).kind() ==
                                     CheckResult::Kind::Violated;
    };
    check_property("without fencing", look, at_most_cases(200));
    CHECK(is_broken);
}

}  // namespace lockstep::test::two_promises
