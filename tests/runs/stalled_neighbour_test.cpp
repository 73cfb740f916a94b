#include "harness/run.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/scenario_text.hpp"

#include <algorithm>
#include <string>

namespace lockstep::harness::stalled_neighbour_tests {
namespace {

TEST_CASE(
    "survival: an unrelated restart does not make the neighbour of a stalled worker healthy") {
    std::string text = R"(
        cluster = { clients = 1, sessions = 2, locks = 2 }
        lease = { ttl = "5s" }
        workload = { hold = "30s", must_survive = true }
        run = { faults_for = "60s", exact_times = true }
        [[fault]]
        kind = "cut"
        aim = "worker-a"
        peers = ["servers"]
        at = "25s"
        for = "10s"
    )";
    const auto fault = [&text](const char* keys) {
        text += std::string("[[fault]]\naim = 'worker-a'\n") + keys;
    };
    const bool is_stalled = GENERATE(false, true);
    if (is_stalled) fault("kind = 'stall-fiber'\nstrand = 1\nat = '0s'\nfor = '55s'\n");
    if (GENERATE(false, true)) fault("kind = 'crash-kill'\nat = '1s'\nfor = '1s'\n");
    const Outcome outcome = run(test::scenario_from(text), 1);
    const auto report =
        std::ranges::find(outcome.reports, properties::PropertyId::Live5, &properties::Report::id);
    CHECK((report->verdict == properties::Verdict::Violated) == !is_stalled);
}

}  // namespace
}  // namespace lockstep::harness::stalled_neighbour_tests
