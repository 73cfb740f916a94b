// Tests that random faults cause writes with an outdated token, which fencing must refuse.
#include "scenarios/plan/late_writes.hpp"

#include "harness/catalogue.hpp"
#include "harness/judge.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/effort.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace lockstep::test::late_writes {
namespace {

scenario::Scenario random_faults(const std::vector<std::string>& sets) {
    const std::string file = std::string(places::source_dir) + "/tests/gate/files/random.toml";
    return harness::load_scenario(file, sets).value();
}

bool stalls_a_write(const sim::Fault& fault) {
    return fault.trigger && fault.trigger->on == sim::Trigger::On::Point;
}

TEST_CASE("late writes: without fencing, an empty swarm loses an update in a fifth of its runs") {
    const scenario::Scenario unfenced = random_faults({"resource.fencing=none"});
    const std::uint64_t seeds = few_or_all(30, 200);
    std::uint64_t failed = 0;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed)
        if (!judge({}, harness::run(unfenced, seed)).as_expected()) ++failed;
    CHECK(failed * 5 >= seeds);
}

TEST_CASE("late writes: a pause, a delay and a cut each make a write late, also with a model") {
    const std::string kind = GENERATE("pause", "delay", "cut");
    const std::string service = GENERATE("raft", "etcd");
    CAPTURE(kind, service);
    const scenario::Scenario only = random_faults({"swarm.kinds=" + kind, "service=" + service});
    std::uint64_t late = 0;
    for (std::uint64_t seed = 1; seed <= 40 && late < 4; ++seed)
        late += harness::run(only, seed).effects[harness::Effect::RunsWithLateWrite];
    CHECK(late == 4);
}

TEST_CASE("late writes: the draws stay within the kinds that a scenario allows") {
    for (const char* kinds : {"pause", "cut,crash-power", "delay,loss", "crash-kill"}) {
        const scenario::Scenario some = random_faults({std::string("swarm.kinds=") + kinds});
        for (std::uint64_t seed = 1; seed <= 50; ++seed)
            for (const sim::Fault& fault : harness::resolve(some, seed).plan)
                REQUIRE(std::ranges::count(some.swarm.value_or(scenario::Swarm()).kinds,
                                           fault.kind) == 1);
    }
}

TEST_CASE("late writes: some stalls come with a failover, and some with a crash of the store") {
    const scenario::Scenario all = random_faults({});
    std::set<std::string> hit_beside_a_stall;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        const sim::FaultPlan plan = harness::resolve(all, seed).plan;
        const auto stall = std::ranges::find_if(plan, stalls_a_write);
        // Adding the faults that stall a write must not change the other random faults.
        const sim::FaultPlan others =
            resolve_without_late_writes(all, seed, scenario::raft_vocabulary()).plan;
        REQUIRE(sim::FaultPlan(plan.begin(), stall) == others);
        for (auto fault = stall; fault != plan.end(); ++fault)
            if (!stalls_a_write(*fault)) hit_beside_a_stall.insert(fault->aim.name);
    }
    CHECK(hit_beside_a_stall == std::set<std::string>{"leader", "store"});
}

}  // namespace
}  // namespace lockstep::test::late_writes
