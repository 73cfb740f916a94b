// The answer says no more than its inputs and its model can show.
#include "core/base/format.hpp"
#include "tests/extras/advisor/logs/meaning.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"
#include "tests/lease/lease_program.hpp"
#include "tests/support/catch.hpp"

#include <string>

namespace lockstep::test::lease_caveats {
namespace {

using lease_program::Advice;
using lease_program::brief_span;
using lease_program::Cases;

std::string column_reads_as(const std::string& name, const std::string& separator = ",") {
    lockstep::logs::ReadOptions options;
    options.unit = "s";
    const std::string text =
        fmt::format("\"Time\"{0}\"{1}\"\n@{0}3\n@{0}1\n@{0}2\n", separator, name);
    return meaning::outcome_of(
        lockstep::logs::read_text("log", meaning::with_times(text), options));
}

}  // namespace

TEST_CASE("lease-caveats: a share of time or an average is no length of a pause") {
    for (const char* name : {"rate(jvm_gc_collection_seconds_sum[1h])",
                             "max by (pod) (irate(gc_seconds_total[5m]))",
                             "gc_seconds_sum / gc_seconds_count",
                             "avg_over_time(gc_pause_seconds_max[1h])",
                             "Average pause",
                             "pause_mean",
                             "% Time in GC",
                             "GC time (%)",
                             "job:gc_seconds:rate5m",
                             "gc_share",
                             "Median pause",
                             "p50 pause",
                             "min pause",
                             "gc_pause{quantile=0.5}",
                             "avgpause",
                             "Ø Pause",
                             "ewma_pause",
                             "stddev_pause",
                             "rate_gc",
                             "gc time per minute",
                             "GC overhead",
                             "gc ms/s",
                             "histogram_quantile(0.5, rate(gc_pause_seconds_bucket[5m]))"})
        for (const char* separator : {",", ";", "\t"}) {
            INFO(name);
            CHECK_THAT(column_reads_as(name, separator), Catch::Contains("max_over_time("));
        }
    for (const char* name :
         {"histogram_quantile(0.99, rate(gc_pause_seconds_bucket[5m]))", "99% pause",
          "pause{pod=avg-1}", "rate-limiter pause", "percentile pause", "pause/safepoint",
          "pause migrate(db)", "longest pause per hour", "gc_pause{quantile=1}"}) {
        INFO(name);
        CHECK_THAT(column_reads_as(name), Catch::StartsWith("3 1 2 "));
    }
    meaning::expect_outcomes(
        {{"Series,Time,Value\nrate(gc_seconds[1h]),@,0.1\nrate(gc_seconds[1h]),@,0.2\n",
          "1: 'rate("}});
    const Cases cases;
    CHECK(cases.lease("--pauses gc-share.csv --outages 0 --now 60s --emit lockstep").code == 2);
    cases.write("longest.csv",
                meaning::with_times(
                    "Time,max_over_time(jvm_gc_pause_seconds_max[1h])\n@,0.2\n@,40\n@,0.1\n"));
    CHECK(program::says(cases.lockstep_says("data longest.csv"), " 40 s"));
}

TEST_CASE("lease-caveats: a query that scales its metric has no longer the metric's unit") {
    const Cases cases;
    for (const char* query : {"max_over_time(gc_pause_milliseconds_max[1h]) / 1000",
                              "max_over_time(gc_pause_seconds_max{job=a}[1h]) * 1000",
                              "1000 * max_over_time(gc_pause_seconds_max[1h])"}) {
        INFO(query);
        cases.write("scaled.csv",
                    meaning::with_times(fmt::format("Time,{}\n@,0.2\n@,40\n@,0.1\n", query)));
        CHECK(cases.lockstep_says("data scaled.csv").code == 2);
        CHECK(program::says(cases.lockstep_says("data scaled.csv --unit s"), " 40 s"));
    }
}

TEST_CASE("lease-caveats: a failure detector's pause has the unit that its line names") {
    const Cases cases;
    CHECK(program::says(cases.lockstep_says("data scylla.log"), "21.4 s"));
    std::string cut = cases.read("scylla.log");
    cases.write("cut.log", cut.erase(cut.find(" (milli"), 15));
    const auto without_unit = cases.lockstep_says("data cut.log");
    CHECK(without_unit.code == 2);
    CHECK(program::says(without_unit, "cut.log:2:"));
    CHECK(program::says(without_unit, "without a readable length"));
}

TEST_CASE("lease-caveats: without inputs, there are rows and no advice") {
    for (const char* arguments :
         first_or_all(2, {"--lease 5s,60s", "", "--now 30s --lease 10s", "--lease 15s"})) {
        const Advice advice = Cases().lease(arguments);
        CHECK(advice.code == 0);
        CHECK(advice.says("nothing is recommended"));
        CHECK(advice.says("pause outage takeover renewals"));
        CHECK(advice.says("/min"));
        CHECK_FALSE(advice.report.contains("chosen"));
    }
}

TEST_CASE("lease-caveats: JSON chooses nothing if the user's count refutes the model") {
    const std::string question = "--pauses '1/day x 14s' --span 8d --now 60s --observed ";
    CHECK(Cases().lease(question + "'0 losses in 30d'").report.contains("chosen"));
    CHECK_FALSE(Cases().lease(question + "'300 losses in 30d'").report.contains("chosen"));
}

TEST_CASE("lease-caveats: losses that the real client avoids are called an upper bound") {
    const Cases cases;
    const std::string pauses = "--preset kubernetes --pauses '1/day x 12s' --span 8d ";
    CHECK(cases.lease(pauses + "--lease 15s").says("This is an upper bound"));
    CHECK_FALSE(cases.lease("--lease 15s --pauses '1/day x 14s' --span 8d").says("upper bound"));
    if (wants_all_cases()) {
        CHECK(cases.lease("--preset redisson --lease 30s --outages '1/day x 15s'")
                  .says("This is an upper bound"));
        const std::string none_seen = "--now 15s/10s/2s --observed '0 losses in 30d'";
        CHECK(cases.lease(pauses + none_seen).code == 0);
        // The real clients survive only one kind of event better than the model.
        CHECK(cases
                  .lease("--preset kubernetes --pauses '1/month x 12s' --outages '1/day x 14s' " +
                         none_seen)
                  .code == 3);
        CHECK_FALSE(
            cases
                .lease(
                    "--preset consul --lease 15s --pauses '1/month x 12s' --outages '1/day x 5s'")
                .says("This is an upper bound"));
        // No client survives these.
        CHECK(cases.lease("--preset kubernetes --pauses '1/day x 40s' " + none_seen).code == 3);
    }
}

TEST_CASE("lease-caveats: a range points to its other rows, and to more frequent renewals") {
    const Advice advice =
        Cases().lease("--lease 2s..120s --pauses '1/day x 2s..20s' --span 8d --points 20");
    CHECK(advice.says(" of 20 settings. --html"));
    CHECK(advice.says("Better, if it renews more often: 35/"));
}

TEST_CASE("lease-caveats: the doubt about a short log comes first") {
    const Advice advice =
        Cases().lease("--pauses two-seconds.log --now 60s --outages 0" + brief_span());
    CHECK(advice.screen.find("Too little data") < advice.screen.find("a lease of"));
}

TEST_CASE("lease-caveats: a short log is not replayed for the whole span") {
    const Cases cases;
    REQUIRE(cases.lockstep_says("lease --pauses two-seconds.log --lease 15s --json a.json").code ==
            0);
    const auto report = nlohmann::json::parse(cases.read("a.json"));
    CHECK(report.at("settings").at(0).at("simulated_s") < 3 * 86'400);
}

TEST_CASE("lease-caveats: the help lists the presets and systems, and explains `unseen`") {
    const std::string help = lease_program::words_of(program::lockstep_says("lease --help").out);
    for (const char* word : {"redisson", "patroni", "embedded", "etcd, lockstep", "`unseen`"})
        CHECK_THAT(help, Catch::Contains(word));
}

}  // namespace lockstep::test::lease_caveats
