#include "properties/facts/ledger.hpp"
#include "scenarios/world/recorder.hpp"
#include "sim/fiber.hpp"
#include "sim/world.hpp"
#include "tests/support/catch.hpp"

#include <string>

namespace lockstep::test::blame {
namespace {

const properties::ViolationKind of_core{properties::PropertyId::Audit1, "on-time"};
const properties::ViolationKind of_http{properties::PropertyId::Http1, "on-time"};

/// Without an audit, the promise is one of the tested service.
std::string evidence_of(const properties::ViolationKind* audit, sim::ProcessKind kind) {
    sim::StackPool stacks;
    world::Recorder recorder;
    sim::World world(1, stacks, recorder, {});
    recorder.attach(world);
    const sim::ProcessId process =
        world.add_process("p", kind, [](sim::Process&) { return nullptr; });
    if (audit != nullptr)
        recorder.violated(*audit, process, "it was late");
    else
        recorder.violated("on-time", process, "it was late");
    return recorder.page().kept().front().evidence;
}

TEST_CASE("blame: only a check of the process itself says that it broke a promise") {
    using enum sim::ProcessKind;
    const std::string breaks = "p breaks the promise on-time: it was late";
    const std::string notices = "p notices a breach of the promise on-time: it was late";
    CHECK(evidence_of(&of_core, Client) == breaks);
    CHECK(evidence_of(&of_http, Server) == breaks);
    CHECK(evidence_of(&of_http, Client) == notices);
    CHECK(evidence_of(nullptr, Server) == notices);
}

}  // namespace
}  // namespace lockstep::test::blame
