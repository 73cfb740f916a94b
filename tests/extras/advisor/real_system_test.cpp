// Questions whose advice once could not be followed, or disagreed with its own figures.
#include "tests/lease/lease_program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/patterns.hpp"

namespace lockstep::test::lease_program {
namespace {

std::string times_of(const Advice& advice) {
    const auto& setting = advice.advised().at("setting");
    return fmt::format("{}/{}/{}", setting.at("lease_s").get<double>(),
                       setting.at("deadline_s").get<double>(), setting.at("renew_s").get<double>());
}

}  // namespace

TEST_CASE("lease-cases: the printed price chooses, and the first line says if it decides") {
    const Cases cases;
    const std::string question =
        "--preset kubernetes --now 15s/10s/2s --outages '1/month x 10m' --emit kubernetes";
    const Advice guessed = cases.lease(question);
    CHECK(guessed.screen.starts_with(
        "Keep a lease of 15 s if an expiry costs less than 52.7 min (otherwise 765 s)"));
    CHECK(guessed.says("Keep your current settings"));
    const Advice stated = cases.lease(question + " --loss-cost 10min");
    CHECK(times_of(stated) == times_of(guessed));
    CHECK_FALSE(stated.says("if an expiry costs"));
    CHECK(cases.lease(question + " --loss-cost 53min").lease_s() == 765);
}

TEST_CASE("lease-cases: nothing renews more rarely than its preset or its user") {
    const Cases cases;
    CHECK(times_of(cases.lease("--preset patroni --now 30s/10s/10s --pauses '1/day x 1s'")) ==
          "20/5/10");
    if (wants_all_cases()) {
        CHECK(
            times_of(cases.lease("--preset kubernetes --outages '1/day x 4046s'")).ends_with("/2"));
        CHECK(times_of(cases.lease("--preset kubernetes --outages '1/day x 40s' --lease 30s,90s"))
                  .ends_with("/2"));
    }
    CHECK(times_of(cases.lease("--preset kubernetes --outages '1/day x 40s' --now 15s/10s/1s"))
              .ends_with("/1"));
    if (wants_all_cases()) {
        CHECK(times_of(cases.lease(
                           "--preset kubernetes --outages '1/day x 40s' --want 'renewals < 260'"))
                  .ends_with("/4"));
    }
}

TEST_CASE("lease-cases: ZooKeeper's losses are those of its simulation") {
    const Cases cases;
    const Advice advice =
        cases.lease("--preset zookeeper --outages '20/day x 10s' --lease 15s --span 900d");
    const double counted = advice.advised().at("counts").at("losses").get<double>() / 30;
    CHECK(advice.advised().at("expected").at("losses").get<double>() ==
          Approx(counted).epsilon(0.2));
    CHECK(advice.figure(15, "refused writes") <= advice.figure(15, "taken over"));
    CHECK(cases
              .lease("--preset zookeeper --outages '20/day x 10s' --now 15s --observed '7 losses "
                     "in 30d'")
              .says("you saw 7: consistent"));
}

TEST_CASE("lease-cases: an excerpt of lost leases checks nothing") {
    const Advice advice = Cases().lease(
        "--preset kubernetes --now 15s/10s/2s --outages '1/week x 30s' --observed crash-lines.log");
    CHECK(advice.code == 0);
    CHECK(advice.lease_s() == 45);
    CHECK(advice.says("too short to check the model"));
}

TEST_CASE("lease-cases: a renewal at half the lease is evaluated, with a warning") {
    const Cases cases;
    for (const std::string option : {"--renew lease/2", "--now 60s/60s/30s"}) {
        const Advice advice = cases.lease("--pauses '1/day x 2s' " + option);
        CHECK(advice.code == 0);
        CHECK(advice.says("clients renew at least three times in a lease"));
    }
    CHECK(cases.lease("--pauses '1/day x 2s' --now 60s/60s/30s").says("60/60/30 s 29.9 s"));
}

TEST_CASE("lease-cases: more frequent renewals survive an outage within a target") {
    const Advice advice = Cases().lease(
        "--preset patroni --now 20s/5s/5s --outages '1/month x 8s' --want 'crash takeover p99 < "
        "21s'");
    CHECK(times_of(advice) == "20/9/2");
    CHECK(advice.says("Expect 0 expiries"));
}

TEST_CASE("lease-cases: a summary of Prometheus is named, with what to give instead") {
    const Cases cases;
    for (const std::string pauses :
         {"spring.metrics", "'spring.metrics column jvm_gc_pause_seconds'"})
        CHECK(cases.lease("--pauses " + pauses)
                  .says("jvm_gc_pause_seconds is a summary, which does not say how often long "
                        "values come. Give a GC log"));
    CHECK(cases.lease("--pauses go.metrics").says("GODEBUG=gctrace=1"));
}

TEST_CASE("lease-cases: lengths of time are read and printed alike") {
    const Cases cases;
    CHECK(times_of(cases.lease("--outages '1/month x 2min'")) ==
          times_of(cases.lease("--outages '1/month x 120 s'")));
    CHECK(cases.lease("--outages '1/quarter x 60s'").says("'quarter' is not a period"));
    CHECK(cases.lease("--pauses '1/day x 2s' --now 12h").says(" 43200/42758/13968 s "));
    const Advice far =
        cases.lease("--preset kubernetes --outages '1/day x 4046s' --emit kubernetes");
    const PatternMatch deadline = first_match(far.screen, R"(renewDeadline: (\d+)s)");
    REQUIRE_FALSE(deadline.empty());
    CHECK(far.says("a deadline of " + deadline[1] + " s "));
}

// tests/serve/advice_test.py holds this advice against the real clients.
TEST_CASE("lease-cases: the default advice can be typed into Lockstep's clients") {
    const Cases cases;
    const Advice advice = cases.lease("--pauses '1/day x 14s' --emit lockstep");
    CHECK(times_of(advice) == "25/19.75/2");
    CHECK(advice.says("lockstepctl lock NAME --lease 25s --renew 2s"));
    CHECK(times_of(cases.lease("--pauses '1/day x 14s'")) == "25/19.75/2");
    CHECK(times_of(cases.lease("--pauses '1/day x 14s' --preset embedded")) == "20/19.9/2");
    CHECK(cases.lease("--pauses '1/day x 1h' --loss-cost 1h --emit lockstep")
              .says("Start all servers with --lease-max"));
}

TEST_CASE("lease-cases: a table without room for remarks says why a row is ruled out") {
    const Advice advice = Cases().lease(
        "--without-allowance --failovers 0 --pauses '65/month x 5s..17s' --outages 0 --lease "
        "5s,39s,92s");
    CHECK(advice.lease_s() == 92);
    CHECK(advice.says("ruled out: too little margin"));
}

TEST_CASE("lease-cases: each listed lease has a row, and a better one is that of the search") {
    const Cases cases;
    for (const std::string stops : first_or_all(
             1, {"--pauses '1/day x 2s..20s'", "--outages '1/week x 9s' --preset kubernetes"})) {
        const Advice listed = cases.lease("--lease 5s,10s,15s,60s " + stops);
        CHECK(listed.screen.starts_with("Use a lease of 60 s"));
        CHECK_FALSE(
            first_match(listed.screen,
                        R"(renewals 5/.*/min.* 10/.*/min.* 15/.*/min.* 60/.*/min <- chosen)")
                .empty());
        CHECK(listed.says("Better, outside your list: " + times_of(cases.lease(stops)) + " s"));
    }
    CHECK_FALSE(first_match(cases.lease("--lease 5s,60s").screen,
                            R"(5/3.95/1.617 s .* 37.1/min .* 3.09/min)")
                    .empty());
    CHECK(cases.lease("--pauses '1/day x 4s' --want 'failover adds < 20s'")
              .says("failover adds < 20s: yes"));
}

}  // namespace lockstep::test::lease_program
