// The model of a Redis lock: what it survives, and which known mistakes break it.
#include "harness/catalogue.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/scenario_text.hpp"

namespace lockstep::test::redis {
namespace {

using properties::PropertyId;
using properties::Verdict;

constexpr const char* basis = R"(
service = "redis"
[cluster]
servers = 1
clients = 3
[lease]
ttl = "2s"
[workload]
think = "10ms..100ms"
hold = "100ms..600ms"
[resource]
fencing = "none"
[run]
faults_for = "20s"
[service_settings]
careful_client = "true"
appendonly = "yes"
)";

/// In how many of 20 seeds the property has this verdict.
int count(PropertyId id, Verdict verdict, const std::string& more,
          const std::vector<std::string>& sets = {}) {
    scenario::Scenario scenario = scenario_from(basis + more);
    if (const auto done = scenario::apply_sets(scenario, sets); !done)
        FAIL(scenario::to_string(done.error()));
    int seeds = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        const harness::Outcome outcome = harness::run(scenario, seed);
        REQUIRE(outcome.end == harness::End::Finished);
        for (const auto& report : outcome.reports)
            if (report.id == id && report.verdict == verdict) ++seeds;
    }
    return seeds;
}

int violated(PropertyId id, const std::string& more, const std::vector<std::string>& sets = {}) {
    return count(id, Verdict::Violated, more, sets);
}

}  // namespace

TEST_CASE("redis: a lock with a watchdog outlasts its TTL") {
    const char* long_hold =
        "[[fault]]\nkind = \"delay\"\naim = \"n1\"\nat = \"1s\"\nfor = \"1s\"\n"
        "extra = \"10ms\"\n";
    const std::vector<std::string> work{"workload.hold=3s..4s"};
    for (const PropertyId id : {PropertyId::Belief1, PropertyId::Lock1, PropertyId::Act1})
        CHECK(violated(id, long_hold, work) == 0);
}

TEST_CASE("redis: a renewal that overwrites takes the lock from its next holder") {
    // The holder is paused for longer than the TTL. Then it renews.
    const char* pause =
        "[[fault]]\nkind = \"pause\"\naim = \"holder\"\nat = \"5s\"\nfor = \"3s\"\n";
    const std::vector<std::string> work{"workload.hold=2s..3s"};
    CHECK(violated(PropertyId::Lock1, pause, work) == 0);
    std::vector<std::string> mistake = work;
    mistake.emplace_back("service_settings.renewal=overwrite");
    CHECK(violated(PropertyId::Lock1, pause, mistake) > 0);
}

TEST_CASE("redis: a release that does not compare frees the next holder's lock") {
    const char* late =
        "[[fault]]\nkind = \"delay\"\naim = \"any-client\"\nat = \"3s\"\nfor = \"10s\"\n"
        "extra = \"3s\"\nmessage = \"kv-request\"\n";
    CHECK(violated(PropertyId::Belief1, late) == 0);
    CHECK(violated(PropertyId::Belief1, late, {"service_settings.release_compares=false"}) > 0);
}

TEST_CASE("redis: a renewed lock expires when it should, unless the server's clock jumps") {
    // The holder has renewed its lock, and dies.
    const std::vector<std::string> work{"workload.hold=3s..4s"};
    const char* death =
        "[[fault]]\nkind = \"crash-kill\"\naim = \"holder\"\nat = \"5s\"\nfor = \"5s\"\n";
    CHECK(count(PropertyId::Lock3, Verdict::Held, death, work) >= 15);
    CHECK(violated(PropertyId::Lock3, death, work) == 0);
    const char* jump =
        "[[fault]]\nkind = \"clock-step\"\naim = \"redis\"\nat = \"5s\"\nfor = \"5s\"\nstep = "
        "\"10s\"\n";
    CHECK(violated(PropertyId::Lock3, jump, work) >= 15);
}

TEST_CASE("redis: fencing is refused, because this lock has no tokens") {
    const auto refused = harness::load_scenario("redis-calm", {"resource.fencing=fenced"});
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message.contains("has no fencing tokens"));
    CHECK(harness::load_scenario("redis-calm", {"resource.fencing=none"}));
}

TEST_CASE("redis: a loss of power loses locks that were not written to the disk") {
    const char* power =
        "[[fault]]\nkind = \"crash-power\"\naim = \"n1\"\nfor = \"50ms\"\n"
        "when = { event = \"grant-told\", nth = 5 }\n";
    CHECK(violated(PropertyId::Lock1, power) > 0);
    CHECK(violated(PropertyId::Lock1, power, {"service_settings.appendfsync=always"}) == 0);
    CHECK(violated(PropertyId::Lock1, power, {"service_settings.appendfsync=no"}) > 0);
}

}  // namespace lockstep::test::redis
