// Scenarios without any fault, in which a checker could blame correct code.
#include "harness/run.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/scenario_text.hpp"

#include <string>

namespace lockstep::test::fault_free {
namespace {

using properties::PropertyId;

/// Expects no violation in any run. Returns the number of runs that judged the property.
int runs_that_judge(PropertyId id, const std::string& text) {
    INFO(text);
    const scenario::Scenario scenario = scenario_from(text);
    int judged = 0;
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        const harness::Outcome outcome = harness::run(scenario, seed);
        CHECK((outcome.end == harness::End::Finished));
        for (const properties::Report& report : outcome.reports)
            if (report.first) FAIL_CHECK("seed " << seed << ": " << report.first->evidence);
        judged += outcome.reports.at(static_cast<std::size_t>(id)).checks > 0 ? 1 : 0;
    }
    return judged;
}

}  // namespace

TEST_CASE("lockstepd: servers with mixed settings accept a minimum time above the lease") {
    for (const std::string time : {"4s", "2600700us"})
        CHECK(runs_that_judge(PropertyId::Http1, R"(service = "lockstepd"
            cluster = { servers = 1, clients = 1, mixed_settings = true }
            lease.ttl = "2s"
            workload.wait_max = "0s"
            run = { faults_for = "5s", audits = true }
            service_settings = { client = "wrapper", at_least = ")" +
                                                     time + "\" }") == 8);
}

TEST_CASE("lockstepd: the outcome of a wrapper's session may be unknown if one shard is full") {
    CHECK(runs_that_judge(PropertyId::Http1, R"(service = "lockstepd"
        cluster = { servers = 3, clients = 3, shards = 2 }
        limits.sessions = 3
        workload = { think = "20ms", hold = "5ms" }
        run = { faults_for = "5s", audits = true }
        service_settings.client = "wrapper")") == 8);
}

TEST_CASE("kubernetes: no lock is stuck if each handover takes a whole lease") {
    for (const std::string more : {"", "cluster.clients = 3", "cluster.locks = 2"})
        CHECK(runs_that_judge(PropertyId::Live4,
                              "service = 'kubernetes'\nlease.ttl = '60s'\n" + more) > 0);
}

}  // namespace lockstep::test::fault_free
