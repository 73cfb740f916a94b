#include "harness/explore/explore.hpp"

#include "core/base/format.hpp"
#include "harness/engine/control_run.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/report/batch.hpp"
#include "harness/report/explore_about.hpp"
#include "harness/workers/own_worker.hpp"
#include "properties/facts/design.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/progress.hpp"
#include "tools/gate/command/batch_files.hpp"
#include "tools/gate/command/commands.hpp"
#include "tools/gate/command/explore_failures.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <unistd.h>

namespace lockstep::gate::command {
namespace {

using harness::ExploreStore;

/// The part of --budget that is kept for the demands, and their time however late the last run
/// ends.
constexpr int percent_for_demands = 5;
constexpr std::chrono::milliseconds least_for_demands{500};

/// Only for Lockstep's own tests. LOCKSTEP_TEST_RUN="crash SCENARIO SEED" ends the process of that
/// run with a signal. With "hang", the run never ends.
void crash_or_hang_for_test(const std::string& scenario, std::uint64_t seed) {
    const char* order = std::getenv("LOCKSTEP_TEST_RUN");
    if (order == nullptr) return;
    if (order == fmt::format("crash {} {}", scenario, seed)) ::raise(SIGSEGV);
    while (order == fmt::format("hang {} {}", scenario, seed)) ::pause();
}

using MaybeShard = std::optional<harness::Shard>;

/// Returns the directory for results. Each shard has its own folder.
std::string directory_of(const ExploreArguments& arguments, const MaybeShard& shard) {
    return shard ? (std::filesystem::path(arguments.out) / folder_of(*shard)).string()
                 : arguments.out;
}

Result<harness::ExplorePlan> plan_of(const ExploreArguments& arguments, std::size_t scenarios,
                                     const MaybeShard& shard) {
    harness::ExplorePlan plan;
    plan.subjects = scenarios;
    const auto part =
        harness::part_of(shard.value_or(harness::Shard{}), {arguments.first_seed, arguments.seeds});
    plan.first_seed = part.first;
    plan.seeds = part.count;
    plan.repeat_crashes = true;
    plan.jobs = cli::jobs_of(arguments.jobs);
    if (!arguments.budget.empty()) {
        const auto budget = cli::parse_wall_time("--budget", arguments.budget);
        if (!budget) return budget.error();
        plan.budget = budget.value();
    }
    const auto watchdog = cli::parse_wall_time("--watchdog", arguments.watchdog);
    if (!watchdog) return watchdog.error();
    plan.watchdog = watchdog.value();
    return plan;
}

harness::ExplorationIdentity identity_of(const ExploreArguments& arguments,
                                         const std::vector<scenario::Scenario>& scenarios,
                                         const MaybeShard& shard) {
    harness::ExplorationIdentity identity;
    identity.build = harness::build_id();
    identity.plan_epoch = scenario::plan_epoch;
    identity.first_seed = arguments.first_seed;
    identity.seeds = arguments.seeds;
    identity.shard = shard;
    for (const auto& scenario : scenarios)
        identity.scenarios.emplace_back(scenario.name, harness::content_hash(scenario));
    return identity;
}

Result<ExploreStore::Opened> open_store(const ExploreArguments& arguments,
                                        const std::vector<scenario::Scenario>& scenarios,
                                        const harness::Batch& batch) {
    if (arguments.no_out) return ExploreStore::Opened{};
    harness::ExplorationAbout about;
    about.repeats = batch.repeats;
    for (const auto& tally : batch.tallies) about.demands.push_back(tally.demands());
    if (!arguments.scenarios.empty())
        for (const scenario::Scenario& one : scenarios)
            about.texts.push_back(scenario::to_toml(one));
    about.whole_catalogue = batch.whole_catalogue;
    const std::string directory = directory_of(arguments, batch.shard);
    auto opened = ExploreStore::open(directory, identity_of(arguments, scenarios, batch.shard),
                                     encode(about));
    if (opened && !opened.value().note.empty())
        fmt::print(stderr, "explore: {} ({})\n", opened.value().note, text::printable(directory));
    return opened;
}

harness::Batch empty_batch(const ExploreArguments& arguments,
                           const std::vector<scenario::Scenario>& scenarios) {
    harness::Batch batch;
    for (const std::string& name : cli::names_of(arguments.scenarios, scenarios)) {
        const scenario::Scenario& one = scenarios[batch.tallies.size()];
        batch.repeats.push_back({name, arguments.sets, arguments.reproduce_without_config});
        batch.tallies.emplace_back(
            one.name,
            demands_of(one, origin_of(one, batch.repeats.back(), !arguments.scenarios.empty())));
    }
    batch.whole_catalogue =
        arguments.scenarios.empty() && harness::tests_only_lockstep() && arguments.sets.empty();
    return batch;
}

/// Reports once that results are no longer stored.
void say_trouble(const ExploreStore* store, const ExploreArguments& arguments, bool& said) {
    if (store == nullptr || store->trouble().empty() || said) return;
    said = true;
    fmt::print(stderr,
               "explore: {}: {}. The exploration continues, but stores no more results. To use\n"
               "those stored so far, free some space and run the same command again.\n",
               text::printable(arguments.out), store->trouble());
}

/// Runs the seeds of the plan into the batch. Returns true if one of them has failed. `said` is
/// true once the user knows that results cannot be stored.
bool run_seeds(const ExploreArguments& arguments, const std::vector<scenario::Scenario>& scenarios,
               harness::ExplorePlan plan, harness::Batch& batch, bool& said) {
    cli::Progress progress;
    bool failed = false;
    bool has_stray_crash = false;
    if (arguments.fail_fast) plan.enough = [&] { return failed || has_stray_crash; };
    batch.exploration = harness::explore(
        plan,
        [&](std::size_t subject, std::uint64_t seed) {
            crash_or_hang_for_test(scenarios[subject].name, seed);
            return harness::checked_run(scenarios[subject], seed);
        },
        [&](std::size_t subject, const harness::Outcome& outcome) {
            const auto before = batch.tallies[subject].failed();
            batch.tallies[subject].add(outcome);
            has_stray_crash |= !batch.tallies[subject].stray_crashes().empty();
            if (batch.tallies[subject].failed() == before) return;
            failed = true;
            progress.count_failure();
        },
        [&](const harness::ExploreProgress& p) {
            progress.show(p);
            if (!said && plan.store != nullptr && !plan.store->trouble().empty()) progress.finish();
            say_trouble(plan.store, arguments, said);
        });
    progress.finish();
    return failed;
}

}  // namespace

ExitCode explore(const ExploreArguments& arguments) {
    if (const auto fits = cli::check_seeds(arguments.first_seed, arguments.seeds); !fits)
        return cli::bad_input(fits.error());
    const auto loaded = cli::load_scenarios(
        {arguments.scenarios, arguments.sets, arguments.scenarios_from, arguments.sets_from});
    if (!loaded) return cli::bad_input(loaded.error());
    const auto& scenarios = loaded.value();
    const auto shard = cli::shard_of("explore", arguments.shard, arguments.seeds);
    if (!shard) return cli::bad_input(shard.error());
    auto planned = plan_of(arguments, scenarios.size(), shard.value());
    if (!planned) return cli::bad_input(planned.error());
    harness::ExplorePlan plan = planned.value();
    harness::Batch batch = empty_batch(arguments, scenarios);
    batch.shard = shard.value();
    auto files = BatchFiles::open(arguments.json, arguments.junit, arguments.rates);
    if (!files) return cli::bad_input(files.error());
    const bool is_quiet = arguments.json == "-" || arguments.junit == "-" || arguments.rates == "-";
    cli::warn_of_unused(scenarios, arguments.sets, is_quiet ? stderr : stdout);
    auto opened = open_store(arguments, scenarios, batch);
    if (!opened) return cli::bad_input(opened.error());
    plan.store = opened.value().store.get();

    const auto begin = std::chrono::steady_clock::now();
    const std::chrono::milliseconds budget = plan.budget;
    plan.budget -= budget * percent_for_demands / 100;

    bool said = false;
    bool failed = run_seeds(arguments, scenarios, plan, batch, said);

    const harness::StopSignals signals;
    harness::FurtherRuns further{
        .scenarios = scenarios,
        .workers = plan,
        .adds_seeds = !batch.shard,
        .has_failed = [&] { return failed; },
        .on_run =
            [&](std::size_t subject, const harness::Outcome& outcome) {
                if (plan.store != nullptr) plan.store->keep(subject, outcome, /*is_further=*/true);
                failed = failed || !judge(batch.tallies[subject].demands(), outcome).as_expected();
            }};
    if (budget.count() > 0)
        further.deadline =
            std::max(begin + budget, std::chrono::steady_clock::now() + least_for_demands);
    // No further run could decide these.
    if (batch.exploration.interrupted ||
        std::ranges::contains(batch.tallies, 0U, &harness::Tally::runs))
        further.deadline = begin;
    harness::SettledBatch settled = settle(batch, &further);
    settled.exploration.elapsed = harness::time_since(begin);
    for (std::size_t i = 0; i < scenarios.size() && plan.store != nullptr; ++i)
        plan.store->keep(i, settled.tallies[i].trials().faults);
    say_trouble(plan.store, arguments, said);
    files.value().name_subject(settled, scenarios, properties::core_design());
    const ExitCode code = files.value().write(settled, harness::build_id(), arguments.verbose);
    const bool quiet = arguments.json == "-" || arguments.junit == "-";
    if (!quiet && !arguments.no_shrink && !batch.exploration.interrupted) {
        std::fflush(stdout);
        tell_failures(arguments, settled, scenarios);
    }
    return code;
}

}  // namespace lockstep::gate::command
