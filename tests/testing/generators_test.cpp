#include "tests/support/effort.hpp"
#include "tests/support/places.hpp"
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

TEST_CASE("clusters: a case that misses a limit under tight settings is not discarded", "[rapid]") {
    const Runs runs =
        Test(std::string(places::source_dir) + "/tests/gate/files/verdicts/stuck-and-excused.toml")
            .run(1);
    CHECK(runs.check(NoViolation()).is_in_doubt());
    const auto result = rc::detail::checkTestable([&] { gen::require(runs, NoViolation()); });
    CHECK(result.template is<rc::detail::FailureResult>());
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

TEST_CASE("generators: a late write that the store accepts breaks mutual exclusion") {
    const auto result = [](const std::string& fencing, const Promise& promise) {
        return Test("calm")
            .set("resource.fencing", fencing)
            .fault("kind=pause aim=trigger when.point=before-write at=5s for=20s")
            .run(1)
            .check(promise);
    };
    const CheckResult unfenced = result("none", MutualExclusion());
    CHECK(unfenced.kind() == CheckResult::Kind::Violated);
    CHECK(unfenced.text().contains("accepted a write with token"));
    CHECK(result("none", NoLostGrant()));
    CHECK(result("fenced", MutualExclusion()));
    CHECK(Test("fencing-writes-only").run(1).check(MutualExclusion()).kind() ==
          CheckResult::Kind::Violated);
}

TEST_CASE("generators: an adversary's pass counts for the promises that its layer has") {
    CHECK(Test("adversary-server").explore(5).check(MutualExclusion() && NoLostGrant()));
    const Runs raft = Test("adversary-raft").explore(5);
    CHECK(raft.check(NoViolation()));
    CHECK(raft.check(NoLostGrant()).kind() == CheckResult::Kind::NotExercised);
}

TEST_CASE("generators: a limit that is missed under tight settings is no pass") {
    const Runs runs = Test("calm")
                          .set("service", "lockstepd")
                          .with({{"service_settings.client=wrapper", "network.delay=45ms",
                                  "lease.ttl=1s", "workload.wait_max=0s"},
                                 {}})
                          .run(1);
    CHECK(runs.check(NoViolation()).kind() == CheckResult::Kind::NotExercised);
    CHECK(runs.check(NoViolation()).text().contains("lease.ttl"));
}

}  // namespace lockstep::test::workers
