#include "scenarios/services/lockstepd/audit/node_audit.hpp"

#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "properties/audit/audit_violation.hpp"
#include "sim/fiber.hpp"
#include "tests/core/node/frames.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <utility>

namespace lockstep::test::node_audit {
namespace {

/// Server 1 runs at a:1. Two leaders put members with these addresses for it at the same index.
/// Then the cluster is healthy for long. Returns the promise that the audit finds broken, or "".
std::string objection_after(const std::string& first, const std::string& second) {
    const auto settings =
        harness::resolve(harness::load_scenario("calm", {"service=lockstepd"}).value(), 1);
    sim::StackPool stacks;
    world::Recorder recorder;
    sim::World world(1, stacks, recorder, {});
    recorder.attach(world);
    sim::Process& server = world.process(
        world.add_process("n1", sim::ProcessKind::Server, [](sim::Process&) { return nullptr; }));
    services::lockstepd::Scene scene(settings, recorder);
    node::Config config = scene.config;
    config.self = server.id();
    config.address = "a:1";
    node::Effects effects;
    node::Node node(config, {server::first_state(frames::members_with("a:1"))}, Prng(1), {},
                    effects);
    services::lockstepd::NodeAudit audit(node, server, scene);
    for (const auto& [leader, address] : {std::pair(2U, first), std::pair(3U, second)}) {
        effects.clear();
        const raft::Message append = frames::append_members(Term(leader), address);
        REQUIRE(frames::deliver(node, leader, append, {}, effects).empty());
        audit.after(effects.frames, effects.writes, effects.reports);
    }
    events::BecameLeader elected{};
    elected.term = Term(3);
    scene.weather.on({sim::SimTime(), sim::ProcessId(3)}, events::Event(elected));
    world.run_until(sim::SimTime() + seconds(600));
    try {
        audit.after({}, {}, {});
    } catch (const lockstep::audit::AuditViolation& objection) {
        return std::string(objection.kind().name);
    }
    return "";
}

TEST_CASE("lockstepd: the audit of addresses follows members that replace others at one index") {
    CHECK(objection_after("old:1", "a:1").empty());
    CHECK(objection_after("a:1", "old:1") == "address-is-corrected");
}

}  // namespace
}  // namespace lockstep::test::node_audit
