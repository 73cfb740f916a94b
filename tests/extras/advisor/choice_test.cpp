// What `lease` advises when logs are short, events are rare, and rates are only defaults.
#include "tests/lease/lease_program.hpp"

namespace lockstep::test::lease_choice {

using lease_program::Advice;
using lease_program::brief_span;
using lease_program::Cases;

TEST_CASE("lease-choice: ten minutes of log give the usual lease", "[long]") {
    const Cases cases;
    const std::string log = "--pauses gc-ten-minutes.log ";
    for (const std::string now : {"15s/10s/2s", "137s/107s/26s", "8s/5s/1s"}) {
        const Advice advice = cases.lease(fmt::format("{}--emit kubernetes --now {}", log, now));
        // OpenShift's times leave 4 s for a reply, which takes a longer lease.
        CHECK(advice.lease_s() == (now == "137s/107s/26s" ? 20 : 15));
        CHECK(advice.keeps() == (now == "15s/10s/2s"));
        CHECK_FALSE(advice.is_supported());
        CHECK(advice.says("unless you must survive pauses or outages"));
        CHECK(advice.says("Too little data to be sure: a log covers only 10 min. A log of"));
        CHECK(advice.says("leaseDuration") == (now == "8s/5s/1s"));
    }
    CHECK(cases.lease(log + "--preset kubernetes --now 15s/10s/2s --deploys 2/day --loss-cost 10m")
              .lease_s() >= 10);
    CHECK(cases.lease(log).lease_s() == 15);
    const Advice later = cases.lease(log + "--now 15s/10s/2s");
    CHECK(later.says("the client sets a deadline of 11.85 s"));
    CHECK(later.says("For Kubernetes or Patroni, add --preset"));
    CHECK(cases.lease(log + "--preset kubernetes").lease_s() == 15);
    CHECK(cases.lease(log + "--want 'crash p99 < 1m'").lease_s() == 15);
    CHECK(cases.lease(log + "--want 'expiries < 1/month'").says("The closest is 15/"));
}

TEST_CASE("lease-choice: a log of less than a day may be one incident, and gives no rate",
          "[long]") {
    const Cases cases;
    cases.write("two.csv",
                "start,end\n2026-03-01 10:00:00,2026-03-01 10:01:30\n"
                "2026-03-01 10:18:00,2026-03-01 10:20:00\n");
    for (const char* input : {"--outages", "--partitions", "--pauses '1/day x 1s' --crashes"}) {
        const Advice advice = cases.lease(fmt::format("{} two.csv --emit kubernetes", input));
        CHECK(advice.code == 3);
        CHECK(advice.says("Too little data to choose. Start from the usual lease of 10 to 15 s."));
        CHECK(advice.says("A log of 28 days would settle it."));
        CHECK_FALSE(advice.says("leaseDuration"));
        CHECK_FALSE(advice.report.contains("chosen"));
    }
    const Advice kept = cases.lease("--outages two.csv --preset kubernetes --now 15s/10s/2s");
    CHECK(kept.code == 0);
    CHECK(kept.says("Keep a lease of 15 s"));
    CHECK(kept.says("add --want 'outage survived > 120s'"));
    CHECK(cases.lease("--outages two.csv --emit kubernetes --want 'outage survived > 120s'")
              .says("leaseDuration: 180s"));
    cases.write("quarter.csv",
                "time,duration_s\n2026-01-01 00:00:00,\n2026-03-01 10:00:00,90\n"
                "2026-03-01 10:18:00,120\n2026-04-01 00:00:00,\n");
    CHECK(cases.lease("--outages quarter.csv --emit kubernetes --loss-cost 15m")
              .says("leaseDuration: 156s"));
    CHECK_FALSE(cases.lease("--outages two.csv --pauses '1/day x 40s'").says("usual lease"));
    // The log has no outage of 210 s, which a replay would make of its last and its first.
    CHECK(cases.lease("--outages two.csv --without-allowance").lease_s() == Approx(165).margin(5));

    cases.write("gc.log",
                "[1.000s][info][gc] GC(1) Pause Young 9M->2M(9M) 20.000ms\n"
                "[600.000s][info][gc] GC(2) Pause Full 9M->2M(9M) 20000.000ms\n");
    const Advice paused = cases.lease("--pauses gc.log --emit kubernetes");
    CHECK(paused.lease_s() == Approx(45).margin(15));
    CHECK(paused.code == 3);
    CHECK_FALSE(paused.says("leaseDuration"));
    CHECK(cases.lease("--pauses gc.log --emit kubernetes --lease 45s").says("leaseDuration: 45s"));
}

TEST_CASE("lease-choice: the first screen shows the costs that the choice rests on") {
    const Cases cases;
    const std::string outages = "--outages '1/month x 60s' --preset kubernetes --now 15s/10s/2s";
    const Advice advice = cases.lease(outages);
    CHECK(advice.says("Lost time: 6.18 min a month (6.03 min after crashes, "));
    CHECK(advice.says("6.18 min <- chosen"));
    CHECK(advice.says("if an expiry costs more than 4.86 min (otherwise 15 s)"));
    CHECK(advice.screen.find("15/10/2 s") == advice.screen.rfind("15/10/2 s"));
    if (wants_all_cases()) {
        CHECK(cases.lease(outages + " --deploys 2/day").says("after crashes and deploys, "));
        CHECK(cases.lease(outages + " --verbose")
                  .says("deploys 2/day simulated only to time a release"));
        CHECK_FALSE(cases.lease("--outages up-rolling-restart.json").says("0 ns"));
    }
}

TEST_CASE("lease-choice: the allowance stands apart, fades, and can be left out") {
    const Cases cases;
    double before = 1;
    for (const int days : every_nth_or_all(2, std::vector{1, 7, 90})) {
        cases.write_gc_log("gc.log", days);
        const Advice advice = cases.lease("--pauses gc.log --lease 15s");
        CHECK(advice.figure(15, "losses") == 0);
        const double unseen = advice.report.at("unseen_losses_a_month").at(0);
        CHECK(unseen > 0);
        CHECK(unseen < before);
        before = unseen;
    }
    // 15 s would survive the longest stop, but the next one may be longer.
    cases.write_gc_log("gc.log", 7, 9);
    CHECK(cases.lease("--pauses gc.log").lease_s() >= 30);
    if (wants_all_cases()) {
        CHECK(cases.lease("--pauses gc.log --preset kubernetes --now 15s/10s/2s").lease_s() >= 30);
    }
    const Advice literal = cases.lease("--preset embedded --pauses gc.log --without-allowance");
    CHECK(literal.lease_s() <= 15);
    CHECK(literal.report.at("unseen_losses_a_month").at(0) == 0);
}

TEST_CASE("lease-choice: long calm logs, or frequent crashes and cheap losses, shorten the lease") {
    const Cases cases;
    cases.write_gc_log("calm.log", 90);
    const Advice calm = cases.lease("--preset embedded --pauses calm.log --now 15s/14s/5s");
    CHECK(calm.says("Change to a lease of 6 s"));
    CHECK(calm.says("unless you must survive outages of more than 3.4 s; yours survives 8.5 s."));
    CHECK_FALSE(calm.is_supported());
    if (wants_all_cases()) {
        const Advice cut = cases.lease("--pauses calm.log --now 137s/107s/26s --emit kubernetes");
        CHECK(cut.code == 3);
        CHECK_FALSE(cut.says("leaseDuration"));
        const Advice sure =
            cases.lease("--preset embedded --pauses calm.log --now 15s/14s/5s --outages 0");
        CHECK(sure.lease_s() == 6);
        CHECK(sure.is_supported());
    }
    const std::string hasty =
        "--preset embedded --now 15s/14s/5s --crashes 10/day --loss-cost 5s --pauses ";
    for (const char* pauses : first_or_all(1, {"'1/day x 14s'", "gc-ten-minutes.log"})) {
        const Advice advice = cases.lease(hasty + pauses);
        CHECK(advice.lease_s() == 6);
        CHECK(advice.advised().at("outage_borne_s") >= 3);
    }
    if (wants_all_cases()) {
        const std::string etcd =
            "--preset etcd --crashes 10/day --loss-cost 1s --pauses '1/day x 14s'";
        CHECK(cases.lease(etcd).advised().at("outage_borne_s") > 2.5);
        const Advice without_elections = cases.lease(etcd + " --failovers 0");
        CHECK(without_elections.lease_s() == 2);
        CHECK(without_elections.says("may not survive an election"));
    }
}

TEST_CASE("lease-choice: frequent deploys and cheap losses buy more losses") {
    const Cases cases;
    const std::string openshift = "--outages '1/month x 60s' --emit kubernetes --points 20 ";
    for (const char* now : first_or_all(1, {"--now 137s/107s/26s", "--now 15s/10s/2s", ""})) {
        const Advice advice = cases.lease(openshift + now);
        CHECK(advice.lease_s() == Approx(82).margin(3));
        CHECK(advice.says("retryPeriod: 2s"));
        CHECK(advice.figure(15, "losses") == Approx(1));
        CHECK(advice.figure(advice.lease_s(), "losses") == 0);
    }
    const Advice deployed =
        cases.lease(openshift + "--now 137s/107s/26s --deploys 2/day --loss-cost 10m");
    CHECK(deployed.lease_s() < 20);
    CHECK(deployed.says("It gives up on outages"));
    CHECK(deployed.says("--release-on-cancel"));
    if (wants_all_cases()) {
        const std::string rare = "--outages '2/year x 60s' --preset kubernetes";
        CHECK(cases.lease(rare).lease_s() == 15);
        CHECK(cases.lease(rare + " --loss-cost 100m").lease_s() == 82);
    }
}

TEST_CASE("lease-choice: the search reaches as far as the inputs need") {
    const Cases cases;
    const std::string outages = "--outages '2/month x 120s..150s' --emit kubernetes ";
    const Advice costly = cases.lease(outages + "--now 15s/10s/2s --loss-cost 10h");
    CHECK(costly.says("leaseDuration: 194s"));
    CHECK_FALSE(costly.says("outside your list"));
    if (wants_all_cases()) {
        const Advice coarse = cases.lease(outages + "--now 15s/10s/2s --points 10");
        CHECK(coarse.lease_s() == 194);
        // The longer lease (194 s instead of 15 s) avoids 2 expiries a month. But it makes each
        // takeover about 180 s slower, and the default is 4.29 takeovers a month (one a week). So
        // it pays off if an expiry costs more than 4.29 * 180 s / 2, or about 385 s.
        CHECK(coarse.report.at("break_even").at("from").at("loss_cost_s") ==
              Approx(385).margin(25));
        CHECK(cases.lease("--outages '2/month x 150s' --preset etcd").lease_s() ==
              Approx(290).margin(10));
        CHECK(cases.lease("--pauses '1/day x 3h' --loss-cost 2h").lease_s() > 3.75 * 3'600);
        const Advice listed = cases.lease(outages + "--lease 5s,15s --loss-cost 10h");
        CHECK(listed.code == 3);
        CHECK(listed.says("outside your list: 194/"));
        CHECK_FALSE(listed.says("leaseDuration"));
        CHECK(cases.lease(outages + "--lease 15s --loss-cost 10h").says("leaseDuration: 15s"));
    }
}

TEST_CASE("lease-choice: an equal or hardly better setting is no reason for a change") {
    const Cases cases;
    CHECK(cases.lease("--pauses '1/week x 20s' --preset zookeeper --now 40s/40s/13.333s").keeps());
    const std::string known =
        "--preset embedded --pauses '1/day x 14s' --crashes 1/day --loss-cost 10m --now ";
    CHECK(cases.lease(known + "22s/21.9s/4s").keeps());
    CHECK_FALSE(cases.lease(known + "30s/29s/10s").keeps());
}

TEST_CASE("lease-choice: the seed does not decide", "[long]") {
    const Cases cases;
    for (int seed = 1; seed <= 10; ++seed) {
        const std::string rare =
            fmt::format("--outages '4/year x 40s' --lease 5s,75s --seed {} ", seed);
        const Advice advice = cases.lease(rare + "--loss-cost 1h");
        CHECK(advice.lease_s() == 75);
        CHECK(advice.figure(5, "losses") == Approx(0.33).margin(0.005));
        CHECK(cases.lease(rare + "--want 'losses < 2/year'").lease_s() == 75);
        const std::string paused =
            fmt::format("--pauses '4/year x 40s' --lease 5s,30s,75s --seed {} --want ", seed);
        CHECK(cases.lease(paused + "'taken over < 2/year'").lease_s() == 75);
        CHECK(cases.lease(paused + "'refused writes < 2/year'").lease_s() == 75);
        const Advice belief = cases.lease(paused + "'double belief < 100s/year' --loss-cost 1s");
        CHECK(belief.lease_s() == 30);
        // A pause begins 4.75 s after a renewal, on average.
        CHECK(belief.figure(30, "double belief") == Approx(4 * 14.75).epsilon(0.05));
    }
}

TEST_CASE("lease-choice: a target for outages gives the shortest setting with a margin") {
    const Cases cases;
    const std::string outages = "--outages '1/month x 60s' --emit kubernetes ";
    const Advice advice = cases.lease(outages + "--want 'outage survived > 60s'");
    CHECK(advice.says("leaseDuration: 82s renewDeadline: 77s retryPeriod: 2s"));
    CHECK(advice.says("outage survived > 60s: yes, 76 s"));
    if (wants_all_cases()) {
        CHECK(cases.lease(outages + "--want 'outage survived > 60s' --lease 77s,78s").code == 3);
        CHECK(cases.lease(outages + "--want 'outage survived >= 60s' --lease 77s,78s").lease_s() ==
              77);
        CHECK(cases.lease(outages + "--want 'outage survived >= 5m'")
                  .advised()
                  .at("outage_borne_s") == Approx(380).margin(5));
        CHECK(cases.lease("--emit kubernetes --want 'outage survived > 60s'").lease_s() == 82);
        const std::string minute = " --want 'outage survived > 60s'";
        CHECK(cases.lease("--preset patroni" + minute)
                  .says("ttl: 162, retry_timeout: 76, loop_wait: 10"));
        CHECK(cases.lease("--preset openshift --emit kubernetes" + minute)
                  .says("leaseDuration: 241s renewDeadline: 105s retryPeriod: 26s"));
        CHECK(cases.lease("--emit kubernetes --want 'outage survived > 3s'").lease_s() == 15);
        // The target says nothing about pauses.
        CHECK(cases.lease("--pauses '1/day x 30s' --want 'outage survived > 5s'").lease_s() >= 40);
    }
    program::refuses("lease --want 'outage survived < 60s'", "'outage survived > 60s'");
    program::refuses("lease --want 'outage survived > long'", "'outage survived > 60s'");
}

TEST_CASE("lease-choice: a Kubernetes leader that releases has quick deploys, and a trap") {
    const Cases cases;
    const std::string leader = "--outages '1/month x 60s' --emit kubernetes --release-on-cancel ";
    const Advice advice = cases.lease(leader + "--deploys 2/day --loss-cost 1h");
    CHECK(advice.says("leaseDuration: 160s renewDeadline: 77s retryPeriod: 2s"));
    CHECK(advice.says("the preset's deadline is cut"));
    CHECK(advice.says("Turn ReleaseOnCancel on"));
    CHECK(advice.says("can free the next leader's lease"));
    CHECK(advice.figure(160, "release takeover p50") < 5);
    CHECK(advice.figure(160, "crash takeover p50") > 160);
    CHECK(cases.lockstep_says("lease --from report.json --emit kubernetes")
              .out.contains("Turn ReleaseOnCancel on"));
    // A cut-off leader tries to release for another 10 s, and works beside the next leader.
    const Advice trapped =
        cases.lease(leader + "--lease 15s --now 15s/10s/2s --partitions '9/day x 60s'");
    CHECK_FALSE(trapped.keeps());
    CHECK(trapped.report.at("now").at("figures").at("double belief").at("value") > 0);
    CHECK(trapped.figure(15, "double belief") == 0);
    program::refuses("lease --release-on-cancel --preset etcd", "--preset kubernetes");
    program::refuses("lease --release-on-cancel --preset kubernetes --lease 15s --deadline 10s",
                     "tries to release");
}

TEST_CASE("lease-choice: a deadline in whole seconds does not lengthen a short lease") {
    // An election needs a deadline above 4 s. Two of those, a renewal and a reply fit into 14 s.
    for (const std::string system : {"--preset kubernetes", "--emit kubernetes"}) {
        const Advice advice = Cases().lease(
            system + " --release-on-cancel --pauses '3/month x 16s' --crashes 230/month");
        CHECK(advice.lease_s() == 14);
        CHECK(advice.advised().at("outage_borne_s") >= 4);
    }
}

TEST_CASE("lease-choice: an attempt to renew that is too late for its answer saves nothing") {
    const Cases cases;
    cases.write("outage.csv", "time,duration_s\n1700000000,\n1701296000,29\n1702592000,\n");
    const auto unseen = [&cases](const std::string& options) -> double {
        return cases.lease("--preset dynamodb --outages outage.csv --lease 121s " + options)
            .report.at("unseen_losses_a_month")
            .at(0);
    };
    // The holder renews about three times per lease, so it may retry once before its deadline.
    // With 40.4 s, the retry is too late. With 40.333 s, 40.3 s and 40 s, its answer has 1 ms,
    // 100 ms and 1 s to arrive.
    const double with_one_attempt = unseen("--renew 40.4s");
    CHECK(unseen("--renew 40.333s") == Approx(with_one_attempt).epsilon(0.05));
    CHECK(unseen("--renew 40.3s --rtt 200ms") == Approx(with_one_attempt).epsilon(0.05));
    CHECK(unseen("--renew 40s") < with_one_attempt / 2);
}

TEST_CASE("lease-choice: a full screen still names the prices that it assumed") {
    const Advice advice = Cases().lease(
        "--preset kubernetes --pauses '3/month x 300s' --now 1300s --deadline lease-30s");
    CHECK(advice.says("risk of two leaders if replies are slow"));
    CHECK(advice.says("assumed the holder crashes once a week"));
    CHECK(advice.says("assumed an expiry costs 10 min"));
}

TEST_CASE("lease-choice: OpenShift's leader releases, and gets the time for it") {
    const Cases cases;
    for (const char* options :
         first_or_all(1, {"--outages '1/month x 60s' --now 137s",
                          "--pauses gc-ten-minutes.log --now 137s/107s/26s",
                          "--outages '1/month x 60s' --now 137s/107s/26s --release-on-cancel"})) {
        const Advice advice = cases.lease(std::string("--preset openshift ") + options);
        CHECK(advice.says("137/107/26 s, is not safe with ReleaseOnCancel"));
        const auto& setting = advice.advised().at("setting");
        CHECK(setting.at("renew_s") == 26);
        CHECK(26 + 2 * setting.at("deadline_s").get<double>() < advice.lease_s());
        CHECK(advice.advised().at("outage_borne_s") >= 104);
        CHECK(advice.figure(advice.lease_s(), "release takeover p50") < 40);
    }
}

TEST_CASE("lease-choice: it follows public decisions, or says why not") {
    const Cases cases;
    // OpenShift renews every 26 s, and survives outages of a minute.
    const std::string openshift =
        "--preset kubernetes --now 137s/107s/26s --outages '1/month x 60s'";
    CHECK(cases.lease(openshift).says(
        "It renews 13 times as often as yours. To keep today's load, add --renew 26s."));
    const Advice same_load = cases.lease(openshift + " --renew 26s");
    CHECK(same_load.advised().at("outage_borne_s") >= 75);
    CHECK_FALSE(same_load.says("times as often"));
    // github.com/open-telemetry/opentelemetry-operator/issues/3058: with the same times, a restart
    // took over two minutes. The proposed repair is a release at exit.
    for (const char* facts :
         first_or_all(1, {" --deploys 1/week", " --deploys 2/day --emit kubernetes", ""}))
        CHECK(cases.lease(openshift + facts).says("try --release-on-cancel"));
    if (wants_all_cases()) {
        // github.com/opensearch-project/opensearch-k8s-operator/pull/1553 lengthens the defaults,
        // because slow answers of the API server cost the lease twice in an afternoon.
        CHECK(cases.lease("--preset kubernetes --now 15s/10s/2s --outages '2/day x 10s..15s'")
                  .lease_s() > 15);
        // github.com/ricoberger/vault-secrets-operator/pull/373 renews every 10 s, to cut the
        // writes.
        const Advice quiet =
            cases.lease("--preset kubernetes --now 15s/10s/2s --want 'renewals < 110'");
        CHECK(quiet.lease_s() > 15);
        CHECK(quiet.advised().at("setting").at("renew_s") >= 10);
    }
}

TEST_CASE("lease-choice: Patroni's three settings have a preset") {
    const Cases cases;
    const std::string defaults = "--outages '1/week x 10s..15s' --now 30s/10s/10s";
    program::refuses("lease " + defaults, "add --preset patroni");
    CHECK(cases.lease(defaults + " --preset patroni")
              .says("ttl: 50, retry_timeout: 20, loop_wait: 10"));
    program::refuses("lease --preset patroni --now 30s/15s/10s", "2 x retry_timeout <= ttl");
    program::refuses("lease --preset patroni --lease 15s", "at least 20 s");
}

TEST_CASE("lease-choice: stalls of the disk cost leases, and leave the other syncs fast") {
    const Cases cases;
    for (const char* more : first_or_all(1, {"--failovers 1/week", ""})) {
        const Advice advice = cases.lease(
            std::string("--disk etcd-three-stalls.log --preset kubernetes --lease 15s,60s ") +
            more);
        CHECK(advice.lease_s() == 60);
        CHECK(advice.figure(15, "losses") == Approx(2));
        CHECK(advice.figure(60, "crash takeover mean") == Approx(62.4).margin(0.7));
    }
    if (wants_all_cases()) {
        const std::string open =
            "--disk fsync-open-bucket.txt --failovers 1/week --preset kubernetes --lease 15s,60s ";
        const Advice unknown = cases.lease(open + brief_span());
        CHECK(unknown.says("The expiries are unknown: 50 of the syncs took over 8.19 s"));
        CHECK_FALSE(unknown.is_supported());
        for (const char* claim : {" 0 expiries", "whatever"}) CHECK_FALSE(unknown.says(claim));
        const Advice emitted = cases.lease("--disk fsync-open-bucket.txt --emit kubernetes");
        CHECK(emitted.code == 3);
        for (const char* claim : {" 0 expiries", "leaseDuration"}) CHECK_FALSE(emitted.says(claim));
        CHECK(cases.lease(open + "--want 'losses < 5/month'" + brief_span()).code == 3);
    }
}

TEST_CASE("lease-choice: only inputs about outages let it cut a long lease") {
    const Cases cases;
    cases.write_gc_log("calm.log", 90);
    for (const char* more :
         first_or_all(1, {"--now 137s/107s/26s --failovers 1/month", "--now 30s/20s/5s"})) {
        const Advice advice =
            cases.lease(fmt::format("--pauses calm.log --emit kubernetes {}", more));
        CHECK(advice.code == 3);
        CHECK(advice.says("no input says which outages"));
    }
}

TEST_CASE("lease-choice: a target for short outages does not make longer ones free") {
    const Advice advice = Cases().lease(
        "--outages '1/week x 20s..90s' --want 'outage survived > 15s' --emit kubernetes");
    CHECK(advice.lease_s() > 90);
}

TEST_CASE("lease-choice: a long span does not keep the search from short leases", "[long]") {
    const Advice advice = Cases().lease(
        "--pauses '1/day x 100ms' --outages 0 --crashes 5/day --loss-cost 10s --span 540d "
        "--preset kubernetes");
    // The deadline outlasts an election, and a reply may take 3 s.
    CHECK(advice.lease_s() <= 10);
}

TEST_CASE("lease-choice: a rate of 0 means never") {
    const Advice advice = Cases().lease("--pauses '1/day x 14s' --crashes 0 --deploys 0 --disk 0");
    CHECK(advice.code == 0);
    CHECK(advice.report.at("crashes_a_month") == 0);
    CHECK(advice.report.at("deploys_a_month") == 0);
}

}  // namespace lockstep::test::lease_choice
