// Runs in which correct code once failed.
#include "tests/gate/verdict_cases.hpp"

#include <string>

namespace lockstep::test::true_verdicts {

TEST_CASE("red-runs: a restored cluster has the members that its clients know") {
    const Cases cases;
    cases.expect("run lockstepd-chaos --seed 4 --set service_settings.lost_at=19s", 0, {});
    cases.write("s.toml", R"(service = "lockstepd"
        service_settings.lost_at = "15s"
        run.faults_for = "16s"
        operation = [{ kind = "replace", aim = "n1", at = "2s" },
                     { kind = "replace", aim = "n2", at = "4s" },
                     { kind = "replace", aim = "n3", at = "6s" }])");
    cases.expect("explore s.toml --seeds 3 --no-shrink", 0, {});
}

TEST_CASE("red-runs: a restore after a revocation has time to serve") {
    const Cases cases;
    for (const std::string run : {"lockstepd-library --seed 2", "lockstepd-promises --seed 5"})
        cases.expect("run " + run + " --set service_settings.lost_at=12s", 0, {});
}

TEST_CASE("red-runs: an operator without a leader is judged like all other progress") {
    const Cases cases;
    const std::string operation = "\n[[operation]]\naim = 'n2'\nkind = 'replace'\n";
    cases.write("s.toml",
                "cluster.timer_resolution = '1s'\nservice_settings.pre_vote = false" + operation);
    cases.expect("run s.toml --seed 1887", 4, {"could not replace n2", "cluster.timer_resolution"});
    cases.write("s.toml", cases.read("nobody-leads.toml") + operation);
    cases.expect("run s.toml", 4, {"LIVE-4", "could not replace n2"});
    cases.expect("run s.toml --set run.slack=900ms", 1, {"end/stuck"});
}

TEST_CASE("red-runs: a busy model ends the session of a dead holder") {
    const Cases cases;
    cases.write("s.toml", R"(cluster = { servers = 3, clients = 8, locks = 8 }
        lease.ttl = "4s"
        workload = { think = "20ms..60ms", hold = "20ms..60ms", wait_max = "200ms" }
        run.faults_for = "10s"
        fault = [{ kind = "crash-kill", aim = "holder", at = "5s", for = "4s" }])");
    for (const std::string service : {"zookeeper", "chubby", "consumers"})
        cases.expect("run s.toml --set service=" + service, 0, {});
}

}  // namespace lockstep::test::true_verdicts
