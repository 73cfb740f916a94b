// Tests how `lockstep lease SCENARIO` varies the times of faults, how it handles --renew, and which
// sample sizes it prints next to its results.
#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "tests/lease/lease_program.hpp"
#include "tests/support/catch.hpp"
#include "tools/lease/scenario/fault_shifts.hpp"
#include "tools/lease/scenario/row_runs.hpp"
#include "tools/lease/scenario/scenario_sweep.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <set>
#include <string>
#include <vector>

namespace lockstep::test::scenario_axes {
namespace {

using lease_program::Advice;
using lease_program::Cases;
using nlohmann::json;

Advice sweep(const Cases& in, const std::string& arguments) {
    const program::Answer answer = in.lockstep_says("lease --json l.json " + arguments);
    UNSCOPED_INFO(arguments << "\n" << answer.out);
    REQUIRE(answer.code == 0);
    return {answer.code, lease_program::words_of(answer.out), json::parse(in.read("l.json"))};
}

std::vector<double> column(const Advice& swept, const char* key) {
    std::vector<double> values;
    for (const json& row : swept.report.at("rows")) values.push_back(row.at(key));
    return values;
}

/// Returns the probability that, at a random moment, the last renewal is more than `age` old. The
/// gaps between renewals range from 90% to 100% of `interval`. Each gap is weighted by its length,
/// because a random moment is more likely to fall into a long gap.
double older_than(double age, double interval) {
    constexpr int gaps = 100;
    double older = 0;
    double all = 0;
    for (int i = 0; i < gaps; ++i) {
        const double gap = interval * (1 - 0.1 * (i + 0.5) / gaps);
        older += std::clamp(gap - age, 0.0, gap);
        all += gap;
    }
    return older / all;
}

/// Returns the age for which older_than(age, interval) equals `share`.
double age_exceeded_by(double share, double interval) {
    double age = 0;
    while (older_than(age, interval) > share) age += interval / 1'000;
    return age;
}

void check_within(const json& estimate, double truth, double slack) {
    INFO(estimate << " should cover " << truth);
    CHECK(estimate.at("low").get<double>() - slack <= truth);
    if (estimate.at("high").is_null()) return;  // too few values for an upper bound
    CHECK(estimate.at("high").get<double>() + slack >= truth);
}

}  // namespace

TEST_CASE("lease-axes: a pause and a crash at fixed times cost what arithmetic says") {
    const Cases in;
    const std::string question = fmt::format(
        "early-pause.toml --lease 9s,10s,11s --renew 2s,3s --seeds {} "
        "--set run.faults_for=20s --set run.budget=unlimited ",
        few_or_all(20, 400));
    constexpr double pause = 8.4;
    // The simulator postpones about half of the pauses until the holder's next write. Make the
    // holder write often (`workload.period`), so that this delay is too small to matter.
    const json paused =
        sweep(in, question + "--set 'fault[1].for=8400ms' --set workload.period=230ms")
            .report.at("rows");
    const json crashed =
        sweep(in, question + "--set 'fault[1].kind=crash-kill' --set 'fault[1].for=1s'")
            .report.at("rows");
    REQUIRE(paused.size() == 6);
    for (std::size_t i = 0; i < paused.size(); ++i) {
        const double lease = paused[i].at("lease_s");
        const double interval = paused[i].at("renewal_s");
        INFO(lease << " s, renewed every " << interval << " s");
        const double deadline = lease * 0.99 - 0.05;
        check_within(paused[i].at("leases_lost_per_run"), older_than(deadline - pause, interval),
                     0);
        constexpr double for_messages = 0.02;
        check_within(crashed[i].at("takeover_median_s"), lease - age_exceeded_by(0.5, interval),
                     for_messages);
        if (wants_all_cases())
            check_within(crashed[i].at("takeover_p99_s"), lease - age_exceeded_by(0.99, interval),
                         for_messages);
    }
}

TEST_CASE("lease-axes: a pause of 50 s costs about half of the leases of 60 s") {
    const Cases in;
    const int seeds = few_or_all(20, 50);
    for (const std::string scenario :
         first_or_all(2, {"early-pause.toml",
                          "four-faults --set 'fault[1].for=50s' --set 'fault[3].at=65s' "
                          "--set 'fault[4].at=69s' --set 'fault[5].at=85s'",
                          "early-pause.toml --set 'fault[1].at=0s'"})) {
        const json rows = sweep(in, fmt::format("{} --lease 55s,60s --seeds {}", scenario, seeds))
                              .report.at("rows");
        check_within(rows[0].at("leases_lost_per_run"), older_than(54.4 - 50, 55.0 / 3), 0);
        check_within(rows[1].at("leases_lost_per_run"), older_than(59.35 - 50, 20), 0);
    }
    const Advice exact =
        sweep(in, "early-pause.toml --lease 60s --seeds 5 --set run.exact_times=true");
    CHECK(column(exact, "leases_lost") == std::vector<double>{0});
    CHECK(exact.says("cover only that timing"));
}

TEST_CASE("lease-axes: a pause after an earlier pause meets the whole renewal cycle") {
    const Cases in;
    const Advice swept = sweep(
        in, fmt::format("two-pauses.toml --lease 28s,30s,32s,34s --seeds {}", few_or_all(30, 200)));
    REQUIRE(swept.report.at("rows").size() == 4);
    for (const json& row : swept.report.at("rows")) {
        const double lease = row.at("lease_s");
        INFO(lease << " s");
        const double share = older_than(lease * 0.99 - 0.05 - 25, lease / 3);
        CHECK(std::abs(row["leases_lost_per_run"]["value"].get<double>() - share) <
              few_or_all(0.15, 0.06));
    }
    CHECK_FALSE(swept.says("only one point"));
}

TEST_CASE("lease-axes: a crash after a restart meets the whole renewal cycle") {
    const Cases in;
    const Advice swept =
        sweep(in, fmt::format("restart-then-crash.toml --lease 12s,20s,28s,34s --seeds {}",
                              few_or_all(30, 200)));
    REQUIRE(swept.report.at("rows").size() == 4);
    for (const json& row : swept.report.at("rows")) {
        const double lease = row.at("lease_s");
        const double interval = lease / 3;
        INFO(lease << " s");
        CHECK(std::abs(row["takeover_median_s"]["value"].get<double>() -
                       (lease - age_exceeded_by(0.5, interval))) <
              interval * few_or_all(0.15, 0.06));
        // Some crash comes right after a renewal, and up to a period after the last write.
        const double longest = row.at("longest_without_work_s");
        CHECK(longest > lease - interval / 10);
        CHECK(longest < lease + 1.1);
    }
}

TEST_CASE("lease-axes: only a gap of over 10 s grows, and by less than a renewal interval") {
    const auto scenario = harness::load_scenario("lease-middle", {"fault[3].at=43s"}).value();
    std::set<Duration> growths;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        const scenario::Scenario plain = lease::with_setting(scenario, seed, {seconds(30)});
        scenario::Scenario wider = plain;
        lease::widen_gaps(wider, seed, seconds(10));
        Duration shift;
        for (std::size_t i = 0; i < plain.faults.size(); ++i) {
            const Duration growth = wider.faults[i].start - plain.faults[i].start - shift;
            shift += growth;
            CHECK(wider.faults[i].duration == plain.faults[i].duration);
            // The third fault begins exactly 10 s after the end of the second.
            CHECK((growth > Duration{}) == (i != 0 && i != 2));
            CHECK(growth < seconds(10));
            if (i == 1) growths.insert(growth);
        }
        CHECK(wider.run.faults_for == plain.run.faults_for + shift);
    }
    CHECK(growths.size() == 20);
}

