#include "scenarios/world/recorder.hpp"
#include "sim/fiber.hpp"
#include "sim/world.hpp"
#include "tests/support/catch.hpp"

#include <string>

namespace lockstep::test::blame {
namespace {

std::string evidence_of(world::Judge judge, sim::ProcessKind kind) {
    sim::StackPool stacks;
    world::Recorder recorder;
    sim::World world(1, stacks, recorder, {});
    recorder.attach(world);
    const sim::ProcessId process =
        world.add_process("p", kind, [](sim::Process&) { return nullptr; });
    recorder.object(judge, process, "on-time", "it was late");
    return recorder.findings(judge).evidence;
}

TEST_CASE("blame: only a check of the process itself says that it broke a promise") {
    using enum sim::ProcessKind;
    const std::string breaks = "p breaks the promise on-time: it was late";
    const std::string notices = "p notices a breach of the promise on-time: it was late";
    CHECK(evidence_of(world::Judge::Audits, Client) == breaks);
    CHECK(evidence_of(world::Judge::Http, Server) == breaks);
    CHECK(evidence_of(world::Judge::Http, Client) == notices);
    CHECK(evidence_of(world::Judge::Own, Server) == notices);
}

}  // namespace
}  // namespace lockstep::test::blame
