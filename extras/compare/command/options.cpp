#include "extras/compare/command/commands.hpp"
#include "harness/services.hpp"
#include "support/text/lists.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/option_checks.hpp"

namespace lockstep::compare::command {
namespace {

cli::Words service_names() {
    return mapped(harness::services(), &harness::ServiceEntry::name);
}

}  // namespace

void add_compare(cli::CommandLine& line) {
    auto& arguments =
        line.add("compare", "Shows which faults the known lock services survive", compare);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.own_keys = {"lease"};  // otherwise the range that the command `lease` tries
    added.completions = {.words = service_names};
    added.prepare = [&line, &arguments] {
        arguments.reproduce_without_config = line.repeats_need_no_config();
    };
    cli::add_value(command, "services", arguments.services, "SERVICE",
                   "Services to compare (default: the table in docs/other-locks/compare.md)");
    cli::add_value(command, "--faults", arguments.faults, "NAME,...",
                   "Faults to inject, separated by commas (default: all)")
        ->delimiter(',')
        ->allow_extra_args(false);
    cli::add_number(command, "--seeds", arguments.seeds,
                    "Runs for each cell of the table (default 60)");
    cli::add_number(command, "--first-seed", arguments.first_seed, "First seed (default 1)");
    cli::add_value(command, "--lease", arguments.lease, "SPAN",
                   "Lease length for all services (default: each library's own)");
    cli::add_jobs(command, arguments.jobs);
    cli::add_sets(command, arguments.sets);
    command->add_flag("-v,--verbose", arguments.verbose,
                      "Explains each bad result (default if you name both services and --faults)");
    cli::add_file(command, "--html", arguments.html,
                  "Writes a page with a story for each bad result");
    cli::add_file(command, "--markdown", arguments.markdown,
                  "Writes the results as Markdown; - for stdout");
    cli::add_file(command, "--json", arguments.json, "Writes all numbers as JSON; - for stdout");
    cli::add_span(command, "--shrink-for", arguments.shrink_for,
                  "Time to shrink each failure for --html (default 5s)");
    cli::add_value(command, "--waiters", arguments.waiters, "N,...",
                   "Measures lock handovers with this many waiting clients, without faults")
        ->delimiter(',')
        ->allow_extra_args(false)
        ->check(cli::whole_number());
    cli::add_file(command, "--plot", arguments.plot,
                  "With --waiters: draws how many clients a release wakes, as SVG");
    command->footer(
        "Runs each service with the same kinds of faults, and searches for the\n"
        "weakest fault that loses an update, gives two holders, or blocks the lock.\n"
        "\n"
        "Examples:\n"
        "  lockstep compare\n"
        "  lockstep compare redis redlock\n"
        "  lockstep compare redis --faults paused-holder\n"
        "  lockstep compare --lease 30s --html compare.html\n"
        "  lockstep compare zookeeper consul --waiters 1,10,100,1000");
}

}  // namespace lockstep::compare::command
