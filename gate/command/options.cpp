#include "cli/parser.hpp"

#include "cli/option_checks.hpp"
#include "cli/parser_compare.hpp"
#include "cli/parser_failures.hpp"
#include "cli/parser_lease.hpp"
#include "cli/parser_live.hpp"
#include "core/base/joined.hpp"

#include <fmt/core.h>

#include <string>

namespace lockstep::cli {
namespace {

void add_run(CLI::App& app, RunArguments& arguments) {
    CLI::App* command = app.add_subcommand("run", "Runs one seed and prints its story");
    command->add_option("scenario", arguments.scenario, scenario_help)->required();
    command->add_option("--seed", arguments.seed, "Random seed (default: a repro's, or 1)")
        ->type_name("N")
        ->check(whole_number());
    add_sets(command, arguments.sets);
    command->add_flag("-v,--verbose", arguments.verbose,
                      "Prints every event, message, mark and property");
    command->add_option("--until", arguments.until, "Ends the run at this simulated time: 12.5s")
        ->type_name("TIME");
    command
        ->add_option("--budget", arguments.budget,
                     "Stops the run after this time, without a verdict: 5m")
        ->type_name("SPAN")
        ->check(wall_time());
    command
        ->add_option("--events", arguments.events, "Writes all events as JSON lines; - for stdout")
        ->type_name("FILE");
    command
        ->add_option("--history", arguments.history,
                     "Writes a history for `lockstep check`; - for stdout")
        ->type_name("FILE");
    command
        ->add_option("--html", arguments.html, "Writes the timeline as an HTML page; - for stdout")
        ->type_name("FILE");
    command
        ->add_option("--perfetto", arguments.perfetto,
                     "Writes a trace for ui.perfetto.dev; - for stdout")
        ->type_name("FILE");
    command->add_option("--json", arguments.json, "Writes the verdicts as JSON; - for stdout")
        ->type_name("FILE");
    command->footer(
        "Prints what happened, in simulated time, then the verdict of each property. The\n"
        "same seed gives the same run on every machine.\n"
        "\n"
        "Examples:\n"
        "  lockstep run pause-past-lease\n"
        "  lockstep run chaos --seed 4711 --verbose\n"
        "  lockstep run pause-past-lease --set resource.fencing=none --set lease.ttl=5s\n"
        "  lockstep run vote-forgotten --html timeline.html\n"
        "  lockstep run ./mine.toml --seed 3");
}

void add_show(CLI::App& app, ShowArguments& arguments) {
    CLI::App* command = app.add_subcommand("show", "Prints a scenario of this program, to copy");
    command
        ->add_option("scenario", arguments.scenario,
                     "Its name (`lockstep list scenarios`, `lockstep list incidents`)")
        ->required();
    command->footer(
        "Examples:\n"
        "  lockstep show pause-past-lease > mine.toml\n"
        "  lockstep run mine.toml");
}

void add_explain(CLI::App& app, ExplainArguments& arguments) {
    CLI::App* command =
        app.add_subcommand("explain", "Explains a property, and what to do if it is violated");
    command->add_option("property", arguments.property, "Code or name (`lockstep list properties`)")
        ->required();
    command->footer(
        "Examples:\n"
        "  lockstep explain FENCE-2\n"
        "  lockstep explain NoLostUpdate");
}

void add_explore(CLI::App& app, ExploreArguments& arguments) {
    CLI::App* command = app.add_subcommand("explore", "Runs many seeds and explains what failed");
    command->add_option("scenarios", arguments.scenarios,
                        "Names or paths of .toml files (default: the catalogue)");
    command
        ->add_option("--seeds", arguments.seeds, "Number of seeds of each scenario (default 1000)")
        ->type_name("N")
        ->check(whole_number());
    command->add_option("--first-seed", arguments.first_seed, "First seed (default 1)")
        ->type_name("N")
        ->check(whole_number());
    add_jobs(command, arguments.jobs);
    command->add_flag("--fail-fast", arguments.fail_fast, "Ends at the first failure");
    command
        ->add_option("--budget", arguments.budget,
                     "Starts no new runs after this time: 90s, 5m, 2h")
        ->type_name("SPAN")
        ->check(wall_time());
    command
        ->add_option("--watchdog", arguments.watchdog,
                     "Stops a run that takes longer (default 10m)")
        ->type_name("SPAN")
        ->check(wall_time());
    command->add_option("--out", arguments.out, "Folder for results (default .lockstep)")
        ->type_name("DIR")
        ->check(directory());
    command->add_flag("--no-out", arguments.no_out, "Stores no results");
    command->add_flag("-v,--verbose", arguments.verbose,
                      "Tables of all scenarios, faults, marks and properties");
    command->add_flag("--no-shrink", arguments.no_shrink, "Does not shrink or explain failures");
    command
        ->add_option("--shrink-for", arguments.shrink_for,
                     "Time to shrink each kind of failure (default 30s)")
        ->type_name("SPAN")
        ->check(wall_time());
    command->add_option("--shard", arguments.shard, "Runs only one part of the seeds: 2/4")
        ->type_name("i/n");
    command->add_option("--json", arguments.json, "Writes the results as JSON; - for stdout")
        ->type_name("FILE");
    command->add_option("--junit", arguments.junit, "Writes a JUnit report; - for stdout")
        ->type_name("FILE");
    command
        ->add_option("--rates", arguments.rates,
                     "Writes how often marks and faults occur, for `gate`")
        ->type_name("FILE");
    add_sets(command, arguments.sets);
    command->footer(
        "Prints each failing seed with its evidence and the command that reproduces it.\n"
        "Then shrinks one failure of each kind and explains it. After Ctrl-C or kill -9,\n"
        "the same command continues where it stopped. In array jobs of Slurm, Kubernetes\n"
        "or GitLab, each task runs its part of the seeds, and `lockstep merge` combines\n"
        "the results.\n"
        "\n"
        "Examples:\n"
        "  lockstep explore\n"
        "  lockstep explore chaos --seeds 50000 --budget 10m\n"
        "  lockstep explore chaos storm --seeds 50000 --fail-fast\n"
        "  lockstep explore chaos torn-log --first-seed 100001 --seeds 2000 --jobs 2\n"
        "  lockstep explore --seeds 50000 --shard 2/4 --out results");
}

void add_merge(CLI::App& app, MergeArguments& arguments) {
    CLI::App* command = app.add_subcommand("merge", "Combines the results of several machines");
    command
        ->add_option("directories", arguments.directories,
                     "Results of shards, or folders that contain them")
        ->type_name("DIR")
        ->required();
    command->add_option("--out", arguments.out, "Folder for the merged results")
        ->type_name("DIR")
        ->check(directory());
    command->add_option("--json", arguments.json, "Writes the results as JSON; - for stdout")
        ->type_name("FILE");
    command->add_option("--junit", arguments.junit, "Writes a JUnit report; - for stdout")
        ->type_name("FILE");
    command
        ->add_option("--rates", arguments.rates,
                     "Writes how often marks and faults occur, for `gate`")
        ->type_name("FILE");
    command->add_flag("--partial", arguments.partial, "Accepts missing runs");
    command->add_flag("-v,--verbose", arguments.verbose,
                      "Prints all tables, like `explore --verbose`");
    command->footer(
        "Prints the same results as one machine that runs all seeds. Refuses parts of\n"
        "different explorations, parts that are given twice, and missing or unfinished\n"
        "parts.\n"
        "\n"
        "Examples:\n"
        "  lockstep merge results\n"
        "  lockstep merge live-1.json live-2.json   # shards of `live --seeds`\n"
        "  lockstep merge results/shard-*-of-4 --json merged.json --out merged");
}

void add_gate_files(CLI::App* command, GateArguments& arguments) {
    const auto file = [&](const char* name, std::string& value, const char* help) {
        command->add_option(name, value, help)->type_name("FILE");
    };
    file("--known", arguments.known, "Known failures to let pass (default known.toml)");
    file("--baseline", arguments.baseline, "Another build, to see whether it fails, too");
    file("--rates", arguments.rates, "Rates of a healthy build (default: the catalogue's)");
    file("--junit", arguments.junit, "Writes a JUnit report; - for stdout");
    file("--json", arguments.json, "Writes the results as JSON; - for stdout");
    file("--summary", arguments.summary, "Writes a summary in Markdown; - for stdout");
    command
        ->add_option("--regressions", arguments.regressions,
                     "Folder of repros (default scenarios/regressions)")
        ->type_name("DIR");
    command
        ->add_option("--out", arguments.out,
                     "Folder for repros of failures (default .lockstep/gate)")
        ->type_name("DIR")
        ->check(directory());
}

void add_gate(CLI::App& app, GateArguments& arguments) {
    CLI::App* command = app.add_subcommand("gate", "Decides in CI whether a change may pass");
    command->add_option("scenarios", arguments.scenarios,
                        "Names or paths of .toml files (default: the catalogue)");
    command->add_flag("--pr", arguments.pr, "Lets failures pass if the baseline has them, too");
    command->add_option("--base", arguments.base, "Determines the new seeds (default: the commit)")
        ->type_name("TEXT");
    const auto number = [&](const char* name, auto& value, const char* help) {
        return command->add_option(name, value, help)->type_name("N")->check(whole_number());
    };
    number("--seeds", arguments.seeds, "New seeds of each scenario (default 50; catalogue: 10)")
        ->each([&arguments](const std::string&) { arguments.seeds_given = true; });
    number("--swarm-seeds", arguments.swarm_seeds,
           "More for random faults (up to 5000; with --seeds, 0)");
    number("--adversary-seeds", arguments.adversary_seeds,
           "More for the adversary (default 10000; with --seeds, 0)");
    number("--corpus", arguments.corpus, "Fixed seeds of each scenario (default 20; catalogue: 2)")
        ->each([&arguments](const std::string&) { arguments.corpus_given = true; });
    number("--min-seeds", arguments.min_seeds,
           "New seeds that must finish in time (default: a tenth)");
    number("--min-random-runs", arguments.min_random_runs,
           "Random runs that must finish (up to 1000; with --seeds, 0)");
    add_jobs(command, arguments.jobs);
    const auto span = [&](const char* name, std::string& value, const char* help) {
        command->add_option(name, value, help)->type_name("SPAN")->check(wall_time());
    };
    span("--budget", arguments.budget, "Time for all runs (default 5m)");
    span("--shrink-for", arguments.shrink_for, "Time to shrink a failure (default 30s)");
    command->add_flag("--no-shrink", arguments.no_shrink, "Writes repros without shrinking them");
    command
        ->add_option("--twice", arguments.twice, "Share of runs to repeat and compare (default 2%)")
        ->type_name("SHARE");
    add_sets(command, arguments.sets);
    add_gate_files(command, arguments);
    command->footer(
        "docs/ci.md has workflows. Exit codes: 0 passed, 1 a failure blocks the change,\n"
        "2 bad input, 3 undecided because too few runs finished, 4 inconclusive.\n"
        "\n"
        "Examples:\n"
        "  lockstep gate\n"
        "  lockstep gate --base \"$(git rev-parse HEAD)\" --junit gate.xml\n"
        "  lockstep gate --pr --baseline main/lockstep --budget 10m");
}

void add_confirm(CLI::App& app, ConfirmArguments& arguments) {
    CLI::App* command =
        app.add_subcommand("confirm", "Counts how often a repro fails with other seeds");
    command->add_option("repro", arguments.repro, "A repro, as `gate` and `shrink` write it")
        ->type_name("FILE")
        ->required();
    command->add_option("--seeds", arguments.seeds, "Number of seeds (default 1000)")
        ->type_name("N")
        ->check(whole_number());
    add_jobs(command, arguments.jobs);
    add_sets(command, arguments.sets);
    command->footer(
        "Prints whether the repro still fails, how many other seeds fail, and an upper\n"
        "limit for the failure rate (95% confidence). Use it after a fix: no failure in n\n"
        "runs means a rate below 3/n. Runs in which a fault hit nobody do not count.\n"
        "Exit codes: 0 no failure, 1 a failure, 3 undecided.\n"
        "\n"
        "Examples:\n"
        "  lockstep confirm scenarios/regressions/lost-update.toml --seeds 10000\n"
        "  lockstep confirm mine.toml --set resource.fencing=fenced");
}

void add_digest(CLI::App& app, DigestArguments& arguments) {
    CLI::App* command =
        app.add_subcommand("digest", "Prints a digest of each run, to compare builds");
    command->add_option("scenarios", arguments.scenarios,
                        "Names or paths of .toml files (default: the catalogue)");
    command->add_option("--seeds", arguments.seeds, "Seeds of each scenario (default 20)")
        ->type_name("N")
        ->check(whole_number());
    command->add_option("--first-seed", arguments.first_seed, "First seed (default 1)")
        ->type_name("N")
        ->check(whole_number());
    command
        ->add_option("--wire-codec", arguments.wire_codec,
                     "Encodes and decodes all messages, or none")
        ->type_name("on|off")
        ->check(CLI::IsMember({"on", "off"}).description(""));
    command->add_flag("--twice", arguments.twice,
                      "Repeats all runs in another process and compares");
    add_sets(command, arguments.sets);
    command->footer(
        "Prints lines of `scenario seed digest`. Every build of the same plan epoch must\n"
        "print the same lines. The exit code is 1 if a run crashes. With --twice, it is 4\n"
        "if a digest differs.\n"
        "\n"
        "Examples:\n"
        "  lockstep digest --seeds 50 > g++.txt\n"
        "  lockstep digest chaos --seeds 5 --twice");
}

void add_check(CLI::App& app, CheckArguments& arguments) {
    CLI::App* command = app.add_subcommand("check", "Judges a recorded history of a real service");
    command
        ->add_option("history", arguments.files,
                     "JSON lines or Jepsen's EDN, also gzip; - for stdin")
        ->type_name("FILE")
        ->required();
    command
        ->add_option("--clock-error", arguments.clock_error,
                     "Largest error of each clock, if there are several: 5ms")
        ->type_name("SPAN");
    command->add_option("--ttl", arguments.ttl, "TTL of leases, if the history gives none: 10s")
        ->type_name("SPAN");
    command
        ->add_option("--drift-bound", arguments.drift_bound,
                     "How much faster one clock may run: 1%, 200ppm")
        ->type_name("SHARE");
    command
        ->add_option("--time-unit", arguments.time_unit,
                     "Unit of the times: ns (default), us, ms or s")
        ->type_name("UNIT");
    command
        ->add_option("--ttl-unit", arguments.ttl_unit,
                     "Unit of the TTLs, if it differs from the times")
        ->type_name("UNIT");
    command->add_flag("--reentrant", arguments.reentrant,
                      "A holder may acquire again; counts nested holds");
    command->add_option("--permits", arguments.permits, "Each lock is a semaphore for N holders")
        ->type_name("N")
        ->check(whole_number());
    command->add_flag("--self-renewing", arguments.self_renewing,
                      "The library renews leases in the background");
    command
        ->add_option("--served-within", arguments.served_within,
                     "A lock that is stuck for longer is a violation: 30s")
        ->type_name("SPAN");
    command->add_flag("--json", arguments.json, "Prints the verdict as JSON");
    command
        ->add_option("--html", arguments.html, "Writes the timeline as an HTML page; - for stdout")
        ->type_name("FILE");
    command->footer(
        "docs/history-format.md describes the format. docs/record.md has recorders. A\n"
        "property is undecidable if the history does not show enough to judge it.\n"
        "Several files are merged by time. Files of `lockstepd run --events` work, too.\n"
        "Exit codes: 0 held, 1 violated, 2 bad input, 3 undecidable, or nothing to judge,\n"
        "4 inconclusive: nobody got the lock, or a unit is doubtful.\n"
        "\n"
        "Examples:\n"
        "  lockstep run chaos --history chaos.jsonl\n"
        "  lockstep check chaos.jsonl\n"
        "  lockstep check history.jsonl --clock-error 5ms --ttl 10s\n"
        "  lockstep check worker-*.jsonl --html timeline.html\n"
        "  zcat history.edn.gz | lockstep check - --json");
}

void add_list(CLI::App& app, ListArguments& arguments) {
    CLI::App* command =
        app.add_subcommand("list", "Lists scenarios, services, faults, properties and more");
    command->add_option("group", arguments.group, "What to list (default: all)")
        ->type_name("GROUP")
        ->check(CLI::IsMember(list_groups()).description(""));
    command->add_flag("--markdown", arguments.markdown, "Prints the table of docs/properties.md");
    command->footer(
        fmt::format("Groups: {}\n"
                    "\n"
                    "Examples:\n"
                    "  lockstep list scenarios\n"
                    "  lockstep list faults",
                    joined(list_groups())));
}

/// Puts all commands that have no heading yet under this one.
void name_group(CLI::App& app, const std::string& heading) {
    // A new command inherits the group of the app.
    for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; }))
        if (command->get_group() == app.get_group()) command->group(heading);
}

}  // namespace

