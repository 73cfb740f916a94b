// Several rates, or a log and rates, for one input of `lease`.
#include "tests/lease/lease_program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

#include <string>

namespace lockstep::test::added_rates {

using lease_program::Advice;
using lease_program::Cases;

TEST_CASE("added-rates: the losses of two rates add up, in the formula and in the simulation") {
    const Cases cases;
    for (const char* option :
         first_or_all(2, {"--pauses", "--outages", "--partitions", "--failovers"})) {
        const Advice advice = cases.lease(fmt::format(
            "{0} '10/day x 30s' {0} '20/day x 1s' '30/day x 20s..40s' --lease 10s --span 8d",
            option));
        CHECK(advice.figure(10, "losses") == Approx(40 * 30));
        const double counted = advice.report.at("settings").at(0).at("counts").at("losses");
        CHECK(counted == Approx(40 * 8).epsilon(0.2));
    }
}

TEST_CASE("added-rates: a rare long pause decides the lease, in any order") {
    const Cases cases;
    const std::string often = " --pauses '10/hour x 200ms..2s'";
    const std::string rare = " --pauses '1/week x 18s'";
    const Advice advice = cases.lease(often + rare);
    CHECK(advice.says("pauses 10/hour x 200ms..2s; pauses 1/week x 18s"));
    CHECK(advice.advised().at("pause_borne_s") >= 18 * 1.25);
    CHECK(cases.lease(rare + often + " --pauses 0").lease_s() == advice.lease_s());
    CHECK(program::says(cases.lockstep_says("lease --from report.json"),
                        fmt::format("Use a lease of {:g} s", advice.lease_s())));
}

TEST_CASE("added-rates: a rate adds to a log, and is not blamed on a line of it") {
    const Cases cases;
    cases.write_gc_log("gc.log", 3, 25);
    const Advice advice =
        cases.lease("--pauses '2/day x 40s' --pauses gc.log --lease 10s --span 9d -v");
    CHECK(advice.figure(10, "losses") == Approx(60 + 10).epsilon(0.01));
    CHECK(advice.says("stop of 25 s: 3 of 3 cost the lease gc.log:37"));
    CHECK(advice.says("the shortest of them took 40 s"));
}

TEST_CASE("added-rates: crashes and deploys add up") {
    const Advice advice = Cases().lease(
        "--pauses 0 --lease 10s,20s --crashes 1/day --crashes 2/month --deploys 1/day 3/day");
    CHECK(advice.says("crashes 32 times a month, and is deployed 120 times"));
}

TEST_CASE("added-rates: what cannot be added is refused") {
    program::refuses("lease --pauses '1/day x 2s' --pauses 2/day", "does not say how long");
    program::refuses("lease --pauses '1/day x 2s' --pauses 8s", "found '8s'");
    program::refuses("lease --rtt 1ms --rtt 5ms", "do not add up");
}

}  // namespace lockstep::test::added_rates
