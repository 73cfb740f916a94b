#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "properties/facts/property.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/option_checks.hpp"
#include "tools/repro/command/commands.hpp"

namespace lockstep::repro::command {

namespace {

cli::Words property_codes() {
    cli::Words codes;
    codes.reserve(properties::all_properties().size());
    for (const auto id : properties::all_properties()) codes.emplace_back(properties::code_of(id));
    return codes;
}

std::vector<std::pair<std::string, std::string>> codec_values() {
    return {{"--wire-codec", "words='on off'"}};
}

}  // namespace

void add_run(cli::CommandLine& line) {
    auto& arguments = line.add("run", "Runs one seed and prints its story", run);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.origins = {{"--set", &arguments.sets_from}};
    added.completions = {.scenarios = true, .files = "!*.toml"};
    added.prepare = [&line, &arguments] {
        arguments.reproduce_without_config = line.repeats_need_no_config();
    };
    command->add_option("scenario", arguments.scenario, cli::scenario_help)->required();
    cli::add_seed(command, arguments, "Random seed (default 1, or the seed of a repro file)");
    cli::add_sets(command, arguments.sets);
    command->add_flag("--story", arguments.story, "Prints the main events of the whole run");
    command->add_flag("-v,--verbose", arguments.verbose,
                      "Prints every event, message, mark and property");
    cli::add_value(command, "--until", arguments.until, "TIME",
                   "Ends the run at this simulated time, such as 12.5s");
    cli::add_value(command, "--break", arguments.break_at, "WHERE",
                   "Stops gdb at `decisive`, `violation`, or a time");
    cli::add_span(command, "--budget", arguments.budget,
                  "Gives up after this much real time, such as 5m");
    cli::add_file(command, "--events", arguments.events,
                  "Writes all events as JSON lines; - for stdout");
    cli::add_file(command, "--history", arguments.history,
                  "Writes a history for `lockstep check`; - for stdout");
    cli::add_file(command, "--html", arguments.html,
                  "Writes the timeline as an HTML page; - for stdout");
    cli::add_file(command, "--perfetto", arguments.perfetto,
                  "Writes a trace for ui.perfetto.dev; - for stdout");
    cli::add_file(command, "--json", arguments.json, "Writes the verdicts as JSON; - for stdout");
    command->footer(
        "Explains the first violation, or else tells what the faults did. Then says which\n"
        "promises held. The same seed gives the same run on every machine.\n"
        "\n"
        "Examples:\n"
        "  lockstep run pause-past-lease\n"
        "  lockstep run chaos --seed 4711 --story\n"
        "  lockstep run pause-past-lease --set resource.fencing=none --html run.html");
}

void add_digest(cli::CommandLine& line) {
    auto& arguments = line.add("digest", "Prints a digest of each run, to compare builds", digest);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.origins = {{"--set", &arguments.sets_from}, {"scenarios", &arguments.scenarios_from}};
    added.completions = {.scenarios = true, .files = "!*.toml", .values = codec_values};
    command->add_option("scenarios", arguments.scenarios,
                        "Scenario names or .toml files (default: the catalogue)");
    cli::add_number(command, "--seeds", arguments.seeds, "Seeds of each scenario (default 20)");
    cli::add_number(command, "--first-seed", arguments.first_seed, "First seed (default 1)");
    cli::add_value(command, "--wire-codec", arguments.wire_codec, "on|off",
                   "Turns the serialisation of messages on or off")
        ->check(CLI::IsMember({"on", "off"}).description(""));
    command->add_flag("--twice", arguments.twice,
                      "Repeats all runs in another process and compares");
    cli::add_sets(command, arguments.sets);
    command->footer(
        "Prints lines of `scenario seed digest`. A digest is a hash of the run.\n"
        "All builds of one commit must print the same lines. The exit code is 1 if a run\n"
        "crashes. With --twice, it is 4 if a digest differs.\n"
        "\n"
        "Examples:\n"
        "  lockstep digest --seeds 50 > g++.txt\n"
        "  lockstep digest chaos --seeds 5 --twice");
}

void add_list(cli::CommandLine& line) {
    auto& arguments = line.add("list", "Lists claims to try, scenarios, faults and more", list);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.has_settings = false;
    added.completions = {.words = [] { return list_groups(); }};
    cli::add_value(command, "group", arguments.group, "GROUP",
                   "Group to list (default: claims and the group names)")
        ->check(CLI::IsMember(list_groups()).description(""));
    command->add_flag("--markdown", arguments.markdown, "Prints the properties as a table");
    command->footer(
        fmt::format("{}\n"
                    "\n"
                    "Examples:\n"
                    "  lockstep list scenarios\n"
                    "  lockstep list faults",
                    text::wrapped("Groups: " + joined(list_groups()), 2, 80)));
}

void add_show(cli::CommandLine& line) {
    auto& arguments = line.add("show", "Prints a built-in scenario to copy and edit", show);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.has_settings = false;
    added.completions = {.scenarios = true};
    command
        ->add_option("scenario", arguments.scenario,
                     "Name from `lockstep list scenarios` or `lockstep list incidents`")
        ->required();
    command->footer(
        "Examples:\n"
        "  lockstep show pause-past-lease > mine.toml\n"
        "  lockstep run mine.toml");
}

void add_explain(cli::CommandLine& line) {
    auto& arguments =
        line.add("explain", "Explains a property, a promise or a word of the output", explain);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.has_settings = false;
    added.completions = {.words = property_codes};
    command
        ->add_option("property", arguments.property,
                     "A property, promise, assumption, fault or other word")
        ->required()
        ->allow_extra_args()
        ->join(' ');
    command->footer(
        "Examples:\n"
        "  lockstep explain FENCE-2\n"
        "  lockstep explain mutual-exclusion\n"
        "  lockstep explain excused");
}

}  // namespace lockstep::repro::command
