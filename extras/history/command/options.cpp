#include "extras/history/command/commands.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/option_checks.hpp"

namespace lockstep::history::command {

void add_check(cli::CommandLine& line) {
    auto& arguments = line.add("check", "Checks a recorded history of a real service", check);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.completions = {.files = "!*"};
    command
        ->add_option("history", arguments.files,
                     "JSON lines or Jepsen's EDN, also gzip; - for stdin")
        ->type_name("FILE")
        ->required();
    command
        ->add_option("--clock-error", arguments.clock_error,
                     "Largest error of the recording clocks, such as 5ms")
        ->type_name("SPAN");
    command->add_option("--ttl", arguments.ttl, "Lease TTL if the history gives none, such as 10s")
        ->type_name("SPAN");
    command
        ->add_option("--drift-bound", arguments.drift_bound,
                     "Largest drift between clocks, such as 1% or 200ppm")
        ->type_name("SHARE");
    command
        ->add_option("--time-unit", arguments.time_unit,
                     "Unit of the times: ns (default), us, ms or s")
        ->type_name("UNIT");
    command
        ->add_option("--ttl-unit", arguments.ttl_unit,
                     "Unit of the TTLs (default: same as --time-unit)")
        ->type_name("UNIT");
    command->add_flag("--reentrant", arguments.reentrant,
                      "Lets a holder acquire its own lock again");
    command
        ->add_option("--permits", arguments.permits,
                     "Treats each lock as a semaphore for N holders")
        ->type_name("N")
        ->check(cli::whole_number());
    command->add_flag("--self-renewing", arguments.self_renewing,
                      "Assumes that the library renews leases by itself");
    command
        ->add_option("--served-within", arguments.served_within,
                     "Fails if a lock is stuck for longer than this")
        ->type_name("SPAN");
    command->add_flag("--json", arguments.json, "Prints the verdict as JSON");
    command
        ->add_option("--html", arguments.html, "Writes the timeline as an HTML page; - for stdout")
        ->type_name("FILE");
    command->footer(
        "See docs/other-locks/history-format.md for the format, record.md for recording.\n"
        "A property is undecided if the history does not show enough to check it.\n"
        "Several files are merged by time. Files of `lockstepd run --events` work, too.\n"
        "Exit codes: 0 held, 1 violated, 2 bad input, 3 undecided, or nothing to check,\n"
        "4 inconclusive: nobody got the lock, or a unit may be wrong.\n"
        "\n"
        "Examples:\n"
        "  lockstep check history.jsonl\n"
        "  lockstep check history.jsonl --clock-error 5ms --ttl 10s\n"
        "  lockstep check worker-*.jsonl --html timeline.html\n"
        "  zcat history.edn.gz | lockstep check - --json");
}

}  // namespace lockstep::history::command
