#include "core/base/format.hpp"
#include "extras/advisor/command/commands.hpp"
#include "extras/advisor/logs/series/read.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/option_checks.hpp"
#include "tools/lease/command/reading_options.hpp"

#include <string>

namespace lockstep::advisor::command {

void add_advice(cli::CommandLine& line) {
    lease::command::give_advice_with(line, advise_lease);
}

void add_data(cli::CommandLine& line) {
    auto& arguments = line.add("data", "Summarises logs of pauses, latencies and disks", data);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.completions = {.files = "!*"};
    cli::add_file(command, "files", arguments.files, "Log files, also as gzip; - for stdin")
        ->required();
    lease::command::add_reading_options(command, arguments);
    cli::add_value(command, "--as", arguments.as, "WHAT",
                   "What the log records: pause, rtt, disk, outage or lost (leases)")
        ->check(CLI::IsMember({"pause", "rtt", "disk", "outage", "lost"}).description(""));
    command->add_flag("--json", arguments.json, "Prints JSON");
    command->add_flag("--faults", arguments.faults, "Prints the pauses as faults for a scenario")
        ->excludes("--json");
    std::string names;
    for (const auto& format : logs::formats())
        names += fmt::format("  {:<18} {}\n", format.name, format.about);
    command->footer("Formats, recognised by the first lines:\n" + names +
                    "\n"
                    "Exit codes: 0 done, 2 a file cannot be read, 3 journalctl left out messages.\n"
                    "\n"
                    "Examples:\n"
                    "  lockstep data gc.log\n"
                    "  lockstep data gc.log --faults >> fleet.toml\n"
                    "  lockstep data gc.log.0.gz gc.log.1 gc.log.2\n"
                    "  lockstep data stalls.csv --column pause --unit ms --as pause");
}

void add_probe(cli::CommandLine& line) {
    auto& arguments =
        line.add("probe", "Measures this machine's pauses and network latency", probe);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.own_keys = {"out"};  // a file; for other commands, the folder for results
    cli::add_span(command, "--for", arguments.span, "Length of the measurement (default 10m)");
    cli::add_span(command, "--every", arguments.every,
                  "Time between two looks at the clock (default 1ms)");
    cli::add_value(command, "--ping", arguments.ping, "HOST:PORT",
                   "Also measures the time to connect to this address, 5 times a second");
    cli::add_file(command, "--out", arguments.out,
                  "Writes this file (default probe.txt); - for stdout");
    command->footer(
        "Sleeps for a short time, again and again, and records how late it wakes up. The\n"
        "result goes to `lockstep lease --pauses`. Ctrl-C ends the measurement and keeps\n"
        "what was recorded. Sends nothing except to the --ping address.\n"
        "\n"
        "Examples:\n"
        "  lockstep probe --for 10m --out probe.txt\n"
        "  lockstep probe --for 24h --ping etcd-0:2379\n"
        "  lockstep data probe.txt");
}

}  // namespace lockstep::advisor::command
