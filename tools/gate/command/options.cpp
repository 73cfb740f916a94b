#include "tools/cli/command_line.hpp"
#include "tools/cli/option_checks.hpp"
#include "tools/gate/command/commands.hpp"

#include <string>

namespace lockstep::gate::command {
namespace {

void add_gate_files(CLI::App* command, GateArguments& arguments) {
    cli::add_file(command, "--known", arguments.known,
                  "File of known failures that may pass (default known.toml)");
    cli::add_file(command, "--baseline", arguments.baseline,
                  "Compares failures and figures with this other build");
    cli::add_value(command, "--baseline-dir", arguments.baseline_dir, "DIR",
                   "The base's checkout, with its scenarios (default: that of --baseline)");
    cli::add_file(command, "--rates", arguments.rates,
                  "Expected event rates, from `explore --rates` (default: built in)");
    cli::add_file(command, "--junit", arguments.junit, "Writes a JUnit report; - for stdout");
    cli::add_file(command, "--json", arguments.json, "Writes the results as JSON; - for stdout");
    cli::add_file(command, "--summary", arguments.summary,
                  "Writes a summary in Markdown; - for stdout");
    cli::add_value(command, "--regressions", arguments.regressions, "DIR",
                   "Folder of repros to replay (default scenarios/regressions)");
    cli::add_value(command, "--out", arguments.out, "DIR",
                   "Folder for repros of failures (default .lockstep/gate)")
        ->check(cli::directory());
}

}  // namespace

void add_explore(cli::CommandLine& line) {
    auto& arguments = line.add("explore", "Runs many seeds and explains what failed", explore);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.origins = {{"--set", &arguments.sets_from}, {"scenarios", &arguments.scenarios_from}};
    added.completions = {.scenarios = true, .files = "!*.toml"};
    // The settings file cannot change an option that counts as given. So --out on the command line
    // wins over `no-out` in that file.
    command->final_callback([command] {
        if (command->count("--out") > 0) command->get_option("--no-out")->add_result("false");
    });
    added.prepare = [&line, &arguments] {
        arguments.reproduce_without_config = line.repeats_need_no_config(&arguments.sets);
    };
    command->add_option("scenarios", arguments.scenarios,
                        "Scenario names or .toml files (default: the catalogue)");
    cli::add_number(command, "--seeds", arguments.seeds,
                    "Number of seeds of each scenario (default 1000)");
    cli::add_number(command, "--first-seed", arguments.first_seed, "First seed (default 1)");
    cli::add_jobs(command, arguments.jobs);
    command->add_flag("--fail-fast", arguments.fail_fast, "Ends at the first failure");
    cli::add_span(command, "--budget", arguments.budget,
                  "Starts no new runs after this time, such as 90s or 2h");
    cli::add_span(command, "--watchdog", arguments.watchdog,
                  "Time limit for a single run (default 10m)");
    cli::add_value(command, "--out", arguments.out, "DIR", "Folder for results (default .lockstep)")
        ->check(cli::directory());
    command->add_flag("--no-out", arguments.no_out, "Stores no results");
    command->add_flag("-v,--verbose", arguments.verbose,
                      "Adds tables of scenarios, faults, marks and properties");
    command->add_flag("--no-shrink", arguments.no_shrink, "Does not shrink or explain failures");
    cli::add_span(command, "--shrink-for", arguments.shrink_for,
                  "Time to shrink each kind of failure (default 30s)");
    cli::add_value(command, "--shard", arguments.shard, "i/n",
                   "Runs only part i of n of the seeds: 2/4, or auto");
    cli::add_file(command, "--json", arguments.json, "Writes the results as JSON; - for stdout");
    cli::add_file(command, "--junit", arguments.junit, "Writes a JUnit report; - for stdout");
    cli::add_file(command, "--rates", arguments.rates,
                  "Writes event and fault rates, for `gate --rates`");
    cli::add_sets(command, arguments.sets);
    command->footer(
        "Prints a failing seed of each kind, and the command that reproduces it. Then\n"
        "shrinks one failure of each kind and explains it. After Ctrl-C or kill -9,\n"
        "the same command continues where it stopped. With --shard auto, each task of an\n"
        "array job of Slurm, Kubernetes or GitLab runs its part of the seeds, and\n"
        "`lockstep merge` combines the results.\n"
        "\n"
        "Examples:\n"
        "  lockstep explore chaos\n"
        "  lockstep explore chaos storm --seeds 50000 --budget 10m --fail-fast\n"
        "  lockstep explore chaos --set lease.ttl=5s --verbose");
}

void add_merge(cli::CommandLine& line) {
    auto& arguments = line.add("merge", "Combines the results of several machines", merge);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.has_settings = false;
    added.completions = {.files = "*"};
    cli::add_value(command, "directories", arguments.directories, "DIR",
                   "Results of runs with --shard, or folders that contain them")
        ->required();
    cli::add_value(command, "--out", arguments.out, "DIR", "Folder for the merged results")
        ->check(cli::directory());
    cli::add_file(command, "--json", arguments.json, "Writes the results as JSON; - for stdout");
    cli::add_file(command, "--junit", arguments.junit, "Writes a JUnit report; - for stdout");
    cli::add_file(command, "--rates", arguments.rates,
                  "Writes event and fault rates, for `gate --rates`");
    command->add_flag("--partial", arguments.partial, "Merges even if some runs are missing");
    command->add_flag("-v,--verbose", arguments.verbose,
                      "Prints all tables, like `explore --verbose`");
    command->footer(
        "Prints the same results as one machine that runs all seeds. Refuses parts of\n"
        "different explorations, parts that are given twice, and missing or unfinished\n"
        "parts.\n"
        "\n"
        "Examples:\n"
        "  lockstep merge results\n"
        "  lockstep merge live-1.json live-2.json   # parts of `live --seeds`\n"
        "  lockstep merge results/shard-*-of-4 --json merged.json --out merged");
}

void add_gate(cli::CommandLine& line) {
    auto& arguments = line.add("gate", "Decides in CI whether a change may pass", gate);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.origins = {{"--set", &arguments.sets_from}, {"scenarios", &arguments.scenarios_from}};
    added.completions = {.scenarios = true, .files = "!*.toml"};
    added.prepare = [&line, &arguments] {
        arguments.settings = line.settings_path();
        arguments.reproduce_without_config = line.repeats_need_no_config(&arguments.sets);
    };
    command->add_option("scenarios", arguments.scenarios,
                        "Scenario names or .toml files (default: the catalogue)");
    command->add_flag("--pr", arguments.pr, "Lets failures pass if the baseline has them, too");
    cli::add_value(command, "--base", arguments.base, "TEXT",
                   "Derives the new seeds from this text (default: the git commit)");
    cli::add_number(command, "--seeds", arguments.seeds,
                    "New seeds for each scenario (default 50, or 10 for the whole catalogue)")
        ->each([&arguments](const std::string&) { arguments.seeds_given = true; });
    cli::add_number(command, "--swarm-seeds", arguments.swarm_seeds,
                    "Extra runs with random faults (default up to 5000, or 0 with --seeds)");
    cli::add_number(
        command, "--adversary-seeds", arguments.adversary_seeds,
        "Extra runs in which an adversary orders events (default 10000, or 0 with --seeds)");
    cli::add_number(
        command, "--corpus", arguments.corpus,
        "Fixed seeds per scenario (default 20; 2 if you give neither scenarios nor --seeds)")
        ->each([&arguments](const std::string&) { arguments.corpus_given = true; });
    cli::add_number(
        command, "--min-seeds", arguments.min_seeds,
        "Passes only if each scenario finishes N new seeds within --budget (default: a tenth of "
        "--seeds)");
    cli::add_number(
        command, "--min-random-runs", arguments.min_random_runs,
        "Passes only if N runs with random faults finish within --budget (default up to 1000, "
        "or 0 with --seeds)");
    cli::add_number(
        command, "--mixed-runs", arguments.mixed_runs,
        "Runs that test an upgrade; needs script/gate (default 2000, or 200 with --seeds)");
    cli::add_jobs(command, arguments.jobs);
    cli::add_span(command, "--budget", arguments.budget, "Time limit for all runs (default 5m)");
    cli::add_span(command, "--shrink-for", arguments.shrink_for,
                  "Time to shrink a failure (default 30s)");
    command->add_flag("--no-shrink", arguments.no_shrink, "Writes repros without shrinking them");
    cli::add_value(command, "--twice", arguments.twice, "SHARE",
                   "Share of runs repeated to check determinism (default 2%)");
    cli::add_sets(command, arguments.sets);
    command->add_flag("-v,--verbose", arguments.verbose,
                      "Prints details of each stage and failure");
    add_gate_files(command, arguments);
    command->footer(
        "docs/ci.md has workflows. Exit codes: 0 passed, 1 a failure blocks the change,\n"
        "2 bad input, 3 undecided because too few runs finished, 4 inconclusive.\n"
        "\n"
        "Examples:\n"
        "  lockstep gate\n"
        "  lockstep gate chaos --seeds 100 --junit gate.xml\n"
        "  lockstep gate --pr --baseline main/lockstep --budget 10m");
}

void add_confirm(cli::CommandLine& line) {
    auto& arguments =
        line.add("confirm", "Counts how often a repro fails with other seeds", confirm);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.own_keys = {"set"};  // a repro has the settings with which it was found
    added.completions = {.files = "!*.toml"};
    cli::add_file(command, "repro", arguments.repro, "Repro file from `gate` or `shrink`")
        ->required();
    cli::add_number(command, "--seeds", arguments.seeds, "Number of seeds (default 1000)");
    cli::add_jobs(command, arguments.jobs);
    cli::add_sets(command, arguments.sets);
    command->footer(
        "Prints whether the repro still fails, how many other seeds fail, and an upper\n"
        "limit for the failure rate (95% confidence). Use it after a fix: no failure in n\n"
        "runs means a rate below 3/n. Runs in which a fault found no target do not count.\n"
        "Exit codes: 0 no failure, 1 a failure, 3 undecided.\n"
        "\n"
        "Examples:\n"
        "  lockstep confirm scenarios/regressions/lost-update.toml --seeds 10000\n"
        "  lockstep confirm mine.toml --set resource.fencing=fenced");
}

void add_accept(cli::CommandLine& line) {
    auto& arguments = line.add("accept", "Saves a repro as a regression test", accept);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.completions = {.files = "!*.toml"};
    command->add_option("repro", arguments.file, "A file that `shrink` or `explore` wrote")
        ->required();
    cli::add_value(command, "--to", arguments.to, "DIR",
                   "Folder to save it in (default scenarios/regressions)");
    cli::add_value(command, "--name", arguments.name, "NAME",
                   "Name of the new file (default: the repro's name)");
    cli::add_value(command, "--story", arguments.story, "TEXT",
                   "Description of the test (default: the failure's explanation)");
    command->footer(
        "Runs the repro first. Refuses it if a fault no longer finds a target, or if a\n"
        "setting such as resource.fencing=none causes the failure. Overwrites no file.\n"
        "\n"
        "Example:\n"
        "  lockstep accept .lockstep/repros/chaos-LOCK-3-4711.toml --name early-expiry");
}

}  // namespace lockstep::gate::command
