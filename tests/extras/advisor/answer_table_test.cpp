// The table in the answer of `lease`, and the lines that explain it.
#include "tests/lease/lease_program.hpp"
#include "tests/support/catch.hpp"

#include <cmath>
#include <string>

namespace lockstep::test::answer_table {

using lease_program::Advice;
using lease_program::Cases;

TEST_CASE("answer-table: the answer names its client, and says why its deadline is early") {
    const Cases cases;
    const std::string question = "--pauses '1/day x 14s' --lease 17s --renew 2s";
    const Advice http = cases.lease(question);
    CHECK(http.figure(17, "losses") == Approx(30));
    for (const char* words : {"Lockstep's HTTP client", "--preset embedded", "21% early, to let"})
        CHECK(http.says(words));
    const Advice embedded = cases.lease(question + " --preset embedded");
    CHECK(embedded.figure(17, "losses") == 0);
    CHECK(embedded.says("the embedded client"));
    CHECK_FALSE(embedded.says("early"));
    CHECK_FALSE(cases.lease(question + " --preset kubernetes").says("HTTP client"));
}

TEST_CASE("answer-table: a row that is ruled out has its own reason") {
    const Cases cases;
    const Advice listed =
        cases.lease("--pauses '1/day x 14s' --lease 5s,10s,15s,60s --renew lease/3");
    CHECK(listed.says("does not survive an election"));
    CHECK_FALSE(listed.says("too little margin"));
    const Advice both = cases.lease("--pauses '1/day x 14s' --lease 5s,33s,60s --renew lease/3");
    CHECK(both.says("does not survive an election (5/"));
    CHECK(both.says("too little margin (33/"));
    CHECK(cases
              .lease(fmt::format("--pauses {0}/gc.log.gz --outages {0}/outages.csv --now 15s",
                                 std::string(places::test_dir) + "/../examples/lease"))
              .says("<- now (too little margin)"));
}

TEST_CASE("answer-table: a jump of the unseen expiries is explained") {
    const Cases cases;
    const Advice advice =
        cases.lease("--pauses '1/day x 14s' --lease 15s,20s,25s --renew 2s --html page.html");
    CHECK(advice.says("unseen time lost/mo"));
    CHECK(advice.says("Unseen expiries jump at 20 s"));
    CHECK_THAT(cases.read("page.html"), Catch::Contains("Unseen expiries jump at 20 s"));
    CHECK_FALSE(cases.lease("--pauses '1/day x 14s' --lease 15s,25s --renew 2s").says("jump"));
}

TEST_CASE("answer-table: a range has round steps from end to end") {
    const Cases cases;
    const Advice advice =
        cases.lease("--pauses '1/day x 14s' --lease 5s..60s --points 20 --span 2d");
    for (const char* row : {" 5/", " 10/", " 20/", " 30/", " 40/", " 60/"}) CHECK(advice.says(row));
    CHECK(advice.report.at("settings").size() == 20);
    for (const auto& one : advice.report.at("settings"))
        CHECK(std::fmod(one.at("setting").at("lease_s").get<double>(), 0.5) == 0);
    const Advice renewals =
        cases.lease("--pauses '1/day x 14s' --lease 30s --renew 1s..10s --points 12 --span 2d");
    for (const char* row : {"23.7/1 s", "23.7/5 s", "23.7/10 s"}) CHECK(renewals.says(row));
}

TEST_CASE("answer-table: a note on the page reads well if it is about no file") {
    const Cases cases;
    cases.lease("--preset kubernetes --pauses '9/day x 14s' --lease 15s,20s --html page.html");
    CHECK_THAT(cases.read("page.html"), Catch::Contains("<li>note: Expiries by pauses"));
}

}  // namespace lockstep::test::answer_table
