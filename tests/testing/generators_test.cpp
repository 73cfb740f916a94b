#include "tests/support/effort.hpp"
#include "tests/support/rapid.hpp"
#include "tests/testing/reports.hpp"
#include "tools/testing/rapidcheck.hpp"

namespace lockstep::test::workers {
namespace {

/// Lockstep's own workload, with short elections, so that twenty seconds hold many of them.
Test drawn_cluster() {
    const Changes quick{{"raft.election_timeout_min=300ms", "raft.election_timeout_max=600ms",
                         "raft.heartbeat=60ms", "raft.snapshot_every=40",
                         "network.server_links=drawn", "network.client_links=drawn",
                         "network.connection_timeout=1s", "workload.think=20ms..200ms",
                         "workload.hold=20ms..200ms", "cluster.clients=3", "run.faults_for=20s"},
                        {}};
    return Test("calm").with(quick).with(*gen::cluster()).with(*gen::lease(2s, 4s));
}

}  // namespace

TEST_CASE("clusters: no plan of faults that end breaks a promise", "[rapid]") {
    check_property(
        "no plan of faults that end breaks a promise",
        [] {
            const Changes faults =
                *gen::faults({"holder", "leader", "any-client", "any-server"}, 20s);
            gen::require(drawn_cluster().with(faults).run(*gen::seed()),
                         all_three() && NoViolation());
        },
        at_most_cases(few_or_all(10, 30)));
}

TEST_CASE("clusters: drifts that add up to more than all time do not stop a clock") {
    const std::string slow = "kind=clock-drift aim=worker-a rate=-60% at=5s for=2s";
    CHECK_THAT(Test("calm").fault(slow).fault(slow).run(1), NoLostUpdate());
}

TEST_CASE("clusters: without fencing a lost update is found and its plan shrunk", "[rapid]") {
    std::size_t faults_left = 0;
    rc::detail::TestParams params;
    params.seed = 7;
    const auto result = rc::detail::checkTestable(
        [&] {
            const Changes faults = *gen::faults({"holder"}, 20s);
            const Test test = drawn_cluster().set("resource.fencing", "none").with(faults);
            if (test.run(*gen::seed()).check(NoLostUpdate()).kind() != Violated) return;
            // RapidCheck keeps only candidates that fail, so the last failure is the shrunk one.
            faults_left = faults.faults.size();
            RC_FAIL("lost update");
        },
        rc::detail::TestMetadata(), params);
    CHECK(result.is<rc::detail::FailureResult>());
    CHECK(faults_left >= 1);
    CHECK(faults_left <= 2);
}

}  // namespace lockstep::test::workers
