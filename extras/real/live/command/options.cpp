#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/live/adapter/command.hpp"
#include "extras/real/live/command/commands.hpp"
#include "extras/real/live/command/hand_over.hpp"
#include "extras/real/live/command/live_seeds.hpp"
#include "extras/real/live/own/service.hpp"
#include "extras/real/live/seeds/subject_options.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/option_checks.hpp"

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <string>

namespace lockstep::real::live::command {
namespace {

/// Call this after all other options were added.
void add_library_options(CLI::App& command, Arguments& arguments) {
    constexpr const char* group = "Your own library";
    const auto add = [&](const char* name, auto& value, const char* type, const char* help) {
        return command.add_option(name, value, help)->type_name(type)->group(group);
    };
    const auto take_adapters = [&arguments](const std::vector<std::string>& commands) {
        arguments.adapter = commands.front();
        arguments.more_adapters.assign(commands.begin() + 1, commands.end());
    };
    CLI::Option* const adapter =
        command
            .add_option_function<std::vector<std::string>>(
                "--adapter", take_adapters,
                "Your program that calls the library under test; give several to mix versions")
            ->type_name("COMMAND")
            ->allow_extra_args(false)
            ->group(group);
    CLI::Option* const wrapper =
        add("--wrapper", arguments.wrapper, "COMMAND",
            "Lock command to test; fills in {job}, {lock}, {host}, {port} and {ttl} in seconds");
    const auto not_empty = [](const std::string& text) {
        return std::string(text.empty() ? "found nothing; expected a command" : "");
    };
    adapter->check(not_empty);
    wrapper->check(not_empty)->excludes(adapter);
    add("--situation", arguments.situations, "NAME,...",
        "Runs only these test cases, such as holder-cut-off")
        ->delimiter(',')
        ->allow_extra_args(false);
    add("--expect", arguments.expected, "NAME[=RESULT],...",
        "Test cases that are expected to fail; with --seeds, the expected kinds of failure")
        ->delimiter(',')
        ->allow_extra_args(false);
    add("--patience", arguments.patience, "SPAN",
        "How long to wait for a grant or an answer (default: depends on the server)")
        ->check(cli::wall_time());
    add("--max-idle", arguments.max_idle, "SPAN",
        "How long a client may wait for a free lock (default: depends on the library)")
        ->check(cli::wall_time());
    add("--parallel", arguments.parallel, "N", "Test cases to run at once (default 12)")
        ->check(CLI::Range(1, 64));
    add("--server-command", arguments.server_command, "COMMAND",
        "Command that starts a custom server on {host}:{port}, with its data in {dir}")
        ->excludes(command.get_option("--server"));
    add("--server-ready", arguments.server_ready, "COMMAND",
        "Command that succeeds once the custom server is ready (default: waits for its port)");
    const auto flag = [&](const char* name, bool& value, const char* help) {
        command.add_flag(name, value, help)->group(group);
    };
    flag("--no-lease", arguments.no_lease,
         "Assumes that the custom server keeps a lock until its connection closes");
    flag("--durable", arguments.durable, "Requires that locks survive a kill of the custom server");
    add("--permits", arguments.permits, "N", "Tests a semaphore with N permits")
        ->check(CLI::Range(1, 16));
    flag("--read-write", arguments.read_write, "Tests a read-write lock");
    flag("--no-renewal", arguments.no_renewal, "Assumes that holders stop within one lease");
    flag("--must-survive", arguments.must_survive,
         "Requires that a holder keeps its lock through a short fault");
    add("--json", arguments.json, "FILE", "Writes the results as JSON; - for stdout");
    add("--junit", arguments.junit, "FILE", "Writes the results as JUnit XML; - for stdout");
}

void add_test_options(CLI::App& command, LiveArguments& arguments) {
    const auto text = [&](const char* name, std::string& value, const char* type,
                          const char* help) {
        return command.add_option(name, value, help)->type_name(type);
    };
    const auto span = [&](const char* name, std::string& value, const char* help) {
        text(name, value, "SPAN", help)->check(cli::wall_time());
    };
    text("service", arguments.service, "SERVICE",
         "Service to test: etcd, redis, redis-failover, zookeeper or lockstepd (default: all). "
         "With --adapter or --wrapper, also: redlock, etcd-cluster, zookeeper-cluster, "
         "lockstepd-cluster, consul, kubernetes, postgres, pgbouncer or file");
    text("--server", arguments.server, "PATH",
         "Server program to test (default: the installed one)");
    text("--faults", arguments.faults, "NAME", "Fault to inject (default pause)")
        ->check(CLI::IsMember({"none", "pause", "crash-kill", "cut", "delay"}));
    text("--aim", arguments.aim, "WHO", "Process that the fault hits (default leader)")
        ->check(CLI::IsMember({"leader", "server", "holder", "client"}));
    span("--fault-for", arguments.fault_for, "Length of each fault (default: depends on --ttl)");
    span("--extra", arguments.extra,
         "Latency added to each packet by --faults delay (default: depends on --ttl)");
    span("--run-for", arguments.run_for, "Time limit for the clients' work (default 50s)");
    text("--ttl", arguments.ttl, "SPAN", "Length of a lease (default 2s; kubernetes: 15s)")
        ->check(cli::wall_time())
        ->check([](const std::string& ttl) {
            constexpr std::chrono::milliseconds shortest{100};
            return cli::parse_wall_time("", ttl).value() < shortest
                       ? "found " + ttl + "; expected 100ms or more"
                       : std::string();
        });
    text("--workload", arguments.workload, "NAME", "What the clients do (default counter)")
        ->check(CLI::IsMember({"counter", "election", "cron"}));
    command.add_option("--clients", arguments.clients, "Number of client processes (default 4)")
        ->type_name("N")
        ->check(CLI::Range(2, 26));
    command
        .add_option("--runs", arguments.runs, "Number of runs (default 1, or 3 without SERVICE)")
        ->type_name("N")
        ->check(cli::whole_number())
        ->check([](const std::string& runs) {
            return std::string(runs == "0" ? "found 0; expected 1 or more" : "");
        });
    command.add_flag("--careful", arguments.careful,
                     "Makes clients check that they still hold the lock, and turns fencing on");
    text("--fencing", arguments.fencing, "NAME",
         "Whether the store checks fencing tokens (default: only with --careful)")
        ->check(CLI::IsMember({"none", "fenced"}));
    command.add_flag("--against-model", arguments.against_model,
                     "Also runs the test on the service's model, and prints both results");
    text("--history", arguments.history, "FILE",
         "Writes the clients' calls and results to this file");
    text("--markdown", arguments.markdown, "FILE",
         "Without SERVICE: writes the table as Markdown; - for stdout");
}

void add_endpoint_options(CLI::App& command, LiveArguments& arguments) {
    const auto text = [&](const char* name, std::string& value, const char* type,
                          const char* help) {
        return command.add_option(name, value, help)->type_name(type);
    };
    CLI::Option* const endpoints =
        command
            .add_option("--endpoints", arguments.endpoints,
                        "Tests a running service at these addresses; faults hit only the clients")
            ->type_name("HOST:PORT,...")
            ->delimiter(',')
            ->allow_extra_args(false)
            ->excludes(command.get_option("--server"));
    text("--prefix", arguments.prefix, "NAME",
         "Prefix of every key that the test creates (default lockstep-live)")
        ->needs(endpoints);
    text("--user", arguments.user, "NAME", "User name for logging in")->needs(endpoints);
    text("--password-file", arguments.password_file, "FILE", "File with the password in line 1")
        ->needs(endpoints);
    text("--cacert", arguments.authority, "FILE", "CA certificate for https")->needs(endpoints);
    text("--cert", arguments.certificate, "FILE", "Client certificate for https")->needs(endpoints);
    text("--key", arguments.key, "FILE", "Private key for --cert")->needs(endpoints);
    command.add_flag("--yes", arguments.yes, "Runs the test even if the service holds other data")
        ->needs(endpoints);
}

void add_simulation_options(CLI::App& command, LiveArguments& arguments) {
    constexpr const char* group = "Simulation";
    episodes::SeedsArguments& exploring = arguments.exploring;
    const auto add = [&](const char* name, auto& value, const char* type, const char* help) {
        return command.add_option(name, value, help)->type_name(type)->group(group);
    };
    const auto flag = [&](const char* name, bool& value, const char* help) {
        command.add_flag(name, value, help)->group(group);
    };
    flag("--simulate", arguments.library.simulate, "Runs servers and clients under simulated time");
    add("--seeds", exploring.seeds, "N", "Runs this many seeds, each with its own random faults")
        ->check(cli::whole_number());
    add("--seed", arguments.library.seed, "N", "Runs this one seed, and prints what happened")
        ->check(cli::whole_number());
    add("--first-seed", exploring.first_seed, "N", "First seed (default 1)")
        ->check(cli::whole_number());
    cli::add_jobs(&command, exploring.jobs);
    command.get_option("--jobs")->group(group);
    flag("--fail-fast", exploring.fail_fast, "Ends at the first failure");
    add("--budget", exploring.budget, "SPAN",
        "Starts no new runs after this time, such as 90s or 2h")
        ->check(cli::wall_time());
    add("--watchdog", exploring.watchdog, "SPAN", "Time limit for a single run (default 10m)")
        ->check(cli::wall_time());
    add("--shard", exploring.shard, "i/n", "Runs only part i of n of the seeds: 2/4, or auto");
    flag("--no-shrink", exploring.no_shrink, "Does not shrink failures");
    add("--shrink-for", exploring.shrink_for, "SPAN",
        "Time to shrink each kind of failure (default 2m)")
        ->check(cli::wall_time());
    command.add_flag("-v,--verbose", exploring.verbose,
                     "Prints each test case or seed, and all steps of each failure");
}

/// Refuses options that make no sense together. Option::excludes would list them all in the help.
void refuse_mixtures(const CLI::App& command) {
    using Names = std::initializer_list<const char*>;
    const auto has = [&](const char* name) { return command.count(name) > 0; };
    const auto refuse = [&](const char* given, Names others, const char* why) {
        for (const char* other : others)
            if (has(given) && has(other))
                throw CLI::ValidationError(fmt::format("found {} and {}; {}", given, other, why));
    };
    for (const char* given : {"--adapter", "--wrapper"})
        for (const char* other : {"--faults", "--aim", "--fault-for", "--extra", "--run-for",
                                  "--workload", "--clients", "--careful", "--fencing",
                                  "--against-model", "--history", "--markdown", "--endpoints"})
            if (has(given) && has(other)) throw CLI::ExcludesError(given, other);
    for (const char* name : {"--seeds", "--seed"})
        if (has(name) && !has("--simulate"))
            throw CLI::ValidationError(
                fmt::format("{} needs --simulate: in real time, no seed decides a run", name));
    refuse("--simulate", {"--endpoints"},
           "a service that runs already is not under simulated time. Leave one out");
    refuse("--seeds", {"--seed"}, "expected only one. --first-seed N says where --seeds begins");
    for (const char* name : {"--first-seed", "--jobs", "--fail-fast", "--budget", "--shard",
                             "--no-shrink", "--shrink-for"})
        if (has(name) && !has("--seeds"))
            throw CLI::ValidationError(fmt::format("{} needs --simulate --seeds N", name));
    refuse("--seeds", {"--situation", "--faults", "--aim"},
           "each seed draws its own faults. Leave one out");
    const bool draws = has("--seeds") ||
                       (has("--seed") && !has("--situation") && !has("--faults") && !has("--aim"));
    if (has("--watchdog") && !draws)
        throw CLI::ValidationError(
            "--watchdog needs --simulate with --seeds N, or with --seed N alone");
    if (!draws) return;
    const char* const drawing = has("--seeds") ? "--seeds" : "--seed";
    refuse(drawing, {"--fault-for", "--extra", "--run-for", "--clients"},
           "a seed draws its own clients, faults and times. Leave one out");
    refuse(drawing, {"--runs", "--parallel"},
           "a seed always gives the same run. Use --seeds N and --jobs N");
    refuse(drawing, {"--against-model", "--history", "--markdown"}, "expected only one of them");
}

cli::Words live_services() {
    cli::Words names;
    for (const Service& service : services()) names.emplace_back(service.name);
    for (const std::string& name : server_names())
        if (!std::ranges::contains(names, name)) names.push_back(name);
    return names;
}

std::vector<std::pair<std::string, std::string>> live_values() {
    return {
        {"--aim", "words='leader server holder client'"},
        {"--workload", "words='counter election cron'"},
        {"--situation | --expect",
         fmt::format(
             R"(words='{}'; [[ $before == --expect && " ${{COMP_WORDS[*]}} " == *" --seeds "* ]] && words='{}')",
             joined(situation_names(), " "), joined(failure_names(), " "))}};
}

/// `replay`, `shrink` and `merge` also take the files of `live`.
void join_other_commands(cli::CommandLine& line) {
    cli::Command& added = line.last();
    added.hand_over = hand_over_live;
    added.own_keys = {"seeds", "seed"};  // they change what `live` does
    added.completions = {
        .words = live_services, .file_options = {"--server"}, .values = live_values};
    line.take_over("replay", replays_programs, replay_programs);
    line.take_over("shrink", shrinks_programs, shrink_programs);
    line.take_over("merge", merges_seeds, merge_seeds);
}

}  // namespace

void add_live(cli::CommandLine& line) {
    auto& arguments =
        line.add("live", "Tests a real lock service or library on this machine", live);
    CLI::App* command = line.last().options;
    join_other_commands(line);
    add_test_options(*command, arguments);
    add_endpoint_options(*command, arguments);
    add_library_options(*command, arguments.library);
    add_simulation_options(*command, arguments);
    command->final_callback([command, &arguments] {
        refuse_mixtures(*command);
        const ServerKind* const kind = server_kind(arguments.service);
        if (kind != nullptr && kind->default_ttl != nullptr && command->count("--ttl") == 0)
            arguments.ttl = kind->default_ttl;
        arguments.names_fault = command->count("--faults") + command->count("--aim") > 0;
        arguments.names_seeds = command->count("--seeds") > 0;
    });
    command->footer(
        "Starts the servers and clients on this machine, causes faults, and checks what the\n"
        "clients saw. Stops them all at the end. Without SERVICE, it tries every fault.\n"
        "\n"
        "Examples:\n"
        "  lockstep live redis --adapter 'node my-lock.js' --simulate\n"
        "  lockstep live redis --adapter 'node my-lock.js' --simulate --seeds 200\n"
        "  lockstep live etcd --wrapper 'etcdctl --endpoints {host}:{port} lock {lock} -- {job}'\n"
        "  lockstep live etcd");
}

}  // namespace lockstep::real::live::command
