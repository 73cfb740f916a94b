// Targets for the pause that a lease survives, and for takeovers after a release.
#include "tests/lease/lease_program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

#include <string>

namespace lockstep::test::targets {

using lease_program::Advice;
using lease_program::Cases;

TEST_CASE("lease-targets: a pause can be a target, also for a stored report") {
    const Cases cases;
    const std::string want = " --want 'pause survived > 20s'";
    const Advice advice = cases.lease(want);
    CHECK(advice.advised().at("pause_borne_s") > 20);
    CHECK(advice.lease_s() < 40);
    CHECK(advice.says("unless you must survive outages of"));
    // A lease of 45 s survives a pause of 21 s, but an outage of only 20 s.
    CHECK(cases.lease("--lease 45s" + want).code == 0);
    CHECK(cases.lockstep_says("lease --from report.json" + want).code == 0);
    CHECK(cases.lockstep_says("lease --from report.json --want 'outage survived > 20s'").code == 3);
    CHECK(cases.lease("--lease 30s" + want).code == 3);
    program::refuses("lease --want 'pause survived < 20s'", "write 'pause survived > 60s'");
}

TEST_CASE("lease-targets: a target for releases gets enough of them, however rare deploys are") {
    const Cases cases;
    const std::string question = "--pauses '1/day x 14s' --want 'graceful p99 < 2s' ";
    for (const char* more : first_or_all(1, {"--lease 25s --deploys 0", ""}))
        CHECK(cases.lease(question + more).says("graceful p99 < 2s: yes"));
    // This leader exits without a release.
    CHECK(cases.lease(question + "--preset kubernetes --lease 25s").says("graceful p99 < 2s: no"));
}

TEST_CASE("lease-targets: the error for an unknown figure has the names of the manual") {
    for (const char* name : {"stopped working, ", "graceful p99, ", "pause survived, "})
        program::refuses("lease --want 'speed < 1s'", name);
}

}  // namespace lockstep::test::targets
