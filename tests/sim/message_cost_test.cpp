#include "tests/sim/scripted.hpp"
#include "tests/support/catch.hpp"

#include <vector>

namespace lockstep::sim::message_cost_tests {
namespace {

/// A client and a server on a link without delay. Each message costs the server 1 ms.
struct BusyServer {
    explicit BusyServer(int answers) {
        LinkModel instant;
        instant.mode = LinkMode::Ordered;
        instant.delay.min = instant.delay.max = {};
        test::Script script;
        script.on_message = [this, answers](Process& process, Envelope& /*message*/) {
            taken_at_ms.push_back(process.true_now().ns / million);
            for (int i = 0; i < answers; ++i) rig.send(server, client, 0);
        };
        client = rig.add_logger("client");
        server = rig.add("server", script);
        rig.world.network().set_default(instant);
        rig.world.process(server).set_message_cost(milliseconds(1));
        rig.world.start(server);
    }
    void send_three() {
        for (std::uint64_t i = 0; i < 3; ++i) rig.send(client, server, i);
    }

    test::ScriptedWorld rig;
    ProcessId client;
    ProcessId server;
    std::vector<std::int64_t> taken_at_ms;
};

}  // namespace

TEST_CASE("sim: a process pays for each message that it receives or sends, one after the other") {
    for (const int answers : {0, 2}) {
        BusyServer busy(answers);
        busy.send_three();
        busy.rig.run_for(seconds(1));
        CHECK(busy.taken_at_ms == std::vector<std::int64_t>{1, 2 + answers, 3 + 2 * answers});
    }
}

TEST_CASE("sim: a paused process works off no message, and a crash drops those that wait") {
    BusyServer busy(0);
    busy.rig.world.pause(busy.server, ClockMode::Runs);
    busy.send_three();
    busy.rig.run_for(milliseconds(100));
    busy.rig.world.resume(busy.server);
    busy.rig.run_for(microseconds(2'500));
    busy.rig.world.crash(busy.server, CrashKind::Kill);
    busy.rig.run_for(seconds(1));
    CHECK(busy.taken_at_ms == std::vector<std::int64_t>{101, 102});
    CHECK(busy.rig.world.network().in_flight() == 0);
}

}  // namespace lockstep::sim::message_cost_tests
