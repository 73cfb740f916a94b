#include "tools/cli/command_line.hpp"
#include "tools/cli/option_checks.hpp"
#include "tools/real/engine/servers/kinds.hpp"
#include "tools/real/verify/command/commands.hpp"
#include "tools/real/verify/command/verify.hpp"

namespace lockstep::cli {
namespace {

/// Returns a function that adds an option to that group of the help.
auto adder_to(CLI::App* command, const char* group) {
    return [=](const char* name, auto& value, const char* type, const char* help) {
        return command->add_option(name, value, help)->type_name(type)->group(group);
    };
}

void add_program_options(CLI::App* command, VerifyArguments& arguments) {
    verify::Options& subject = arguments.subject;
    const auto add = adder_to(command, "Options");
    command
        ->add_option("servers", arguments.servers,
                     "redis, postgres, mysql, mongodb, etcd, zookeeper, consul, kubernetes, "
                     "lockstepd, or any "
                     "other of `live`")
        ->type_name("SERVER");
    add("--worker", subject.workers, "COMMAND", "Your program; may be repeated")
        ->allow_extra_args(false);
    add("--service", arguments.services, "COMMAND",
        "Your web service. It listens on $PORT, and workers call it at $SERVICE_URL")
        ->allow_extra_args(false);
    add("--copies", subject.copies, "N", "Copies of each worker and of the service (default 1)")
        ->check(whole_number());
    add("--check", subject.check, "COMMAND", "Exits with 0 if the data is right");
    add("--fail-on", subject.fail_on, "TEXT",
        "Fails a run in which a worker or service prints this; may be repeated")
        ->allow_extra_args(false);
    add("--setup", subject.setup, "COMMAND", "Runs before the workers");
    add("--for", arguments.stop_after, "SPAN",
        "For workers that never end: SIGTERM comes so long after the last fault")
        ->check(wall_time());
    add("--server", subject.server, "PATH",
        "Program of the first server (default: the installed one)");
    add("--server-command", subject.server_command, "COMMAND",
        "Starts any other server, on {host}:{port} and with its data in {dir}");
    add("--server-ready", subject.server_ready, "COMMAND",
        "Succeeds when that server is ready (default: its port is open)");
}

void add_search_options(CLI::App* command, VerifyArguments& arguments) {
    SeedsArguments& exploring = arguments.exploring;
    const char* const group = "The search";
    const auto add = adder_to(command, group);
    add("--faults", arguments.subject.faults, "NAME,...",
        "pause, kill, kill-before, late, lost-request, lost-reply, deploy, cut, clock-step, "
        "restart, outage, failover, clock-skew (together: default); forget, replace, vanish; or "
        "none")
        ->delimiter(',')
        ->allow_extra_args(false);
    add("--longest-pause", arguments.longest_pause, "SPAN",
        "Limits pauses and delays (default 25h)")
        ->check(wall_time());
    add("--longest-outage", arguments.longest_outage, "SPAN",
        "Limits outages (default 5m, or --longest-pause if that is less)");
    add("--clock-error", arguments.clock_error, "SPAN",
        "How wrong a clock may be (default 45s, or --longest-pause if that is less)");
    add("--longest-recovery", arguments.longest_recovery, "SPAN",
        "Work after --for that may still mend a failed check (default: --longest-pause)");
    command
        ->add_flag("--keep-going", arguments.keeps_going,
                   "Goes on after a failure, and shows up to five different ones")
        ->group(group);
    command->add_flag("--strict", arguments.is_strict, "Exits with 4 if a failure was set aside")
        ->group(group);
    add("--seeds", exploring.seeds, "N", "Random seeds with several faults (default 16)")
        ->check(whole_number())
        ->check(CLI::Range(0, 1'000'000));
    add("--first-seed", exploring.first_seed, "N", "First of them (default 1)")
        ->check(whole_number());
    add("--max-runs", arguments.most_runs, "N", "Goes on until so many runs, or the last case")
        ->check(whole_number());
    add("--budget", exploring.budget, "SPAN", "Goes on for so long, or until the last case: 10m")
        ->check(wall_time());
    add("--max-faults", arguments.most_faults, "N",
        "Faults in one run, apart from random seeds (default 2)")
        ->check(whole_number())
        ->check(CLI::Range(1, 10));
    add_jobs(command, exploring.jobs);
    command->get_option("--jobs")->group(group);
    add("--shard", exploring.shard, "i/n", "Runs only one part of the cases: 2/4");
    add("--watchdog", exploring.watchdog, "SPAN", "Stops a run that takes longer (default 10m)")
        ->check(wall_time());
}

}  // namespace

void add_verify(CommandLine& line) {
    auto& arguments =
        line.add("verify", "Tries faults at each request of your own program", run_verify);
    Command& added = line.last();
    // These mean something else for other commands.
    added.own_keys = {"seeds",          "first-seed",   "for",    "faults", "server",
                      "server-command", "server-ready", "budget", "service"};
    added.completions = {.words = live::server_names, .file_options = {"--server"}};
    CLI::App* command = added.options;
    add_program_options(command, arguments);
    add_search_options(command, arguments);
    SeedsArguments& exploring = arguments.exploring;
    const char* const group = "Reports";
    const auto add = adder_to(command, group);
    command->add_flag("--no-shrink", exploring.no_shrink, "Does not shrink a failure")
        ->group(group);
    add("--json", arguments.json, "FILE", "Writes the results as JSON; - for stdout");
    add("--junit", arguments.junit, "FILE", "Writes the results as JUnit XML; - for stdout");
    command->add_flag("-v,--verbose", exploring.verbose, "All requests, and whole stories")
        ->group(group);
    command->footer(
        "Runs the servers and your commands under simulated time. They find the servers in\n"
        "REDIS_URL, DATABASE_URL, PGHOST and their like, and at the usual ports of localhost.\n"
        "\n"
        "Examples:\n"
        "  lockstep verify redis postgres --setup ./setup --worker ./worker --copies 2 --check "
        "./check\n"
        "  lockstep verify redis --service ./shop --worker ./buy --copies 2 --check ./check\n"
        "  lockstep verify redis --worker 'rq worker' --for 30s --faults kill --check ./check");
}

void add_files_of_verify(CommandLine& line) {
    line.take_over("replay", replays_application, replay_application);
    line.take_over("shrink", shrinks_application, shrink_application);
    line.take_over("merge", merges_searches, merge_searches);
}

}  // namespace lockstep::cli
