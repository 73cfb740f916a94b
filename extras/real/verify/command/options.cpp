#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/verify/command/commands.hpp"
#include "extras/real/verify/command/verify.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/option_checks.hpp"

namespace lockstep::real::verify::command {
namespace {

/// Returns a function that adds an option to that group of the help.
auto adder_to(CLI::App* command, const char* group) {
    return [=](const char* name, auto& value, const char* type, const char* help) {
        return command->add_option(name, value, help)->type_name(type)->group(group);
    };
}

void add_program_options(CLI::App* command, VerifyArguments& arguments) {
    Options& subject = arguments.subject;
    const auto add = adder_to(command, "Options");
    command
        ->add_option("servers", arguments.servers,
                     "Servers to start: redis, postgres, mysql, mongodb, etcd, zookeeper, "
                     "consul, kubernetes, lockstepd, or any other service that "
                     "`lockstep live --help` lists")
        ->type_name("SERVER");
    add("--worker", subject.workers, "COMMAND", "Command that starts your program; may be repeated")
        ->allow_extra_args(false);
    add("--service", arguments.services, "COMMAND",
        "Your web service. It listens on $PORT, and workers call it at $SERVICE_URL")
        ->allow_extra_args(false);
    add("--copies", subject.copies, "N", "Copies of each worker and of the service (default 1)")
        ->check(cli::whole_number());
    add("--check", subject.check, "COMMAND",
        "Command that checks the data; exit code 0 means correct");
    add("--fail-on", subject.fail_on, "TEXT",
        "Fails a run in which a worker or service prints this; may be repeated")
        ->allow_extra_args(false);
    add("--setup", subject.setup, "COMMAND", "Command to run before the workers start");
    add("--for", arguments.stop_after, "SPAN",
        "Stops endless workers with SIGTERM this long after the last fault")
        ->check(cli::wall_time());
    add("--server", subject.server, "PATH",
        "Executable for the first SERVER (default: the installed one)");
    add("--server-command", subject.server_command, "COMMAND",
        "Command that starts a custom server on {host}:{port}, with its data in {dir}");
    add("--server-ready", subject.server_ready, "COMMAND",
        "Command that succeeds once the custom server is ready (default: waits for its port)");
}

void add_search_options(CLI::App* command, VerifyArguments& arguments) {
    episodes::SeedsArguments& exploring = arguments.exploring;
    const char* const group = "The search";
    const auto add = adder_to(command, group);
    add("--faults", arguments.subject.faults, "NAME,...",
        "Faults to inject, or none. Default: pause, kill, kill-before, late, lost-request, "
        "lost-reply, deploy, cut, clock-step, restart, outage, failover, clock-skew. "
        "Also available: forget, replace, vanish")
        ->delimiter(',')
        ->allow_extra_args(false);
    add("--longest-pause", arguments.longest_pause, "SPAN",
        "Longest pause or delay to inject (default 25h)")
        ->check(cli::wall_time());
    add("--longest-outage", arguments.longest_outage, "SPAN",
        "Longest outage to inject (default 5m, or --longest-pause if that is less)");
    add("--clock-error", arguments.clock_error, "SPAN",
        "How wrong a clock may be (default 45s, or --longest-pause if that is less)");
    add("--longest-recovery", arguments.longest_recovery, "SPAN",
        "Extra time after --for in which workers may repair the data (default: --longest-pause)");
    command
        ->add_flag("--keep-going", arguments.keeps_going,
                   "Goes on after a failure, and shows up to five different ones")
        ->group(group);
    command->add_flag("--strict")
        ->description("Has no effect: an excused failure always gives exit code 4")
        ->group(group);
    add("--seeds", exploring.seeds, "N", "Number of runs with several random faults (default 16)")
        ->check(cli::whole_number())
        ->check(CLI::Range(0, 1'000'000));
    add("--first-seed", exploring.first_seed, "N", "First seed for --seeds (default 1)")
        ->check(cli::whole_number());
    add("--max-runs", arguments.most_runs, "N", "Searches for up to this many runs")
        ->check(cli::whole_number());
    add("--budget", exploring.budget, "SPAN", "Searches for up to this long, such as 10m")
        ->check(cli::wall_time());
    add("--max-faults", arguments.most_faults, "N",
        "Most faults to combine in one run; does not limit --seeds (default 2)")
        ->check(cli::whole_number())
        ->check(CLI::Range(1, 10));
    cli::add_jobs(command, exploring.jobs);
    command->get_option("--jobs")->group(group);
    add("--shard", exploring.shard, "i/n", "Runs only part i of n of the cases: 2/4, or auto");
    add("--watchdog", exploring.watchdog, "SPAN", "Time limit for a single run (default 10m)")
        ->check(cli::wall_time());
}

}  // namespace

void add_verify(cli::CommandLine& line) {
    auto& arguments =
        line.add("verify", "Tries faults at each request of your own program", run_verify);
    cli::Command& added = line.last();
    // These mean something else for other commands.
    added.own_keys = {"seeds",          "first-seed",   "for",    "faults", "server",
                      "server-command", "server-ready", "budget", "service"};
    added.completions = {.words = server_names, .file_options = {"--server"}};
    CLI::App* command = added.options;
    add_program_options(command, arguments);
    add_search_options(command, arguments);
    episodes::SeedsArguments& exploring = arguments.exploring;
    const char* const group = "Reports";
    const auto add = adder_to(command, group);
    command->add_flag("--no-shrink", exploring.no_shrink, "Does not shrink a failure")
        ->group(group);
    add("--json", arguments.json, "FILE", "Writes the results as JSON; - for stdout");
    add("--junit", arguments.junit, "FILE", "Writes the results as JUnit XML; - for stdout");
    command->add_flag("-v,--verbose", exploring.verbose, "Prints all requests and all steps")
        ->group(group);
    command->footer(
        "Runs the servers and your commands under simulated time. They find the servers in\n"
        "variables such as REDIS_URL, DATABASE_URL and PGHOST, or at the usual local ports.\n"
        "Exits with 1 if a run fails, and with 4 if an excuse makes a failure inconclusive.\n"
        "\n"
        "Examples:\n"
        "  lockstep verify redis postgres --setup ./setup --worker ./worker --copies 2 --check "
        "./check\n"
        "  lockstep verify redis --service ./shop --worker ./buy --copies 2 --check ./check\n"
        "  lockstep verify redis --worker 'rq worker' --for 30s --faults kill --check ./check");
}

void add_files_of_verify(cli::CommandLine& line) {
    line.take_over("replay", replays_application, replay_application);
    line.take_over("shrink", shrinks_application, shrink_application);
    line.take_over("merge", merges_searches, merge_searches);
}

}  // namespace lockstep::real::verify::command
