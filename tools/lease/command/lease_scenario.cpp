#include "tools/lease/command/lease_scenario.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "harness/verdict/run_text.hpp"
#include "scenarios/format/frequency.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "support/text/paths.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/progress.hpp"
#include "tools/lease/command/lease_files.hpp"
#include "tools/lease/command/sweep_input.hpp"
#include "tools/lease/month/month_sweep.hpp"
#include "tools/lease/scenario/scenario_report.hpp"
#include "tools/lease/settings/setting.hpp"
#include "tools/repro/repro.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::lease::command {
namespace {

constexpr const char* folder_of_sweep_repros = ".lockstep/lease";

/// Returns a command line that reproduces the failed run. If --set options are not enough to
/// describe the run, saves its scenario to a file, and the command line uses that file.
std::string command_for_failure(const LeaseArguments& arguments, const scenario::Scenario& original,
                                const LeaseRow& row, const harness::Outcome& failure) {
    const auto written_out = [&](const scenario::Scenario& scenario) {
        return scenario::pinned(scenario, harness::resolve(scenario, failure.seed));
    };
    const scenario::Scenario ran =
        row.failed_run ? *row.failed_run : written_out(run_of(original, row, failure.seed));
    harness::Repeat repeat{arguments.scenario, arguments.sets, arguments.reproduce_without_config};
    std::erase_if(repeat.sets, [&](const std::string& set) {
        return set.starts_with("lease.ttl=") || is_replaced_by_renew(arguments, set);
    });
    for (std::string& set : row.setting.sets()) repeat.sets.push_back(std::move(set));
    if (const auto typed = harness::load_scenario(repeat.scenario, repeat.sets);
        typed && written_out(typed.value()) == ran)
        return repeat_command(repeat, failure.seed);

    // Each violation or crash has a fingerprint. So `prints` is empty if the run failed only
    // because the scenario expected a violation, and none occurred.
    // The run of a month has chosen its targets as it went, so its digest is not that of `ran`.
    const harness::Outcome again = row.failed_run ? harness::run(ran, failure.seed) : failure;
    const auto prints = repro::fingerprints(again);
    const auto path = repro::keep_repro_text(
        prints.empty() ? scenario::to_toml(ran)
                       : repro::to_toml(repro::make_repro(ran, again, prints.front())),
        folder_of_sweep_repros,
        fmt::format("{}-{:016x}.toml", ran.name, repro::repro_content(ran)));
    if (!path) return "none, because " + harness::error_text(path.error());
    std::error_code code;
    return harness::repeat_command(
        {path.value(), {}, std::filesystem::exists(harness::settings_file, code)}, failure.seed);
}

std::string command_of_sweep(const LeaseArguments& arguments, bool is_month) {
    std::string text =
        fmt::format("{} lease {}", harness::program_name(), text::shell_path(arguments.scenario));
    const auto add = [&text](const char* option, const std::string& value) {
        if (!value.empty()) text += fmt::format(" {} {}", option, text::shell_word(value));
    };
    add("--lease", arguments.lease.empty() ? usual_leases : arguments.lease);
    add("--renew", arguments.renew);
    if (!is_month) add("--seeds", std::to_string(arguments.seeds));
    if (has_typed(arguments, "--seed")) add("--seed", std::to_string(arguments.seed));
    if (has_typed(arguments, "--points")) add("--points", std::to_string(arguments.points));
    for (const std::string& vary : arguments.vary) add("--vary", vary);
    for (const std::string& want : arguments.wants) add("--want", want);
    add("--loss-cost", arguments.loss_cost);
    return text + (arguments.sets.empty() ? "" : " ") + cli::sets_text(arguments.sets);
}

void warn_of_options(const LeaseArguments& arguments, const Variant& first) {
    const scenario::Scenario& scenario = first.scenario;
    std::vector<std::string> sets = arguments.sets;
    sets.append_range(first.sets);
    cli::warn_of_unused({&scenario, 1}, sets, stderr);
    for (const std::string& set : arguments.sets)
        if (set.starts_with("lease.ttl=") && !scenario.swarm)
            fmt::print(stderr, "lease: --set {} has no effect, because --lease names the leases\n",
                       set);
        else if (is_replaced_by_renew(arguments, set))
            fmt::print(stderr, "lease: --set {} has no effect, because of --renew\n", set);
    if (scenario::has_frequencies(scenario) && has_typed(arguments, "--seeds"))
        fmt::print(stderr,
                   "lease: --seeds has no effect, because a month samples until its figures "
                   "are within 10%; --budget ends it sooner\n");
}

Result<ScenarioSweep> sweep_of(const LeaseArguments& arguments, SweepRequest request) {
    if (!arguments.budget.empty()) {
        const auto budget = cli::parse_wall_time("--budget", arguments.budget);
        if (!budget) return budget.error();
        request.budget = budget.value();
    }
    const scenario::Scenario& scenario = request.variants.front().scenario;
    if (!scenario::has_frequencies(scenario))
        return sweep_scenario(
            request, harness::origin_of(scenario, {arguments.scenario, arguments.sets}, true),
            arguments.seeds);
    const auto question = question_of(arguments);
    if (!question) return question.error();
    return lease::month::sweep_month(request, question.value());
}

ExitCode report_sweep(const LeaseArguments& arguments, const ScenarioSweep& sweep) {
    if (!to_standard_output(arguments))
        fmt::print("{}",
                   scenario_text(sweep, text::printing_for(STDOUT_FILENO, arguments.verbose)));
    const bool whole = write_lease_files(
        arguments, {.csv = [&] { return scenario_csv(sweep); },
                    .json = [&] { return scenario_json(sweep, cli::version_number()); },
                    .html = [&] { return scenario_page(sweep); },
                    .plots = [&] { return plots_of(scenario_drawings(sweep)); }});
    harness::OverallVerdict verdict = verdict_of(sweep);
    if (!whole) verdict.add(harness::Status::Undecided, "a report was not written");
    return exit_code(verdict);
}

}  // namespace

bool is_about_scenario(const LeaseArguments& arguments) {
    return !arguments.scenario.empty() || has_typed(arguments, "--seeds") ||
           has_typed(arguments, "--set") || has_typed(arguments, "--vary");
}

ExitCode sweep_leases(const LeaseArguments& arguments) {
    if (arguments.scenario.empty())
        return cli::bad_input(cli::error_of(
            "--seeds, --set and --vary need a scenario, as in `lease four-faults --seeds 100`; "
            "for logs, --span sets the simulated time"));
    const auto variants = variants_of(arguments);
    if (!variants) return cli::bad_input(variants.error());
    if (const auto fits = cli::check_seeds(1, arguments.seeds); !fits)
        return cli::bad_input(fits.error());
    if (const auto checked = check_lease_files(arguments, {cli::path_of(arguments.scenario)});
        !checked)
        return cli::bad_input(checked.error());
    warn_of_options(arguments, variants.value().front());

    cli::Progress progress("lease");
    auto swept =
        sweep_of(arguments,
                 {.variants = variants.value(),
                  .jobs = cli::jobs_of(arguments.jobs),
                  .on_progress = [&](const harness::ExploreProgress& now) { progress.show(now); }});
    progress.finish();
    if (!swept) return cli::bad_input(swept.error());
    ScenarioSweep& sweep = swept.value();
    sweep.command = command_of_sweep(arguments, sweep.question.has_value());
    for (LeaseRow& row : sweep.rows)
        if (row.failure)
            row.reproduce =
                command_for_failure(arguments, sweep.scenario_of(row), row, *row.failure);
    return report_sweep(arguments, sweep);
}

}  // namespace lockstep::lease::command
