// Runs the advice of `lockstep lease` through the models of the systems that it is for.
#include "core/base/format.hpp"
#include "extras/advisor/model/sweep.hpp"
#include "extras/compare/cell.hpp"
#include "extras/compare/vacancy.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "sim/fault.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tools/lease/settings/emit.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <string>

namespace lockstep::test::advice {
namespace {

constexpr std::uint64_t seeds = 20;

lease::Emitted emitted_for(std::string_view system, int lease_s, int deadline_s, int renew_s) {
    return lease::emit(system, lease::with_times({}, seconds(lease_s), seconds(deadline_s),
                                                 seconds(renew_s)))
        .value();
}

bool allows_release(const lease::Emitted& emitted) {
    return std::ranges::none_of(emitted.notes, [](const std::string& note) {
        return note.starts_with("Leave ReleaseOnCancel off");
    });
}

/// What `lease` promises if the holder is sometimes cut off, and sometimes deployed.
advisor::Figures promised(const lease::Setting& setting) {
    advisor::SweepPlan plan;
    plan.settings = {setting};
    plan.span = seconds(86'400);
    plan.world.partitions.per_day = plan.world.deploys.per_day = 40;
    plan.world.partitions.shortest = plan.world.partitions.longest = setting.lease * 5;
    plan.world.deploys.shortest = plan.world.deploys.longest = setting.lease * 5;
    return advisor::sweep(plan).value().results.front().figures;
}

/// One client holds the lock and one waits, until a fault hits the holder.
scenario::Scenario model_of(const lease::Setting& s, std::string_view fault, bool releases) {
    const auto text = [](Duration d) { return sim::to_string(d); };
    const Duration lasts = s.lease * 3 + s.lock_delay * 2;
    std::string toml = fmt::format(
        "service = '{0}'\ncluster = {{servers = 1, clients = 2}}\n"
        "lease = {{ttl = '{1}', renew_every = '{2}'}}\nresource.fencing = 'none'\n"
        "workload.hold = '{3}'\nrun = {{faults_for = '{3}', budget = 'unlimited'}}\n"
        "[[fault]]\naim = 'holder'\nat = '15s..{4}'\nfor = '{5}'\n{6}\n[service_settings]\n",
        s.system, text(s.lease), text(std::min(s.renew_every, s.lease / 3)),
        text(seconds(15) + s.lease + lasts), text(seconds(15) + s.lease), text(lasts), fault);
    if (s.system == "kubernetes")
        toml += fmt::format("renew_deadline = '{}'\nretry_period = '{}'\nrelease_on_cancel = {}\n",
                            text(s.deadline), text(s.renew_every), releases);
    if (s.system == "consul") toml += fmt::format("lock_delay = '{}'\n", text(s.lock_delay));
    const auto parsed = scenario::parse_scenario(toml, "advice.toml");
    if (!parsed) FAIL(scenario::to_string(parsed.error()));
    return parsed.value();
}

/// Counts the runs in which a cut-off holder works beside the next one. The holder's clock is
/// slower by the factor `skew`.
std::uint64_t double_holds(const lease::Setting& setting, bool releases, double skew = 1) {
    std::string fault = "kind = 'cut'\npeers = ['servers']";
    if (skew > 1)
        fault += fmt::format(
            "\n[[fault]]\nkind = 'clock-drift'\naim = 'holder'\nat = '12s'\nfor = '{}'\nrate = "
            "'-{}%'",
            sim::to_string(setting.lease * 4), static_cast<int>(100 - 100 / skew));
    const scenario::Scenario model = model_of(setting, fault, releases);
    compare::Cell cell;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed)
        cell.add(compare::run_for_cell(model, seed), Duration::max(), false);
    REQUIRE(cell.runs() == seeds);
    return cell.harm(compare::Harm::TwoHolders).runs;
}

/// Ends the run before the second holder has finished, so that there is only one takeover.
Duration takeover_in(const scenario::Scenario& crash, std::uint64_t seed) {
    compare::Vacancy vacancy(1, false);
    const sim::SimTime end = sim::SimTime{} + crash.run.faults_for;
    REQUIRE(harness::run(crash, seed, {.until = end, .observer = &vacancy}).end ==
            harness::End::Cut);
    return vacancy.longest(end);
}

void check_promises(const lease::Setting& setting, bool releases) {
    CAPTURE(setting.system, setting.lease.ns, setting.deadline.ns, setting.renew_every.ns);
    const advisor::Figures figures = promised(setting);
    REQUIRE(figures.taken_over.value > 0);
    if (figures.double_belief.value == 0) CHECK(double_holds(setting, releases) == 0);
    const scenario::Scenario crash = model_of(setting, "kind = 'crash-kill'", releases);
    Duration sum;
    constexpr std::uint64_t crashes = 60;  // rare polls spread the takeovers widely
    for (std::uint64_t seed = 1; seed <= crashes; ++seed) {
        const Duration takeover = takeover_in(crash, seed);
        // The figure is itself the worst of a small sample, so a larger one would exceed it.
        if (seed <= seeds) CHECK(lease::in_seconds(takeover) <= figures.crash_worst.value * 1.05);
        sum += takeover;
    }
    // The models expire a session at once, not at the server's next tick.
    const Duration mean = sum / crashes + systems::find(setting.system)->expiry_tick / 2;
    CHECK(lease::in_seconds(mean) == Approx(figures.crash_mean.value).epsilon(0.1));
}

}  // namespace

TEST_CASE("lease-advice: emitted settings keep their promises in the system's model") {
    for (const std::string& system : lease::emit_names()) {
        if (system == "lockstep") continue;  // advice_test.py holds it against the real clients
        for (const lease::Emitted& emitted :
             first_or_all(2, {emitted_for(system, 15, 10, 2), emitted_for(system, 15, 14, 5),
                              emitted_for(system, 61, 40, 8), emitted_for(system, 30, 10, 2)})) {
            check_promises(emitted.setting, allows_release(emitted));
            if (system != "kubernetes") continue;
            const advisor::Figures figures = promised(emitted.setting);
            CHECK(figures.double_belief.value == 0);
            CHECK(double_holds(emitted.setting, false, figures.skew_ratio) == 0);
        }
    }
}

TEST_CASE("lease-advice: presets keep their promises in the system's model, with any lease") {
    for (const lease::Preset& preset : every_nth_or_all(3, lease::presets())) {
        lease::Setting setting = preset.setting;
        setting.release_on_cancel = false;
        if (systems::find(setting.system) != nullptr) check_promises(setting, false);
    }
    for (const systems::System* system : every_nth_or_all(3, systems::all()))
        check_promises(lease::defaults_of(*system, seconds(36)), false);
    lease::Setting delayed = lease::defaults_of(systems::consul, seconds(10));
    delayed.lock_delay = seconds(6);
    check_promises(delayed, false);
}

TEST_CASE("lease-advice: the model has two leaders with the settings that lease advises against") {
    const lease::Emitted usual = emitted_for("kubernetes", 61, 40, 8);
    CHECK_FALSE(allows_release(usual));
    CHECK(double_holds(usual.setting, true) > 0);
    CHECK(allows_release(emitted_for("kubernetes", 30, 10, 2)));
    CHECK(double_holds(usual.setting, false, 61.0 / 40) > 0);
    const lease::Setting late =
        lease::with_times(usual.setting, seconds(15), seconds(14), seconds(5));
    CHECK(double_holds(late, false) > 0);
    CHECK(promised(late).double_belief.value > 0);
}

TEST_CASE("lease-advice: a library that notices a loss late, or never, has double belief") {
    const auto per_loss = [](const lease::Setting& setting) {
        const advisor::Figures f = promised(setting);
        return f.double_belief.value / 365 / (f.taken_over.value / 30);
    };
    CHECK(per_loss(lease::preset("etcd")->setting) == Approx(0.75).margin(0.25));
    CHECK(per_loss(lease::preset("dynamodb")->setting) == 0);
    for (const char* name : {"consul", "zookeeper", "redisson"}) {
        CAPTURE(name);
        lease::Setting setting = lease::preset(name)->setting;
        CHECK(per_loss(setting) > lease::in_seconds(setting.lease * 2));
        setting.deadline = setting.lease * 2 / 3;
        CHECK(per_loss(setting) == 0);
    }
}

TEST_CASE("lease-advice: client-go does not release at a deploy, and works on after a pause") {
    advisor::SweepPlan plan;
    plan.settings = {lease::preset("kubernetes")->setting};
    const advisor::Figures figures = promised(plan.settings.front());
    CHECK(figures.release_p50.value == Approx(figures.crash_p50.value).epsilon(0.1));
    plan.span = seconds(86'400);
    plan.world.pauses.per_day = 20;
    plan.world.pauses.shortest = plan.world.pauses.longest = seconds(25);
    const advisor::Counts counts = advisor::sweep(plan).value().results.front().counts;
    CHECK(counts.refused_writes > counts.taken_over * 100);  // ten a second, for renewDeadline
}

}  // namespace lockstep::test::advice