TEST_CASE("lease-axes: the table names each fault that keeps its distance") {
    const Cases in;
    const std::string question = "two-pauses.toml --lease 30s --seeds 2 --set 'fault[2].at=42s'";
    CHECK(sweep(in, question)
              .says("fault[2] (pause) always starts at the same time after an earlier fault"));
    CHECK_FALSE(sweep(in, question + " --set 'fault[2].at=40s..50s'").says("renewal cycle"));
    CHECK_FALSE(sweep(in, question + " --set run.exact_times=true").says("fault[2]"));
    const auto exact =
        harness::load_scenario(in.path() + "/two-pauses.toml", {"run.exact_times=true"}).value();
    lease::LeaseRow row{{{seconds(30)}, {}, ""}, {exact.name, {}}};
    row.client = {seconds(10), seconds(29), seconds(10)};
    CHECK((lease::run_of(exact, row, 3).faults == exact.faults));
}

TEST_CASE("lease-axes: a long lease blocks the lock after a partition, in each output") {
    const Cases in;
    const Advice swept =
        sweep(in, fmt::format("split.toml --lease 5s,15s,60s --seeds {} --csv l.csv --html l.html",
                              few_or_all(3, 20)));
    const std::vector<double> longest = column(swept, "longest_without_work_s");
    CHECK(longest[0] + 5 < longest[1]);
    CHECK(longest[1] + 3 < longest[2]);
    CHECK(longest[2] > 23);  // the partition lasts for 25 s
    CHECK(longest[2] < 35);
    CHECK(swept.says("interrupted"));
    CHECK_FALSE(swept.says("expired"));
    CHECK(swept.says(fmt::format(" {:.1f} s ", longest[2])));
    CHECK(program::says({0, in.read("l.html")}, fmt::format("<td>{:.1f} s</td>", longest[2])));
    CHECK(program::says({0, in.read("l.csv")}, ",remarks,longest_without_work_s"));
    CHECK(program::says({0, in.read("l.csv")}, fmt::format(",{:.9g}", longest[2])));
}

