// Different bugs break the same promise. Their causes tell them apart.
#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/scenario_text.hpp"
#include "tools/repro/cause_finder.hpp"
#include "tools/repro/repro.hpp"
#include "tools/repro/shrink/shrink.hpp"

#include <algorithm>
#include <string>

namespace lockstep::test::cause {
namespace {

using namespace lockstep::harness;
using properties::PropertyId;

/// A lock in one Redis server. The server writes its changes to the disk only once a second.
constexpr const char* basis = R"(
service = "redis"
[cluster]
servers = 1
clients = 3
[lease]
ttl = "5s"
[workload]
think = "10ms..100ms"
hold = "1s..2s"
[resource]
fencing = "none"
[run]
faults_for = "30s"
[service_settings]
appendonly = "yes"
appendfsync = "everysec"
careful_client = "true"
)";

/// These faults do no harm, whatever else happens.
constexpr const char* harmless = R"(
[[fault]]
kind = "delay"
aim = "n1"
at = "5s"
for = "1s"
extra = "10ms"
[[fault]]
kind = "crash-kill"
aim = "worker-c"
at = "6s"
for = "1s"
[[fault]]
kind = "pause"
aim = "worker-c"
at = "25s"
for = "1s"
)";

constexpr const char* clock_jumps =
    "[[fault]]\nkind = \"clock-step\"\naim = \"n1\"\nstep = \"10s\"\nat = \"15s\"\nfor = \"5s\"\n";
constexpr const char* power_loss =
    "[[fault]]\nkind = \"crash-power\"\naim = \"n1\"\nat = \"15s\"\nfor = \"50ms\"\n";

struct Found {
    scenario::Scenario scenario;
    std::uint64_t seed = 0;
    repro::Fingerprint why;  ///< with its cause
};

/// Returns the first seed with which two clients rely on the lock at the same time.
Found two_holders(const scenario::Scenario& scenario) {
    for (std::uint64_t seed = 1; seed <= 50; ++seed)
        for (repro::Fingerprint why : repro::fingerprints(run(scenario, seed)))
            if (why.property == PropertyId::Belief1) {
                why.cause = repro::CauseFinder(scenario, seed).cause_of(why);
                return {scenario, seed, why};
            }
    FAIL("no seed has two holders");
    return {};
}

Found two_holders(const std::string& faults) {
    return two_holders(scenario_from(basis + faults));
}

std::string cause_in(const Outcome& outcome, const scenario::Scenario& scenario) {
    const auto found = repro::fingerprints(outcome);
    REQUIRE_FALSE(found.empty());
    const auto cause = repro::CauseFinder(scenario, outcome.seed).cause_of(found.front());
    return cause ? repro::to_string(*cause) : "";
}

std::string cause_of(const std::string& name, const std::vector<std::string>& sets) {
    const auto scenario = load_scenario(name, sets).value();
    return cause_in(run(scenario, 1), scenario);
}

}  // namespace

TEST_CASE("cause: a clock and a restart break the same promise, and are told apart") {
    const Found clock = two_holders(std::string(harmless) + clock_jumps);
    const Found restart = two_holders(std::string(harmless) + power_loss);
    CHECK(clock.why.kind == restart.why.kind);
    REQUIRE(clock.why.cause);
    REQUIRE(restart.why.cause);
    CHECK(repro::to_string(*clock.why.cause) == "server-clock");
    CHECK(repro::to_string(*restart.why.cause) == "server-restart");
}

TEST_CASE("cause: the mildest fault that is enough counts") {
    const std::string unfenced = "resource.fencing=none";
    CHECK(cause_of("pause-past-lease", {unfenced}) == "delay");
    // A paused process is late, whether or not its clock stops.
    CHECK(cause_of("pause-past-lease", {unfenced, "fault[1].clock=frozen"}) == "delay");
    // Nothing can answer within a millisecond.
    CHECK(cause_of("calm", {"run.slack=1ms"}) == "no-fault");
}

TEST_CASE("cause: fingerprints have a cause, or stand for all") {
    const std::string text = "LOCK-1/a-b/failover";
    const auto one = repro::parse_fingerprint(text);
    REQUIRE(one);
    CHECK(repro::to_string(*one) == text);
    CHECK(one->cause == repro::Cause{repro::Cause::Trouble::Failover});
    const auto any = repro::parse_fingerprint("LOCK-1/a-b");
    REQUIRE(any);
    CHECK(repro::covers(*any, *one));
    CHECK_FALSE(repro::covers(*one, *any));
    const auto whole = repro::parse_fingerprint("RAFT-3/logs-differ").value();
    const auto part = repro::parse_fingerprint("RAFT-3/leader-reuses-index").value();
    CHECK(repro::covers(whole, part));
    CHECK_FALSE(repro::covers(part, whole));
    CHECK_FALSE(repro::covers(repro::parse_fingerprint("LOCK-1/a-b/server-clock").value(), *one));
    for (const char* bad : {"LOCK-1/a-b/", "LOCK-1/a-b/clock", "LOCK-1/a-b/client-failover",
                            "LOCK-1/a-b/failover/failover", "LOCK-1//failover"}) {
        INFO(bad);
        CHECK_FALSE(repro::parse_fingerprint(bad));
    }
}

TEST_CASE("cause: shrinking keeps the cause", "[long]") {
    const auto scenario =
        load_scenario("redis-failover-trouble",
                      {"service_settings.appendfsync=everysec",
                       "service_settings.wait_for_replicas=1", "swarm.kinds=crash-power,cut,pause"})
            .value();
    constexpr std::uint64_t seed = 2075;
    repro::Fingerprint why = repro::fingerprints(run(scenario, seed)).front();
    const auto shrunk_to = [&] {
        const repro::Shrunk shrunk = repro::shrink(scenario, seed, why);
        return repro::to_string(
            repro::CauseFinder(shrunk.scenario, shrunk.seed).cause_of(why).value());
    };
    // A simpler bug, which needs only a restart, must not take its place.
    CHECK(shrunk_to() == "failover");
    why.cause = repro::CauseFinder(scenario, seed).cause_of(why);
    CHECK(shrunk_to() == "failover");
}

TEST_CASE("cause: a repro fails again only with its own cause") {
    const Found clock = two_holders(clock_jumps);
    const auto replayed = [&](const std::optional<repro::Cause>& cause) {
        repro::Fingerprint why = clock.why;
        why.cause = cause;
        return repro::replay(
                   repro::make_repro(clock.scenario, run(clock.scenario, clock.seed), why))
            .result;
    };
    CHECK(replayed(clock.why.cause) == repro::Replay::Result::FailsAgain);
    CHECK(replayed(std::nullopt) == repro::Replay::Result::FailsAgain);
    CHECK(replayed(repro::Cause{repro::Cause::Trouble::Failover}) ==
          repro::Replay::Result::FailsOtherwise);
}

}  // namespace lockstep::test::cause
