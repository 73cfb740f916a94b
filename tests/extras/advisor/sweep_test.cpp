#include "extras/advisor/model/sweep.hpp"

#include "tests/support/catch.hpp"

#include <cmath>
#include <tuple>

namespace lockstep::test {
namespace {

using advisor::SettingResult;
using advisor::Sweep;
using advisor::SweepPlan;
using lease::Setting;

Setting with_lease(Duration lease) {
    Setting setting;
    setting.lease = lease;
    setting.renew_every = lease / 3;
    return setting;
}

/// A day of short stops, with one of 17 s.
SweepPlan small_plan() {
    SweepPlan plan;
    for (const std::int64_t s : {5, 15, 20, 30}) plan.settings.push_back(with_lease(seconds(s)));
    lockstep::logs::Series& pauses = plan.world.pauses.series;
    for (std::uint32_t i = 1; i < 500; ++i)
        pauses.points.push_back({seconds(170) * i, milliseconds(1 + i % 50), 0, 10 * i});
    pauses.points[250].length = seconds(17);
    pauses.timed = true;
    pauses.observed = seconds(86'400);
    plan.world.crashes.per_day = 1;
    plan.world.crashes.longest = plan.world.crashes.shortest = seconds(5);
    plan.span = seconds(30 * 86'400);
    return plan;
}

auto essence(const SettingResult& result) {
    const advisor::Figures& f = result.figures;
    std::vector<double> numbers;
    for (const advisor::Figure* figure :
         {&f.losses, &f.stood_down, &f.taken_over, &f.refused_writes, &f.double_belief,
          &f.crash_p50, &f.crash_p99, &f.without_holder, &f.renewals}) {
        for (const double x : {figure->value, figure->simulation.low, figure->simulation.high,
                               figure->data.low, figure->data.high})
            numbers.push_back(x);
    }
    return std::tuple{result.setting.lease.ns, result.digest, result.steps, result.counts, numbers};
}

}  // namespace

TEST_CASE("lease-sweep: results depend on the seed alone, and shards make the whole") {
    SweepPlan plan = small_plan();
    const Sweep one = advisor::sweep(plan).value();
    REQUIRE(one.results.size() == 4);
    plan.jobs = 3;
    const Sweep three = advisor::sweep(plan).value();
    for (std::size_t i = 0; i < 4; ++i) CHECK(essence(one.results[i]) == essence(three.results[i]));
    plan.shards = 3;
    std::size_t all = 0;
    for (plan.shard = 0; plan.shard < 3; ++plan.shard) {
        const Sweep part = advisor::sweep(plan).value();
        for (std::size_t i = 0; i < part.results.size(); ++i, ++all)
            CHECK(essence(part.results[i]) == essence(one.results[plan.shard + 3 * i]));
    }
    CHECK(all == 4);
    plan = small_plan();
    plan.seed = 2;
    CHECK(essence(advisor::sweep(plan).value().results[2]) != essence(one.results[2]));
}

TEST_CASE("lease-sweep: losses, their intervals, and what did the harm") {
    const Sweep sweep = advisor::sweep(small_plan()).value();
    const advisor::SettingResult& short_lease = sweep.results[1];
    // One stop in a day, 30 days: each time, but for the first round.
    CHECK(short_lease.counts.losses == 30);
    CHECK(short_lease.figures.losses.value == Approx(30));
    CHECK(short_lease.figures.losses.simulation.low <= 30);
    // Seen once in a day: between 0.025 and 5.6 a day.
    CHECK(short_lease.figures.losses.data.low == Approx(30 * 0.0253).epsilon(0.01));
    CHECK(short_lease.figures.losses.data.high == Approx(30 * 5.572).epsilon(0.01));
    REQUIRE(short_lease.harms.size() == 1);
    CHECK(short_lease.harms[0].kind == advisor::Harm::Kind::Pause);
    CHECK(short_lease.harms[0].where.starts_with("line 2510, "));
    CHECK(short_lease.harms[0].length == seconds(17));
    CHECK(short_lease.harms[0].times == 30);
    CHECK(short_lease.harms[0].losses == 30);

    const advisor::SettingResult& long_lease = sweep.results[3];
    CHECK(long_lease.counts.losses == 0);
    CHECK(long_lease.figures.taken_over.simulation.high == 0);
    CHECK(long_lease.figures.taken_over.data.high == Approx(30 * 2.9957).epsilon(0.01));
    CHECK(long_lease.figures.losses.data.high == Approx(30 * 2.9957).epsilon(0.01));
    CHECK(long_lease.harms.empty());
}

TEST_CASE("lease-sweep: a short log of many pauses does not hide rare outages") {
    SweepPlan plan;
    plan.settings = {with_lease(seconds(30))};
    lockstep::logs::Series& pauses = plan.world.pauses.series;
    for (std::uint32_t i = 1; i < 600; ++i)
        pauses.points.push_back({seconds(i), microseconds(100), 0, i});
    pauses.timed = true;
    pauses.observed = seconds(600);
    plan.may_shorten_span = plan.searched = true;
    CHECK(advisor::sweep(plan).value().results[0].simulated < plan.span / 10);
    // Four outages of half an hour are 0.28% of a month.
    plan.world.outages.per_day = 4.0 / 30;
    plan.world.outages.shortest = plan.world.outages.longest = seconds(1'800);
    const SettingResult result = advisor::sweep(plan).value().results[0];
    CHECK(result.simulated == plan.span);
    CHECK(result.figures.without_holder.value > 0.001);
}

TEST_CASE("lease-sweep: what differs by name alone comes out the same") {
    SweepPlan plan = small_plan();
    plan.marked = {plan.settings[1], lease::preset("etcd")->setting};
    plan.marked[0].name = "somebody's";
    plan.now = plan.settings[1];
    const Sweep sweep = advisor::sweep(plan).value();
    REQUIRE(sweep.now);
    CHECK(essence(*sweep.now) == essence(sweep.results[1]));
    CHECK(essence(sweep.marked[0]) == essence(sweep.results[1]));
    CHECK(sweep.marked[0].setting.name == "somebody's");
    CHECK(sweep.marked[0].position == 4);
    CHECK(sweep.now->position == 6);
    CHECK(sweep.marked[1].digest != sweep.marked[0].digest);
    CHECK(sweep.marked[1].digest != 0);
}

TEST_CASE("lease-sweep: outages up to what is borne cost nothing, and longer ones do") {
    std::vector<Setting> settings{with_lease(seconds(15)), lease::preset("kubernetes")->setting,
                                  lease::preset("openshift")->setting};
    settings.push_back(settings[1]);
    settings.back().deadline = seconds(11);  // between two attempts
    for (const Setting& setting : settings) {
        SweepPlan plan;
        plan.settings = {setting};
        plan.span = seconds(20 * 86'400);
        // Apart, so that no two of them make a longer one, and at all phases of renewals.
        const auto losses = [&plan](Duration length) {
            lockstep::logs::Series& series = plan.world.outages.series;
            series.points.clear();
            for (std::uint32_t i = 1; i < 1'700; ++i)
                series.points.push_back({milliseconds(1'000'737) * i, length, 0, i});
            series.timed = true;
            series.observed = plan.span;
            return advisor::sweep(plan).value().results[0].counts.losses;
        };
        CAPTURE(setting.name, setting.lease.ns);
        const Duration borne = advisor::sweep(plan).value().results[0].figures.outage_borne;
        CHECK(losses(borne - milliseconds(50)) == 0);
        CHECK(losses(borne + setting.retry_every + seconds(1)) > 0);
    }
}

TEST_CASE("lease-sweep: what nobody measured has no data interval of its own") {
    SweepPlan plan = small_plan();
    plan.world.pauses = {};
    plan.world.pauses.per_day = 1;
    plan.world.pauses.shortest = plan.world.pauses.longest = seconds(17);
    const Sweep sweep = advisor::sweep(plan).value();
    const advisor::Figure& losses = sweep.results[0].figures.losses;
    CHECK(losses.data == lease::Interval{losses.value, losses.value});
    CHECK(losses.value == Approx(30));
    const advisor::Figure& dark = sweep.results[0].figures.without_holder;
    CHECK(dark.data == lease::Interval{dark.value, dark.value});
}

TEST_CASE("lease-sweep: longer spans narrow the simulation's interval, and not the data's") {
    SweepPlan plan = small_plan();
    plan.settings = {with_lease(seconds(20))};
    const auto width = [](const lease::Interval& interval) { return interval.high - interval.low; };
    const advisor::Figure little =
        advisor::sweep(plan).value().results[0].counted_losses.value_or(advisor::Figure{});
    plan.span = seconds(360 * 86'400);
    const advisor::Figure much =
        advisor::sweep(plan).value().results[0].counted_losses.value_or(advisor::Figure{});
    CHECK(width(much.simulation) < width(little.simulation) / 2);
    CHECK(width(much.data) > width(little.data) / 2);
    CHECK(width(much.data) > 10 * width(much.simulation));
}

TEST_CASE("lease-sweep: bootstrap and batches give intervals to the other figures") {
    SweepPlan plan = small_plan();
    plan.settings = {with_lease(seconds(15))};
    const advisor::Figures traced = advisor::sweep(plan).value().results[0].figures;
    CHECK(traced.without_holder.data.low < traced.without_holder.value);
    CHECK(traced.without_holder.data.high > traced.without_holder.value);
    CHECK(traced.crash_p99.data.low <= traced.crash_p99.value);
    CHECK(traced.crash_p99.data.high >= traced.crash_p99.value);
    plan.world.pauses.series.timed = false;
    const advisor::Figures drawn = advisor::sweep(plan).value().results[0].figures;
    CHECK(drawn.without_holder.data.low < drawn.without_holder.value);
    CHECK(drawn.without_holder.data.high > drawn.without_holder.value);
    CHECK(drawn.losses.value == Approx(30).margin(18));
}

TEST_CASE("lease-sweep: a budget ends settings early and says so") {
    SweepPlan plan = small_plan();
    plan.span = seconds(3'600 * 86'400LL);
    plan.budget = std::chrono::milliseconds(1);
    const Sweep sweep = advisor::sweep(plan).value();
    CHECK_FALSE(sweep.whole);
    for (const SettingResult& result : sweep.results) {
        CHECK(result.simulated >= seconds(3'600));
        CHECK(result.simulated < plan.span);
    }
}

TEST_CASE("lease-sweep: plans that make no sense are refused") {
    const auto refused = [](auto change) {
        SweepPlan plan = small_plan();
        change(plan);
        return advisor::sweep(plan).has_value() ? std::string()
                                                : advisor::sweep(plan).error().message;
    };
    CHECK(refused([](SweepPlan& p) { p.settings.clear(); }) == "no setting to try");
    CHECK(refused([](SweepPlan& p) { p.settings[0].renew_every = seconds(3); }) != "");
    CHECK(refused([](SweepPlan& p) { p.span = seconds(10); }) != "");
    CHECK(refused([](SweepPlan& p) { p.jobs = 0; }) != "");
    CHECK(refused([](SweepPlan& p) { p.shard = 1; }) != "");
    CHECK(refused([](SweepPlan& p) {
              p.world.pauses.series.observed = {};
          }).starts_with("pauses: the log does not say"));
    CHECK(refused([](SweepPlan& p) { p.world.pauses.series.observed = seconds(100); }) != "");
    CHECK(refused([](SweepPlan& p) { p.world.pauses.series.points[3].length = seconds(-1); }) !=
          "");
    CHECK(refused([](SweepPlan& p) {
              std::swap(p.world.pauses.series.points[3], p.world.pauses.series.points[4]);
          }) != "");
    CHECK(refused([](SweepPlan& p) {
              p.world.pauses.series.timed = false;
              p.world.pauses.series.observed = milliseconds(400);
          }).ends_with("expected at most 1,000 a second"));
    CHECK(refused([](SweepPlan& p) { p.world.crashes.per_day = -1; }) != "");
    CHECK(refused([](SweepPlan& p) { p.world.outages.shortest = seconds(5); }) != "");
}

}  // namespace lockstep::test
