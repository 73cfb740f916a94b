#include "tools/cli/command_line.hpp"
#include "tools/cli/option_checks.hpp"
#include "tools/repro/command/commands.hpp"

namespace lockstep::repro::command {

void add_shrink(cli::CommandLine& line) {
    auto& arguments =
        line.add("shrink", "Finds the smallest scenario that fails in the same way", shrink);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.origins = {{"--set", &arguments.sets_from}};
    added.completions = {.scenarios = true, .files = "!*.toml"};
    command->add_option("scenario", arguments.scenario, cli::scenario_help)->required();
    cli::add_seed(command, arguments, "Seed that fails (default: from the repro file, or 1)");
    cli::add_value(command, "--property", arguments.property, "ID",
                   "Violated property to examine (default: the first)");
    cli::add_span(command, "--for", arguments.span, "Stops after this time (default 2m)");
    cli::add_file(command, "--out", arguments.out,
                  "File for the repro (default: one in .lockstep/repros)");
    command->add_flag("-v,--verbose", arguments.verbose, "Prints all steps, settings and commands");
    cli::add_jobs(command, arguments.jobs, "Has no effect: shrinking uses one core");
    cli::add_sets(command, arguments.sets);
    command->footer(
        "Removes faults, processes and settings as long as the run still fails in the same\n"
        "way. Then explains the failure and writes a repro: a scenario that contains the\n"
        "seed and all faults, for `replay` and `accept`. Exit codes: 0 done, 2 nothing\n"
        "fails, 3 interrupted, 4 the repro does not replay.\n"
        "\n"
        "Examples:\n"
        "  lockstep shrink fencing-none\n"
        "  lockstep shrink fencing-none --seed 7 --property FENCE-2 --for 10m --out mine.toml");
}

void add_replay(cli::CommandLine& line) {
    auto& arguments = line.add("replay", "Runs a repro to see whether it still fails", replay);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.own_keys = {"set"};  // a repro has the settings with which it was found
    added.completions = {.files = "!*.toml"};
    command
        ->add_option("repro", arguments.file,
                     "Repro file from `gate`, `explore`, `shrink`, `verify` or `live`")
        ->required();
    cli::add_file(command, "--against", arguments.against,
                  "Compares this run's events with those saved earlier by --events");
    cli::add_file(command, "--events", arguments.events,
                  "Writes the events as JSON lines; - for stdout");
    command->add_flag("-v,--verbose", arguments.verbose,
                      "Prints all steps of an adversary scenario");
    cli::add_sets(command, arguments.sets);
    command->footer(
        "Use --set to test whether another setting fixes the failure. The file stays\n"
        "unchanged. A repro from `verify` or `live` runs the commands that it contains,\n"
        "so read the file first if it is not your own.\n"
        "Exit codes: 0 it no longer fails, 1 it fails, 3 undecided (a fault no longer\n"
        "finds a target), 4 not deterministic (the same build gave a different run).\n"
        "\n"
        "Examples:\n"
        "  lockstep replay .lockstep/repros/chaos-LOCK-3-4711.toml\n"
        "  lockstep replay mine.toml --set service_settings.appendfsync=always\n"
        "  lockstep replay mine.toml --events a.jsonl    # record with one build\n"
        "  lockstep replay mine.toml --against a.jsonl   # compare with another build");
}

void add_pinpoint(cli::CommandLine& line) {
    auto& arguments =
        line.add("pinpoint", "Finds the moment from which a run was bound to fail", pinpoint);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.origins = {{"--set", &arguments.sets_from}};
    added.completions = {.scenarios = true, .files = "!*.toml"};
    command
        ->add_option("scenario", arguments.scenario, "A repro, or the name or path of a scenario")
        ->required();
    cli::add_seed(command, arguments, "Seed that fails (default: from the repro file, or 1)");
    cli::add_value(command, "--property", arguments.property, "ID",
                   "Violated property to examine (default: the first)");
    cli::add_number(command, "--points", arguments.points, "Number of moments to try (default 40)");
    cli::add_file(command, "--html", arguments.html, "Writes the timeline and results as HTML");
    cli::add_number(command, "--runs", arguments.runs,
                    "Runs to try from each moment (default 100)");
    command->add_flag("-v,--verbose", arguments.verbose, "Prints a line for each moment");
    cli::add_jobs(command, arguments.jobs);
    cli::add_sets(command, arguments.sets);
    command->footer(
        "Repeats the run up to a moment, and then continues with other random numbers. If\n"
        "most of these runs fail, the failure was decided before that moment. Exit codes:\n"
        "0 done, 2 the run does not fail, 3 interrupted.\n"
        "\n"
        "Examples:\n"
        "  lockstep pinpoint pause-past-lease --set resource.fencing=none\n"
        "  lockstep pinpoint fencing-none --seed 7 --points 20 --runs 400");
}

}  // namespace lockstep::repro::command
