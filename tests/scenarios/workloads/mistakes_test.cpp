// Applications that use the lock in a wrong way: what it costs, and what protects the data.
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "tests/scenarios/workloads/workload_runs.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace lockstep::test::mistakes {
namespace {

using namespace workload_runs;
using scenario::Fencing;
using scenario::Mistake;
using scenario::Scenario;

/// What a resource does with late writes.
enum class Guard { Nothing, Tokens, Versions };

Scenario guarded(Scenario s, Guard guard) {
    if (calls(s.workload.kind)) return s;
    s.resource.kind = guard == Guard::Versions ? ResourceKind::Row : ResourceKind::Store;
    s.resource.fencing = guard == Guard::Nothing ? Fencing::None : Fencing::Fenced;
    return s;
}

/// True if a run of one of three seeds loses an update. No run may break another promise.
bool loses_updates(const Scenario& s, Guard guard) {
    bool lost = false;
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        const Run run(guarded(s, guard), seed);
        for (const std::string& violation : run.violated()) {
            INFO(violation);
            CHECK(violation.starts_with("FENCE-2"));
            lost = true;
        }
        CHECK(run.count<events::WriteAccepted>() + run.count<events::CallAccepted>() > 5);
    }
    return lost;
}

sim::Fault fault_at(sim::FaultKind kind, const char* aim, Duration start, Duration duration = {}) {
    sim::Fault fault;
    fault.kind = kind;
    fault.aim = scenario::aim_of(aim);
    fault.start = start;
    fault.duration = duration;
    return fault;
}

/// Each turn lasts longer than the lease, and the holder is cut off from the lock service.
Scenario cut_off() {
    Scenario s = scenario_of(WorkloadKind::Counter);
    s.workload.hold = {seconds(6), seconds(7)};
    s.run.faults_for = seconds(40);
    s.faults = {fault_at(sim::FaultKind::Cut, "holder", seconds(5), seconds(12)),
                fault_at(sim::FaultKind::Cut, "holder", seconds(22), seconds(12))};
    for (sim::Fault& fault : s.faults) fault.peers = {"servers"};
    return s;
}

/// The connections of a worker that has just got the lock break once, for an instant.
Scenario disconnected(WorkloadKind kind) {
    Scenario s = scenario_of(kind);
    s.workload.hold = {milliseconds(100), milliseconds(200)};
    if (kind == WorkloadKind::Election) s.workload.hold = {seconds(5), seconds(6)};
    s.faults = {fault_at(sim::FaultKind::Reset, "trigger", seconds(5))};
    s.faults.front().trigger = sim::Trigger{sim::Trigger::On::Point, "before-read", {}, 1};
    s.faults.front().peers = {"servers"};
    return s;
}

std::size_t updates(const Run& run) {
    return run.count<events::WriteAccepted>() + run.count<events::CallAccepted>();
}

}  // namespace

TEST_CASE("mistakes: an application that never checks its deadline writes too late") {
    Scenario s = cut_off();
    CHECK_FALSE(loses_updates(s, Guard::Nothing));
    s.workload.mistake = Mistake::NeverChecks;
    CHECK(loses_updates(s, Guard::Nothing));
    CHECK_FALSE(loses_updates(s, Guard::Tokens));
    CHECK_FALSE(loses_updates(s, Guard::Versions));
}

TEST_CASE("mistakes: after a brief disconnection, a lock stays with an application that gave up") {
    for (const WorkloadKind kind : all_workloads) {
        INFO("workload " << static_cast<int>(kind));
        Scenario s = disconnected(kind);
        const std::size_t usual = updates(Run(s));
        s.workload.mistake = Mistake::StopsWhenDisconnected;
        const Run stuck(s);
        CHECK(stuck.violated().empty());
        CHECK(updates(stuck) < usual / 2);
        // The service ends the grant, and the others go on.
        s.lease.hold_max = seconds(kind == WorkloadKind::Election ? 6 : 2);
        CHECK(updates(Run(s)) > usual / 2);
    }
}

TEST_CASE("mistakes: only a conditional update protects from state of an earlier grant") {
    for (const WorkloadKind kind : all_workloads) {
        if (calls(kind)) continue;
        INFO("workload " << static_cast<int>(kind));
        Scenario s = scenario_of(kind);
        CHECK_FALSE(loses_updates(s, Guard::Tokens));
        s.workload.mistake = Mistake::ReusesState;
        CHECK(loses_updates(s, Guard::Tokens));  // the token is new, only the data is old
        CHECK_FALSE(loses_updates(s, Guard::Versions));
    }
}

TEST_CASE("mistakes: work that goes on after the release needs fencing or a conditional update") {
    for (const WorkloadKind kind : all_workloads) {
        INFO("workload " << static_cast<int>(kind));
        Scenario s = scenario_of(kind);
        s.workload.hold = {milliseconds(100), milliseconds(300)};
        s.workload.stop_every = seconds(100);  // `drain` makes the same mistake at each stop
        CHECK_FALSE(loses_updates(s, Guard::Nothing));
        s.workload.mistake = Mistake::ReleasesEarly;
        // An idempotency key makes it harmless to call an endpoint without the lock.
        CHECK(loses_updates(s, Guard::Nothing) == !calls(kind));
        CHECK_FALSE(loses_updates(s, Guard::Tokens));
        CHECK_FALSE(loses_updates(s, Guard::Versions));
    }
}

TEST_CASE("mistakes: an application that gives up a slow write does not stop it") {
    Scenario s = scenario_of(WorkloadKind::Counter);
    sim::Fault slow = fault_at(sim::FaultKind::Delay, "any-resource", seconds(2), seconds(15));
    slow.peers = {"clients"};
    slow.message = "write";
    slow.amount = milliseconds(800);
    s.faults = {slow};
    CHECK_FALSE(loses_updates(s, Guard::Nothing));
    s.workload.request_timeout = milliseconds(100);
    CHECK(loses_updates(s, Guard::Nothing));
    CHECK_FALSE(loses_updates(s, Guard::Tokens));
    CHECK_FALSE(loses_updates(s, Guard::Versions));
}

}  // namespace lockstep::test::mistakes
