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

}  // namespace lockstep::test::true_verdicts