TEST_CASE("lease-axes: no cell of the CSV looks like a formula") {
    const Cases in;
    sweep(in, "four-faults --seeds 1 --lease 10s,40s --renew lease-30s --csv l.csv");
    const std::string csv = in.read("l.csv");
    CHECK(csv.contains("\n10,,"));
    CHECK(csv.contains("\"with this lease, --renew"));
    for (const char* sign : {",-", ",\"-"}) CHECK(!csv.contains(sign));
}

TEST_CASE("lease-axes: shifted faults keep their lengths and distances") {
    for (const char* name : {"four-faults", "chaos"}) {
        const auto scenario = harness::load_scenario(name, {}).value();
        std::set<Duration> shifts;
        for (std::uint64_t seed = 1; seed <= 10; ++seed) {
            const scenario::Scenario plain = lease::with_setting(scenario, seed, {seconds(30)});
            scenario::Scenario shifted = plain;
            lease::shift_faults(shifted, seed, seconds(10));
            const Duration shift = shifted.run.faults_for - plain.run.faults_for;
            for (sim::Fault& fault : shifted.faults) fault.start = fault.start - shift;
            CHECK((shifted.faults == plain.faults));
            shifts.insert(shift);
        }
        CHECK(shifts.size() == 10);
    }
}

TEST_CASE("lease-axes: --renew takes a list, a range, a share and never") {
    const Cases in;
    const std::string question = "early-pause.toml --seeds 1 --set 'fault[1].for=5s' ";
    const Advice listed =
        sweep(in, question + "--lease 6s,15s --renew 1s,3s,5s --csv l.csv --html l.html");
    CHECK(column(listed, "renewal_s") == std::vector<double>{1, 3, 5, 1, 3, 5});
    CHECK(column(listed, "runs") == std::vector<double>{1, 0, 0, 1, 1, 1});
    CHECK(program::says({0, listed.report.at("again")}, "--renew 1s,3s,5s"));
    CHECK(program::says({0, in.read("l.html")}, "renewed every 5 s"));
    CHECK(program::lines_in(in.read("l.csv")) == 7);
    CHECK(program::says({0, in.read("l.csv")}, "\n15,3,14.8,1,0,"));

    const auto ranged =
        column(sweep(in, question + "--lease 15s --renew 1s..1m --points 3"), "renewal_s");
    CHECK((ranged.size() == 3 && ranged.front() == 1 && ranged.back() == 5));
    CHECK(column(sweep(in, question + "--lease 8s,16s --renew lease/4"), "renewal_s") ==
          std::vector<double>{2, 4});
    CHECK(column(sweep(in, question + "--lease 15s --renew 1s,3s --set service=kubernetes"),
                 "renewal_s") == std::vector<double>{1, 3});
    CHECK(
        sweep(in, question + "--lease 15s --renew never --set service=redis --set workload.hold=2s")
            .says("never renews"));
}

