// The command `verify`.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/explore/stop_signals.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/option_checks.hpp"
#include "tools/cli/progress.hpp"
#include "tools/live/adapter/command.hpp"
#include "tools/live/command/live_common.hpp"
#include "tools/live/command/seed_runs.hpp"
#include "tools/sandbox/world.hpp"
#include "tools/verify/search/report.hpp"
#include "tools/verify/search/search.hpp"

#include <algorithm>
#include <unistd.h>
#include <utility>

namespace lockstep::cli {
namespace {

constexpr std::uint64_t usual_seeds = 16;

struct VerifyArguments {
    std::vector<std::string> servers;
    std::vector<std::string> services;
    adapter::SubjectOptions subject;
    std::string stop_after;
    std::string longest_pause;
    std::optional<std::uint64_t> most_runs;
    std::uint64_t most_faults = verify::SearchOptions().most_faults;
    SeedsArguments exploring{.seeds = usual_seeds, .fail_fast = true};
    std::string json;
    std::string junit;
};

/// Returns the same command with a higher limit. It repeats the runs so far, and then goes on.
std::string command_to_go_on(const adapter::SeedsReport& report, const VerifyArguments& arguments) {
    const SeedsArguments& exploring = arguments.exploring;
    std::string command = report.command;
    const auto add = [&](const char* name, std::uint64_t value, std::uint64_t usual) {
        if (value != usual) command += fmt::format(" {} {}", name, value);
    };
    add("--seeds", exploring.seeds.value_or(0), usual_seeds);
    add("--first-seed", exploring.first_seed, 1);
    add("--max-faults", arguments.most_faults, verify::SearchOptions().most_faults);
    if (report.shard) command += " --shard " + to_string(*report.shard);
    const verify::Coverage& coverage = report.coverage;
    const std::uint64_t of_first_parts =
        coverage[verify::Part::Likeliest].left + coverage[verify::Part::Groups].left;
    const std::uint64_t runs = 2 * (report.runs() + of_first_parts) + verify::usual_runs_of_rest;
    return fmt::format("{} --max-runs {}", command, (runs + 99) / 100 * 100);
}

std::vector<std::string> sampled_by_seeds(const adapter::SeedsReport& report) {
    std::string kinds;
    for (const std::string name : {"cut", "clock-step", "restart"})
        if (const auto count = report.faults.find(name);
            count != report.faults.end() && count->second.started > 0)
            kinds += name + ", ";
    return {kinds + "several faults at once, by the random seeds"};
}

void search(adapter::SeedsReport& report, adapter::Runner& runner,
            const VerifyArguments& arguments) {
    const SeedsArguments& exploring = arguments.exploring;
    Progress progress("verify");
    StatusLine line;
    const auto show = [&](const std::string& stage, const harness::ExploreProgress& now) {
        if (stage.empty()) return progress.show(now);
        if (line.due()) line.show(fmt::format("verify: run {}: {}", now.done + 1, stage));
    };
    verify::search(report, runner,
                   {arguments.most_runs,
                    checked_time(exploring.budget),
                    {exploring.first_seed, exploring.seeds.value_or(0)},
                    arguments.most_faults,
                    show});
    progress.finish();
    line.finish();
    report.sampled = sampled_by_seeds(report);
    if (exploring.seeds == 0U) report.sampled.clear();
    if (report.coverage.all().left > 0 || !report.coverage.is_listed)
        report.coverage.go_on = command_to_go_on(report, arguments);
}

ExitCode verify(const VerifyArguments& arguments) {
    const SeedsArguments& exploring = arguments.exploring;
    adapter::SubjectOptions options = arguments.subject;
    options.service = joined(arguments.servers, " ");
    options.stop_after = milliseconds(checked_time(arguments.stop_after).count());
    options.longest_pause = milliseconds(checked_time(arguments.longest_pause).count());
    const auto fail = [](const Error& error) { return live_error(error, "verify"); };
    if (options.workers.empty() || options.check.empty())
        return fail(
            error_of(fmt::format("found no {}; expected a command such as: lockstep verify redis "
                                 "--worker ./worker --copies 2 --check ./check",
                                 options.workers.empty() ? "--worker" : "--check")));
    if (arguments.services.size() > 1 || std::ranges::count(arguments.services, "") > 0)
        return fail(error_of(
            "--service: found several commands, or an empty one; expected one, such as --service "
            "./server. Start any other service with --server-command"));
    options.web_service = joined(arguments.services, "");
    const auto subject = adapter::subject_of(options);
    if (!subject) return fail(subject.error());
    if (const auto fits = check_seeds(exploring.first_seed,
                                      std::max<std::uint64_t>(1, exploring.seeds.value_or(0)));
        !fits)
        return fail(fits.error());
    const auto shard = shard_of("verify", exploring.shard, UINT32_MAX);
    if (!shard) return fail(shard.error());
    auto files = ReportFiles::open(arguments.json, arguments.junit);
    if (!files) return fail(files.error());

    const harness::StopSignals signals;
    adapter::SeedsReport report = empty_report(options, subject.value(), {1, 0}, shard.value());
    if (const auto& application = report.subject.application)
        report.clients = verify::programs_text(*application);
    adapter::Runner runner{report.subject, jobs_of(exploring.jobs),
                           checked_time(exploring.watchdog)};
    const auto work = runner.make_folder();
    report.error = work ? sandbox::why_unavailable() : work.error().message;
    if (report.error.empty()) search(report, runner, arguments);
    report.interrupted = report.interrupted || harness::StopSignals::caught();
    if (report.interrupted) report.error.clear();
    if (report.error.empty() || !report.rows.empty())
        tell_results(report, runner, exploring,
                     {harness::printing_for(STDOUT_FILENO, exploring.verbose),
                      arguments.json == "-" || arguments.junit == "-"});
    say_error(report);
    return files.value().write(report);
}

/// Returns a function that adds an option to that group of the help.
auto adder_to(CLI::App* command, const char* group) {
    return [=](const char* name, auto& value, const char* type, const char* help) {
        return command->add_option(name, value, help)->type_name(type)->group(group);
    };
}

void add_program_options(CLI::App* command, VerifyArguments& arguments) {
    adapter::SubjectOptions& subject = arguments.subject;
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
        "restart, or none (default: all)")
        ->delimiter(',')
        ->allow_extra_args(false);
    add("--longest-pause", arguments.longest_pause, "SPAN",
        "Limits pauses and delays (default 25h)")
        ->check(wall_time());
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
        line.add("verify", "Tries faults at each request of your own program", verify);
    Command& added = line.last();
    // These mean something else for other commands.
    added.own_keys = {"seeds",          "first-seed",   "for",    "faults", "server",
                      "server-command", "server-ready", "budget", "service"};
    added.completions = {.words = adapter::server_names, .file_options = {"--server"}};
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

}  // namespace lockstep::cli
