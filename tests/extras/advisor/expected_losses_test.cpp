// The expected losses come from formulas. These tests hold them against what the simulation counts.
#include "extras/advisor/model/model.hpp"
#include "extras/advisor/model/sweep.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <cmath>
#include <vector>

namespace lockstep::test::expected_losses {
namespace {

using advisor::SettingResult;
using advisor::SweepPlan;
using lease::Setting;

Setting own_client(Duration lease) {
    return lease::with_times({}, lease, {}, lease / 3);
}

SettingResult only_result(const SweepPlan& plan) {
    return advisor::sweep(plan).value().results.front();
}

/// A log of 30 days with these starts and lengths.
lockstep::logs::Series month_with(const std::vector<std::pair<Duration, Duration>>& stops) {
    lockstep::logs::Series series;
    series.points.reserve(stops.size());
    for (const auto& [at, length] : stops) series.points.push_back({at, length, 0, 1});
    series.timed = true;
    series.observed = seconds(std::int64_t{30} * 86'400);
    return series;
}

SweepPlan plan_for(const Setting& setting, std::int64_t days) {
    SweepPlan plan;
    plan.settings = {setting};
    plan.span = seconds(days * 86'400);
    return plan;
}

}  // namespace

TEST_CASE("lease-expected: each client loses as many leases as the formulas say") {
    std::vector<Setting> settings{own_client(seconds(6)), own_client(seconds(45))};
    for (const lease::Preset& preset : lease::presets()) settings.push_back(preset.setting);
    for (const Setting& setting : every_nth_or_all(4, settings))
        for (const auto source : {&advisor::Conditions::pauses, &advisor::Conditions::outages,
                                  &advisor::Conditions::partitions}) {
            SweepPlan plan = plan_for(setting, 30);
            advisor::Source& stops = plan.world.*source;
            stops.per_day = 40;
            stops.shortest = setting.lease / 4;
            stops.longest = setting.lease;
            const SettingResult result = only_result(plan);
            CAPTURE(setting.name, setting.lease.ns, plan.world.pauses.per_day,
                    plan.world.outages.per_day);
            const double expected = result.figures.losses.value;
            CHECK(result.figures.losses.simulation == lease::Interval{expected, expected});
            CHECK(expected > 100);
            CHECK(static_cast<double>(result.counts.losses) ==
                  Approx(expected).margin(4 * std::sqrt(expected)));
        }
}

TEST_CASE("lease-expected: takeovers, refused writes and double belief are as simulated",
          "[long]") {
    std::vector<Setting> settings{own_client(seconds(15))};
    settings.reserve(1 + lease::presets().size());
    for (const lease::Preset& preset : lease::presets()) settings.push_back(preset.setting);
    for (const Setting& setting : settings)
        for (const auto source : {&advisor::Conditions::pauses, &advisor::Conditions::outages,
                                  &advisor::Conditions::partitions}) {
            SweepPlan plan = plan_for(setting, 7);
            advisor::Source& stops = plan.world.*source;
            stops.per_day = 30;
            stops.shortest = setting.lease / 2;
            stops.longest = setting.lease * 8;
            const SettingResult result = only_result(plan);
            CAPTURE(setting.name, plan.world.pauses.per_day, plan.world.outages.per_day);
            const auto per_loss = [&result](const advisor::Figure& figure) {
                return figure.value / result.figures.losses.value;
            };
            // After an outage, only few losses have such effects, so their count varies more.
            const auto counted = [&](double count) {
                return Approx(count / static_cast<double>(result.counts.losses))
                    .epsilon(plan.world.outages.happens() ? 0.4 : 0.2)
                    .margin(0.2);
            };
            const advisor::RawResult raw =
                advisor::simulate(setting, plan.world, plan.seed, plan.span, seconds(3'600));
            double belief_s = 0;
            for (const advisor::Loss& loss : raw.losses)
                belief_s += lease::in_seconds(loss.double_belief);
            CHECK(per_loss(result.figures.taken_over) ==
                  counted(static_cast<double>(result.counts.taken_over)));
            CHECK(per_loss(result.figures.refused_writes) ==
                  counted(static_cast<double>(result.counts.refused_writes)));
            CHECK(per_loss(result.figures.double_belief) * 30 / 365 == counted(belief_s));
        }
}

TEST_CASE("lease-expected: a late release frees the next leader's lease") {
    SweepPlan plan = plan_for(lease::preset("openshift")->setting, 1);
    const auto belief_by_one_s = [&plan](int partition_s) {
        plan.world.partitions.per_day = 1.0 / 365;
        plan.world.partitions.shortest = plan.world.partitions.longest = seconds(partition_s);
        return only_result(plan).figures.double_belief.value;
    };
    // The leader tries to release until 240 s after its last renewal. The next one starts after
    // 137 s and a poll. If the release gets through, that leader is unaware for another 107 s.
    CHECK(belief_by_one_s(400) == Approx(80).margin(20));
    CHECK(belief_by_one_s(185) > 107);
    plan.settings.front().release_on_cancel = false;
    CHECK(belief_by_one_s(185) == 0);
}

TEST_CASE("lease-expected: a logged stop counts at every phase, with every seed") {
    SweepPlan plan = plan_for(lease::preset("kubernetes")->setting, 30);
    // The leader works for 12 s after a renewal, and renews every 2 s.
    plan.world.pauses.series = month_with({{seconds(9'000), seconds(11)}});
    double counted = 0;
    for (plan.seed = 1; plan.seed <= 8; ++plan.seed) {
        const SettingResult result = only_result(plan);
        CHECK(result.figures.losses.value == Approx(0.5).margin(0.01));
        counted += static_cast<double>(result.counts.losses);
    }
    CHECK(counted > 0);
    CHECK(counted < 8);
}

TEST_CASE("lease-expected: stops without room for a renewal between them count as one") {
    SweepPlan plan = plan_for(own_client(seconds(15)), 1);
    const auto losses = [&plan](Duration gap) {
        plan.world.outages.series =
            month_with({{seconds(900), seconds(8)}, {seconds(908) + gap, seconds(8)}});
        return only_result(plan).figures.losses.value;
    };
    CHECK(losses(milliseconds(10)) == Approx(1));
    CHECK(losses(seconds(5)) == 0);
}

TEST_CASE("lease-expected: losses that no single stop explains stay as counted") {
    SweepPlan plan = plan_for(lease::preset("redisson")->setting, 2);
    // Each outage is harmless, but two may hit both attempts to renew.
    plan.world.outages.per_day = 5'000;
    plan.world.outages.shortest = plan.world.outages.longest = seconds(2);
    const SettingResult result = only_result(plan);
    REQUIRE(result.counts.losses > 10);
    CHECK(result.figures.losses.value == Approx(15 * result.counts.losses));

    SweepPlan slow = plan_for(own_client(seconds(3)), 1);
    slow.world.round_trip.longest = seconds(3);
    const SettingResult late = only_result(slow);
    REQUIRE(late.counts.losses > 10);
    CHECK(late.figures.losses.value == Approx(30 * late.counts.losses));
    CHECK(late.figures.losses.simulation.high > late.figures.losses.value);
}

TEST_CASE("lease-expected: each stall of the disk is one outage, whatever the log's form") {
    std::vector<std::pair<Duration, Duration>> stalls;
    stalls.reserve(10);
    for (std::int64_t day = 1; day <= 10; ++day)
        stalls.emplace_back(seconds(day * 86'400), seconds(21));
    SweepPlan plan = plan_for(own_client(seconds(15)), 30);
    plan.world.disk.series = month_with(stalls);
    const SettingResult result = only_result(plan);
    CHECK(result.counts.losses == 10);
    CHECK(result.figures.losses.value == Approx(10));
    CHECK(result.figures.crash_mean.value == Approx(12.6).margin(0.2));
    CHECK(result.causes.at(0).kind == advisor::Harm::Kind::DiskStall);

    lockstep::logs::Series& histogram = plan.world.disk.series;
    histogram.points.clear();
    histogram.timed = false;
    histogram.buckets = {{{}, milliseconds(4), 1'000'000},
                         {milliseconds(4), seconds(16), 0},
                         {seconds(16), seconds(32), 10}};
    CHECK(only_result(plan).figures.losses.value == Approx(10));
    // Nobody knows whether a lease of ten minutes survives the stalls of an open bucket.
    histogram.buckets.back().up_to = Duration::max();
    plan.settings = {own_client(seconds(600))};
    CHECK(only_result(plan).figures.losses.data.high > 10);
}

}  // namespace lockstep::test::expected_losses
