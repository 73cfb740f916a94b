// Compares computed renewals with simulated ones.
#include "extras/advisor/model/model.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

#include <cstdlib>
#include <vector>

namespace lockstep::test::fast_forward {
namespace {

advisor::Source assumed(double per_day, Duration shortest, Duration longest) {
    return {{}, per_day, shortest, longest, false, ""};
}

/// Has many short pauses, some of which overlap, and a few that cost the lease by chance.
advisor::Conditions busy_world(std::uint64_t seed) {
    advisor::Conditions world;
    Prng prng(seed);
    lockstep::logs::Series& pauses = world.pauses.series;
    pauses.timed = true;
    for (int i = 0; i < 2'000; ++i) {
        const Duration longest = milliseconds(i % 100 == 0 ? 16'000 : i % 5 == 0 ? 3'000 : 200);
        pauses.points.push_back({pauses.observed, prng.between(Duration{}, longest), 0, 0});
        pauses.observed += prng.between(Duration{}, seconds(8));
    }
    world.outages = world.partitions = world.crashes = world.deploys =
        assumed(10, seconds(1), seconds(20));
    if (seed % 2 == 0) world.round_trip = assumed(0, milliseconds(1), milliseconds(200));
    if (seed % 3 == 0) world.disk = assumed(0, milliseconds(1), milliseconds(100));
    return world;
}

struct Outcome {
    advisor::RawResult raw;
    std::vector<std::int64_t> facts;  ///< of each bin, loss and takeover
    double renewals = 0;
    double without_holder = 0;
    double takeover = 0;  ///< the mean
};

Outcome outcome_of(const lease::Setting& setting, const advisor::Conditions& world, int hours,
                   bool fast) {
    advisor::Model model(setting, world, 1, seconds(3'600));
    if (fast) model.use_fast_forward();
    for (int i = 0; i < hours; ++i) model.run_bin();
    Outcome made{model.take(), {}};
    for (const advisor::Bin& bin : made.raw.bins) {
        made.facts.push_back(static_cast<std::int64_t>(bin.counts.renewals));
        made.renewals += static_cast<double>(bin.counts.renewals);
        made.without_holder += static_cast<double>(bin.without_holder.ns);
    }
    for (const advisor::Loss& loss : made.raw.losses)
        made.facts.insert(made.facts.end(), {loss.at.ns, loss.length.ns, loss.double_belief.ns});
    for (const advisor::Takeover& one : made.raw.releases) made.facts.push_back(one.takes.ns);
    for (const advisor::Takeover& one : made.raw.crashes) {
        made.facts.push_back(one.takes.ns);
        made.takeover +=
            static_cast<double>(one.takes.ns) / static_cast<double>(made.raw.crashes.size());
    }
    return made;
}

}  // namespace

TEST_CASE("fast-forward: without jitter, each loss and takeover is the same to the nanosecond") {
    std::vector<lease::Setting> settings(1);
    for (const lease::Preset& preset : lease::presets()) settings.push_back(preset.setting);
    const std::uint64_t seeds =
        std::getenv("LOCKSTEP_LONG_TESTS") != nullptr ? 20 : few_or_all(1, 3);
    for (lease::Setting& setting : settings)
        for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
            setting.jitter_percent = 0;
            const Outcome slow = outcome_of(setting, busy_world(seed), 10, false);
            const Outcome fast = outcome_of(setting, busy_world(seed), 10, true);
            INFO(setting.name << ", seed " << seed);
            CHECK((fast.facts == slow.facts));
            CHECK(std::abs(fast.without_holder / slow.without_holder - 1) < 0.002);
            CHECK(fast.raw.steps < slow.raw.steps);
        }
}

TEST_CASE("fast-forward: with jitter and drift, the figures agree, in a quarter of the steps") {
    advisor::Conditions world = busy_world(1);
    world.drift = {50'000};
    // A quarter of the hours halves the error of a count, and doubles that of a ratio.
    const int hours = few_or_all(120, 480);
    const Outcome slow = outcome_of({}, world, hours, false);
    const Outcome fast = outcome_of({}, world, hours, true);
    REQUIRE(slow.raw.losses.size() > few_or_all(250U, 1'000U));
    CHECK(std::abs(std::ssize(fast.raw.losses) - std::ssize(slow.raw.losses)) < few_or_all(30, 60));
    CHECK(std::abs(fast.renewals / slow.renewals - 1) < few_or_all(0.002, 0.001));
    CHECK(std::abs(fast.takeover / slow.takeover - 1) < few_or_all(0.03, 0.015));
    CHECK(fast.raw.steps * 4 < slow.raw.steps);
}

TEST_CASE("fast-forward: slow answers are always simulated") {
    advisor::Conditions world;
    world.round_trip = assumed(0, milliseconds(1), seconds(1));
    CHECK(outcome_of({}, world, 2, true).raw.digest == outcome_of({}, world, 2, false).raw.digest);
}

}  // namespace lockstep::test::fast_forward