TEST_CASE("lease-axes: --set is checked against each lease, and a range has only accepted ones") {
    const Cases in;
    const std::string question = "four-faults --seeds 1 --set lease.renew_every=5s ";
    const Advice listed = sweep(in, question + "--lease 10s,15s,30s,60s");
    CHECK(column(listed, "runs") == std::vector<double>{0, 1, 1, 1});
    CHECK(listed.report["rows"][3].at("renewal_s") == 5);
    CHECK(listed.says("refused: lease.renew_every"));
    const Advice ranged = sweep(in, question + "--points 3");
    CHECK(column(ranged, "lease_s") == std::vector<double>{15, 30, 60});
    const Advice etcd = sweep(in, "outage.toml --seeds 1 --set service=etcd --lease 500ms..4s");
    CHECK(column(etcd, "lease_s") == std::vector<double>{2, 3, 4});
    CHECK(etcd.says("no lease below 2 s"));
    CHECK(sweep(in,
                "outage.toml --seeds 1 --set service=kubernetes --lease 15s,30s "
                "--set service_settings.renew_deadline=20s")
              .says("refused: client-go refuses"));
}

TEST_CASE("lease-axes: a lease that ZooKeeper grants only if configured runs, with a warning") {
    const Advice swept =
        sweep(Cases(), "outage.toml --set service=zookeeper --lease 85s --seeds 1");
    CHECK(column(swept, "runs") == std::vector<double>{1});
    CHECK(swept.says("Raise maxSessionTimeout to 85000"));
}

TEST_CASE("lease-axes: each figure shows what it rests on") {
    const Cases in;
    const Advice few = sweep(in, "four-faults --lease 2s --seeds 4 --plots p");
    const json& row = few.report.at("rows").at(0);
    CHECK(row.at("takeover_p99_s").at("value").is_null());
    CHECK(few.says("A p99 needs 100 takeovers"));
    CHECK(few.says(fmt::format(" {} {:.1f} s - ", row.at("holder_crashes").get<int>(),
                               row["takeover_median_s"]["value"].get<double>())));
    // The table and the plot both count interrupted holders over the same number of runs.
    CHECK(few.says("in 4 runs"));
    CHECK(program::says({0, in.read("p/losses.svg")}, "holders interrupted in 4 runs"));
    CHECK(program::says({0, in.read("p/losses.svg")},
                        fmt::format("lease 2 s: {}<", row.at("leases_lost").get<int>())));

    const Advice outage = sweep(in, "outage.toml --lease 30s --seeds 2 --verbose");
    CHECK(outage.says("include retries"));
    CHECK(outage.says("more frequent than their interval suggests"));
}

TEST_CASE("lease-axes: a row names another setting that decides it") {
    const Cases in;
    const auto remarks = [&](const std::string& arguments) {
        const json rows = sweep(in, "hold-limit.toml --seeds 2 " + arguments).report.at("rows");
        return program::Answer{0, rows.at(0).at("remarks").dump()};
    };
    CHECK(says(remarks("--lease 30s"),
               "lease.hold_max decides this row: each grant ends after 20 s"));
    const std::string unlimited = "--lease 10s --set lease.hold_max=off ";
    CHECK(remarks(unlimited).out == "[]");
    CHECK(says(remarks(unlimited + "--set lease.lock_delay=15s"), "lease.lock_delay decides"));
    CHECK(says(remarks(unlimited + "--set service=consul"), "lease.lock_delay decides"));
    CHECK(says(remarks(unlimited + "--set lease.margin=5s"), "lease.margin decides"));
}

TEST_CASE("lease-axes: the takeovers of a wide range get a logarithmic axis") {
    const Cases in;
    const auto plot = [&](const std::string& leases) {
        sweep(in, "hold-limit.toml --set lease.hold_max=off --seeds 1 --plots p --lease " + leases);
        return program::Answer{0, in.read("p/takeover.svg")};
    };
    CHECK(says(plot("500ms,30s"), "again (log scale)"));
    CHECK_FALSE(says(plot("10s,30s"), "again (log scale)"));
}

}  // namespace lockstep::test::scenario_axes
