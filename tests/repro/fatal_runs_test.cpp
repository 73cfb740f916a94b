// Tested code that ends or blocks its process must not take the tools with it.
#include "harness/catalogue.hpp"
#include "harness/explore/isolated.hpp"
#include "tests/support/scenario_text.hpp"
#include "tests/support/wrapped_raft.hpp"
#include "tools/repro/examine.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"

#include <csignal>
#include <unistd.h>

namespace lockstep::test::fatal {
namespace {

constexpr std::uint64_t deadly_seed = 3;

/// Raft, but the process dies at the first crash of a simulated process, if there is only one
/// server, or with seven servers and `deadly_seed`.
class Fragile final : public WrappedRaft {
public:
    Fragile(const scenario::Resolved& settings, world::Recorder& recorder)
        : WrappedRaft(settings, recorder) {
        if (settings.servers.size() == 1) ::_exit(7);
        if (settings.servers.size() == 7 && settings.seed == deadly_seed) ::_exit(7);
    }
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override {
        // Catch2 would report any other signal.
        if (std::holds_alternative<sim::ProcessStopped>(event)) std::raise(SIGKILL);
        WrappedRaft::on_world_event(stamp, event);
    }
};

scenario::Scenario fragile(scenario::Scenario scenario) {
    if (harness::find_service("fragile") == nullptr)
        add_service(
            "fragile",
            [](const scenario::Resolved& settings,
               world::Recorder& recorder) -> std::unique_ptr<world::Service> {
                return std::make_unique<Fragile>(settings, recorder);
            },
            harness::find_service("raft")->face);
    scenario.service = "fragile";
    return scenario;
}

TEST_CASE("fatal: a run that ends its process is shrunk, and its repro replays") {
    const auto scenario = fragile(scenario_from(R"(
[cluster]
servers = 3
clients = 1
[[fault]]
kind = "pause"
aim = "n2"
at = "1s"
for = "1s"
[[fault]]
kind = "crash-kill"
aim = "n1"
at = "2500ms"
for = "1s"
)"));
    const harness::Outcome outcome = harness::run_isolated(scenario, 1);
    REQUIRE(harness::is_fatal(outcome.end_detail));
    const auto told =
        repro::shrink_and_explain({&scenario, {}, 1, repro::fingerprints(outcome).front()}, {});
    CHECK(told.facts.ended == outcome.end_detail);
    CHECK(told.shrunk.before.horizon == milliseconds(2'499));
    CHECK(told.shrunk.after.faults == 1);
    CHECK(told.shrunk.after.servers > 1);  // with one server, the process ends in another way
    CHECK(repro::replay_any_seed(told.repro).result == repro::Replay::Result::FailsAgain);
}

TEST_CASE("fatal: a violation stays a violation if other runs end their process") {
    auto scenario = fragile(harness::load_scenario("fencing-none", {}).value());
    const harness::Outcome outcome = harness::run(scenario, 1);
    const auto found = repro::fingerprints(outcome);
    REQUIRE_FALSE(found.empty());
    const repro::Shrunk shrunk = repro::shrink(scenario, 1, found.front());
    CHECK(shrunk.after.servers > 1);
    CHECK(repro::failed_at(shrunk.outcome, found.front()).has_value());

    scenario.cluster.servers = 1;
    const harness::Failure failure{1, 0, outcome.end, "", outcome.reports};
    CHECK(repro::examine({{&scenario, &failure}}, 1).front() == found);
}

TEST_CASE("fatal: a repro of another release survives another seed that ends its process") {
    repro::Repro repro;
    repro.scenario = fragile(scenario_from(R"(
[cluster]
servers = 7
[run]
faults_for = "1s"
budget = "unlimited"
)"));
    repro.version = "0.1.0";
    REQUIRE(repro::replay(repro).result == repro::Replay::Result::Held);
    const harness::Outcome deadly = harness::run_isolated(repro.scenario, deadly_seed);
    repro.fingerprint = repro::fingerprints(deadly).at(0);
    const repro::Replay replayed = repro::replay_any_seed(repro);
    CHECK(replayed.result == repro::Replay::Result::FailsAgain);
    CHECK(replayed.outcome.seed == deadly_seed);
    CHECK(replayed.others_held == 1);

    // In this release, other seeds are tried only if the code has changed the run.
    repro.version = repro::own_version();
    repro.plan_epoch = scenario::plan_epoch;
    repro.content = repro::repro_content(repro.scenario);
    repro.digest = repro::replay(repro).outcome.digest;
    CHECK(repro::replay_any_seed(repro).other_seeds == 0);
    ++repro.digest;
    CHECK(repro::replay_any_seed(repro).result == repro::Replay::Result::FailsAgain);
}

TEST_CASE("fatal: a job that hangs is stopped, and the next job runs") {
    harness::IsolatedJobs child([](std::size_t job) {
        if (job == 0) ::pause();
        return harness::Outcome();
    });
    CHECK(child.run(0, [] { return true; }).end == harness::End::OutOfTime);
    CHECK(child.run(1, nullptr).end == harness::End::Finished);
}

}  // namespace
}  // namespace lockstep::test::fatal