void add_commands(CLI::App& app, Arguments& arguments) {
    app.require_subcommand(1);
    app.fallthrough();
    app.set_version_flag("--version", version_text());
    app.add_option("--config", arguments.config,
                   "File with default options (default lockstep.toml)");
    app.add_flag("--no-config", arguments.no_config, "Ignores lockstep.toml");
    app.get_formatter()->column_width(26);
    // The help shows the commands in this order.
    add_gate(app, arguments.gate);
    add_explore(app, arguments.explore);
    add_merge(app, arguments.merge);
    add_digest(app, arguments.digest);
    name_group(app, "Gate a change");
    add_run(app, arguments.run);
    add_shrink(app, arguments.shrink);
    add_replay(app, arguments.replay);
    add_pinpoint(app, arguments.pinpoint);
    add_confirm(app, arguments.confirm);
    add_accept(app, arguments.accept);
    name_group(app, "Reproduce a failing seed");
    add_lease(app, arguments.lease);
    add_data(app, arguments.data);
    add_probe(app, arguments.probe);
    name_group(app, "Choose a lease");
    add_compare(app, arguments.compare);
    add_live(app, arguments.live);
    add_check(app, arguments.check);
    name_group(app, "Test other locks");
    add_list(app, arguments.list);
    add_show(app, arguments.show);
    add_explain(app, arguments.explain);
    CLI::App* completion =
        app.add_subcommand("completion", "Prints a completion script for bash or zsh");
    completion->add_option("shell", arguments.shell, "bash or zsh")
        ->type_name("SHELL")
        ->required()
        ->check(CLI::IsMember({"bash", "zsh"}).description(""));
    completion->footer(
        "Put one of these lines into ~/.bashrc or ~/.zshrc:\n"
        "  eval \"$(lockstep completion bash)\"\n"
        "  eval \"$(lockstep completion zsh)\"");
    app.add_subcommand("version", "Prints version, plan epoch, compiler and build")
        ->footer("Two programs with the same build hash print the same digests.");
    name_group(app, "Look things up");
}

}  // namespace lockstep::cli
