#include "cli/parser_failures.hpp"

#include "cli/option_checks.hpp"

namespace lockstep::cli {

void add_shrink(CLI::App& app, ShrinkArguments& arguments) {
    CLI::App* command =
        app.add_subcommand("shrink", "Finds the smallest scenario that fails in the same way");
    command->add_option("scenario", arguments.scenario, scenario_help)->required();
    command->add_option("--seed", arguments.seed, "Seed that fails (default: a repro's, or 1)")
        ->type_name("N")
        ->check(whole_number());
    command
        ->add_option("--property", arguments.property, "Property that fails (default: the first)")
        ->type_name("ID");
    command->add_option("--for", arguments.span, "Stops after this time (default 2m)")
        ->type_name("SPAN")
        ->check(wall_time());
    command
        ->add_option("--out", arguments.out,
                     "File for the repro (default: one in .lockstep/repros)")
        ->type_name("FILE");
    add_sets(command, arguments.sets);
    command->footer(
        "Removes faults, processes and settings as long as the run still fails in the same\n"
        "way. Then explains the failure and writes a repro: a scenario that contains the\n"
        "seed and all faults, for `replay` and `accept`. Exit codes: 0 done, 2 nothing\n"
        "fails, 3 interrupted, 4 the repro does not replay.\n"
        "\n"
        "Examples:\n"
        "  lockstep shrink fencing-none\n"
        "  lockstep shrink chaos --seed 4711 --property LOCK-3 --for 10m --out mine.toml");
}

void add_replay(CLI::App& app, ReplayArguments& arguments) {
    CLI::App* command = app.add_subcommand("replay", "Runs a repro to see whether it still fails");
    command->add_option("repro", arguments.file, "A file that `shrink`, `explore` or `live` wrote")
        ->required();
    command
        ->add_option("--against", arguments.against, "Compares the events with those in this file")
        ->type_name("FILE");
    command
        ->add_option("--events", arguments.events, "Writes the events as JSON lines; - for stdout")
        ->type_name("FILE");
    add_sets(command, arguments.sets);
    command->footer(
        "With --set, tries a repair, and leaves the file as it is. A repro of `live` runs\n"
        "the commands in its table [live], so read it first if it is not your own.\n"
        "Exit codes: 0 it no longer fails, 1 it fails, 3 undecided, because a fault no\n"
        "longer hits anybody, 4 the same program computes another digest than before.\n"
        "\n"
        "Examples:\n"
        "  lockstep replay .lockstep/repros/chaos-LOCK-3-4711.toml\n"
        "  lockstep replay mine.toml --set service_settings.appendfsync=always\n"
        "  lockstep replay mine.toml --events a.jsonl   # with one program, then with another\n"
        "  lockstep replay mine.toml --against a.jsonl");
}

void add_accept(CLI::App& app, AcceptArguments& arguments) {
    CLI::App* command = app.add_subcommand("accept", "Keeps a repro as a regression");
    command->add_option("repro", arguments.file, "A file that `shrink` or `explore` wrote")
        ->required();
    command->add_option("--to", arguments.to, "Folder (default scenarios/regressions)")
        ->type_name("DIR");
    command->add_option("--name", arguments.name, "Name of the new file (default: the same)")
        ->type_name("NAME");
    command
        ->add_option("--story", arguments.story,
                     "What the regression is about (default: the explanation)")
        ->type_name("TEXT");
    command->footer(
        "Runs the repro first, and refuses it if a fault no longer hits anybody. Does not\n"
        "overwrite files.\n"
        "\n"
        "Example:\n"
        "  lockstep accept .lockstep/repros/chaos-LOCK-3-4711.toml --name early-expiry");
}

void add_pinpoint(CLI::App& app, PinpointArguments& arguments) {
    CLI::App* command =
        app.add_subcommand("pinpoint", "Finds the moment from which a run was bound to fail");
    command
        ->add_option("scenario", arguments.scenario, "A repro, or the name or path of a scenario")
        ->required();
    command->add_option("--seed", arguments.seed, "Seed (default: the repro's, or 1)")
        ->type_name("N")
        ->check(whole_number());
    command
        ->add_option("--property", arguments.property, "Property that fails (default: the first)")
        ->type_name("ID");
    command->add_option("--points", arguments.points, "Number of moments to try (default 40)")
        ->type_name("N")
        ->check(whole_number());
    command->add_option("--html", arguments.html, "Writes the timeline with the results as a page")
        ->type_name("FILE");
    command->add_option("--runs", arguments.runs, "Runs from each moment (default 100)")
        ->type_name("N")
        ->check(whole_number());
    add_jobs(command, arguments.jobs);
    add_sets(command, arguments.sets);
    command->footer(
        "Repeats the run up to a moment, and then continues with other random numbers. If\n"
        "most of these runs fail, the failure was decided before that moment. Exit codes:\n"
        "0 done, 2 the run does not fail, 3 interrupted.\n"
        "\n"
        "Examples:\n"
        "  lockstep pinpoint pause-past-lease --set resource.fencing=none\n"
        "  lockstep pinpoint .lockstep/chaos-4711.toml --points 20 --runs 400");
}

}  // namespace lockstep::cli
