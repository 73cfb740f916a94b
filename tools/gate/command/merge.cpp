#include "tools/gate/merge.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/explore/stop_signals.hpp"
#include "properties/facts/design.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/gate/command/batch_files.hpp"
#include "tools/gate/command/commands.hpp"

#include <algorithm>
#include <cstdio>

namespace lockstep::gate::command {

namespace {

/// Returns none if one cannot be loaded. Only this program's own built-in scenarios are known.
std::vector<scenario::Scenario> scenarios_of(const Merged& merged, bool is_own) {
    std::vector<scenario::Scenario> all;
    for (const harness::Repeat& repeat : merged.batch.repeats) {
        const std::string& text = merged.texts[all.size()];
        if (text.empty() && !is_own) return {};
        auto loaded = text.empty() ? harness::load_scenario(repeat.scenario, repeat.sets)
                                   : scenario::parse_scenario(text, repeat.scenario);
        if (!loaded) return {};
        all.push_back(std::move(loaded).value());
    }
    return all;
}

}  // namespace

ExitCode merge(const MergeArguments& arguments) {
    auto files = BatchFiles::open(arguments.json, arguments.junit, arguments.rates);
    if (!files) return cli::bad_input(files.error());
    auto merged = gate::merge(arguments.directories, {arguments.partial, arguments.out});
    if (!merged) return cli::bad_input(merged.error());
    harness::Batch& batch = merged.value().batch;
    if (merged.value().missing > 0)
        fmt::print(stderr, "merge: {} of {} runs are missing, so their results are unknown\n",
                   text::grouped(merged.value().missing), text::grouped(batch.exploration.total));
    const bool is_own = merged.value().identity.build == harness::build_id();
    const std::vector<scenario::Scenario> scenarios = scenarios_of(merged.value(), is_own);
    const bool can_repeat = is_own && !scenarios.empty();
    const bool is_whole = !batch.exploration.interrupted;  // a budget is a part's planned end
    // A part whose budget ended may lack trials. Only the same program repeats its runs.
    for (harness::Tally& tally : batch.tallies)
        if (can_repeat && is_whole &&
            std::ranges::any_of(tally.demands().list,
                                [&](const auto& one) { return lacks_trials(one, tally); }))
            tally.trials() = {};
    const harness::StopSignals signals;
    const harness::FurtherRuns trials{.scenarios = scenarios,
                                      .workers = {.jobs = cli::jobs_of(0)},
                                      .adds_seeds = false,
                                      .obstacle = is_whole ? "" : "the missing runs may meet them"};
    harness::SettledBatch settled =
        settle(std::move(batch), can_repeat || !is_whole ? &trials : nullptr);
    settled.is_merged = true;
    // Results do not store the design, so it is unknown for those of another program.
    files.value().name_subject(settled, scenarios,
                               is_own ? properties::core_design() : properties::Design());
    return files.value().write(settled, merged.value().identity.build, arguments.verbose,
                               merged.value().identity.plan_epoch);
}

}  // namespace lockstep::gate::command
