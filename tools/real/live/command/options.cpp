#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/option_checks.hpp"
#include "tools/real/engine/servers/kinds.hpp"
#include "tools/real/live/adapter/command.hpp"
#include "tools/real/live/command/commands.hpp"
#include "tools/real/live/command/hand_over.hpp"
#include "tools/real/live/command/live_seeds.hpp"
#include "tools/real/live/own/service.hpp"
#include "tools/real/live/seeds/subject_options.hpp"

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <string>

namespace lockstep::cli {
namespace {

/// Call this after all other options were added.
void add_library_options(CLI::App& command, adapter::Arguments& arguments) {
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
                "Tests a library through a program that you write; repeat it to mix versions")
            ->type_name("COMMAND")
            ->allow_extra_args(false)
            ->group(group);
    CLI::Option* const wrapper =
        add("--wrapper", arguments.wrapper, "COMMAND",
            "Tests a command that runs {job} under {lock} at {host}:{port}, for {ttl} s");
    const auto not_empty = [](const std::string& text) {
        return std::string(text.empty() ? "found nothing; expected a command" : "");
    };
    adapter->check(not_empty);
    wrapper->check(not_empty)->excludes(adapter);
    add("--situation", arguments.situations, "NAME,...", "Runs only these situations")
        ->delimiter(',')
        ->allow_extra_args(false);
    add("--expect", arguments.expected, "NAME[=RESULT],...",
        "Situations that are known to fail; with seeds, their results")
        ->delimiter(',')
        ->allow_extra_args(false);
    add("--patience", arguments.patience, "SPAN",
        "How long to wait for a grant or an answer (default: fits the server)")
        ->check(wall_time());
    add("--max-idle", arguments.max_idle, "SPAN",
        "How long a free lock may stay unused beside a waiter (default: fits the library)")
        ->check(wall_time());
    add("--parallel", arguments.parallel, "N", "Situations at the same time (default 12)")
        ->check(CLI::Range(1, 64));
    add("--server-command", arguments.server_command, "COMMAND",
        "Starts any other server, on {host}:{port} and with its data in {dir}")
        ->excludes(command.get_option("--server"));
    add("--server-ready", arguments.server_ready, "COMMAND",
        "Succeeds when that server is ready (default: its port is open)");
    const auto flag = [&](const char* name, bool& value, const char* help) {
        command.add_flag(name, value, help)->group(group);
    };
    flag("--no-lease", arguments.no_lease,
         "The locks of that server last as long as their connection");
    flag("--durable", arguments.durable, "That server must keep its locks through a kill");
    add("--permits", arguments.permits, "N", "The lock is a semaphore with N permits")
        ->check(CLI::Range(1, 16));
    flag("--read-write", arguments.read_write, "The lock has readers and writers");
    flag("--no-renewal", arguments.no_renewal, "A holder has one lease, and then stops by itself");
    flag("--must-survive", arguments.must_survive,
         "A holder must keep its lock through a short fault");
    add("--json", arguments.json, "FILE", "Writes the results as JSON; - for stdout");
    add("--junit", arguments.junit, "FILE", "Writes the results as JUnit XML; - for stdout");
}

void add_simulation_options(CLI::App& command, LiveArguments& arguments) {
    constexpr const char* group = "From a seed";
    SeedsArguments& exploring = arguments.exploring;
    const auto add = [&](const char* name, auto& value, const char* type, const char* help) {
        return command.add_option(name, value, help)->type_name(type)->group(group);
    };
    const auto flag = [&](const char* name, bool& value, const char* help) {
        command.add_flag(name, value, help)->group(group);
    };
    flag("--simulate", arguments.library.simulate, "Runs servers and clients under simulated time");
    add("--seeds", exploring.seeds, "N", "Explores: each seed draws its own faults")
        ->check(whole_number());
    add("--seed", arguments.library.seed, "N", "Runs this seed, and tells its story")
        ->check(whole_number());
    add("--first-seed", exploring.first_seed, "N", "First seed (default 1)")->check(whole_number());
    add_jobs(&command, exploring.jobs);
    command.get_option("--jobs")->group(group);
    flag("--fail-fast", exploring.fail_fast, "Ends at the first failure");
    add("--budget", exploring.budget, "SPAN", "Starts no new runs after this time: 90s, 5m, 2h")
        ->check(wall_time());
    add("--watchdog", exploring.watchdog, "SPAN", "Stops a run that takes longer (default 10m)")
        ->check(wall_time());
    add("--shard", exploring.shard, "i/n", "Runs only one part of the seeds: 2/4");
    flag("--no-shrink", exploring.no_shrink, "Does not shrink failures");
    add("--shrink-for", exploring.shrink_for, "SPAN",
        "Time to shrink each kind of failure (default 2m)")
        ->check(wall_time());
    command.add_flag("-v,--verbose", exploring.verbose,
                     "A row for each situation or seed, and whole stories");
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

Words live_services() {
    Words names;
    for (const live::Service& service : live::services()) names.emplace_back(service.name);
    for (const std::string& name : live::server_names())
        if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
    return names;
}

std::vector<std::pair<std::string, std::string>> live_values() {
    return {
        {"--aim", "words='leader server holder client'"},
        {"--workload", "words='counter election cron'"},
        {"--situation | --expect",
         fmt::format(
             R"(words='{}'; [[ $before == --expect && " ${{COMP_WORDS[*]}} " == *" --seeds "* ]] && words='{}')",
             joined(adapter::situation_names(), " "), joined(adapter::failure_names(), " "))}};
}

/// `replay`, `shrink` and `merge` also take the files of `live`.
void join_other_commands(CommandLine& line) {
    Command& added = line.last();
    added.hand_over = hand_over_live;
    added.own_keys = {"seeds", "seed"};  // they change what `live` does
    added.completions = {
        .words = live_services, .file_options = {"--server"}, .values = live_values};
    line.take_over("replay", replays_programs, replay_programs);
    line.take_over("shrink", shrinks_programs, shrink_programs);
    line.take_over("merge", merges_seeds, merge_seeds);
}

}  // namespace

void add_live(CommandLine& line) {
    auto& arguments =
        line.add("live", "Tests a real lock service or library on this machine", live);
    CLI::App* command = line.last().options;
    join_other_commands(line);
    const auto text = [&](const char* name, std::string& value, const char* type,
                          const char* help) {
        return command->add_option(name, value, help)->type_name(type);
    };
    const auto span = [&](const char* name, std::string& value, const char* help) {
        text(name, value, "SPAN", help)->check(wall_time());
    };
    text("service", arguments.service, "SERVICE",
         "etcd, redis, redis-failover, zookeeper or lockstepd (default: all, with all faults). For "
         "your own library also redlock, etcd-cluster, zookeeper-cluster, lockstepd-cluster, "
         "consul, kubernetes, postgres, pgbouncer or file");
    text("--server", arguments.server, "PATH",
         "Server program to test (default: the installed one)");
    text("--faults", arguments.faults, "NAME", "Fault to inject (default pause)")
        ->check(CLI::IsMember({"none", "pause", "crash-kill", "cut", "delay"}));
    text("--aim", arguments.aim, "WHO", "Process to disturb (default leader)")
        ->check(CLI::IsMember({"leader", "server", "holder", "client"}));
    span("--fault-for", arguments.fault_for, "How long each fault lasts (default: fits the lease)");
    span("--extra", arguments.extra,
         "How much a delay adds to each packet (default: fits the lease)");
    span("--run-for", arguments.run_for, "How long the clients work at most (default 50s)");
    text("--ttl", arguments.ttl, "SPAN", "Length of a lease (default 2s; kubernetes: 15s)")
        ->check(wall_time())
        ->check([](const std::string& ttl) {
            constexpr std::chrono::milliseconds shortest{100};
            return parse_wall_time("", ttl).value() < shortest
                       ? "found " + ttl + "; expected 100ms or more"
                       : std::string();
        });
    text("--workload", arguments.workload, "NAME", "What the clients do (default counter)")
        ->check(CLI::IsMember({"counter", "election", "cron"}));
    command->add_option("--clients", arguments.clients, "Client processes (default 4)")
        ->type_name("N")
        ->check(CLI::Range(2, 26));
    command
        ->add_option("--runs", arguments.runs, "Repeats the test (default 1, or 3 without SERVICE)")
        ->type_name("N")
        ->check(whole_number())
        ->check([](const std::string& runs) {
            return std::string(runs == "0" ? "found 0; expected 1 or more" : "");
        });
    command->add_flag("--careful", arguments.careful,
                      "Clients apply the known repairs, and the store checks fencing tokens");
    text("--fencing", arguments.fencing, "NAME",
         "What the store checks: none, or fenced (default with --careful)")
        ->check(CLI::IsMember({"none", "fenced"}));
    command->add_flag("--against-model", arguments.against_model,
                      "Simulates the same test, and prints both results");
    text("--history", arguments.history, "FILE", "Where to write what the clients saw");
    text("--markdown", arguments.markdown, "FILE",
         "Without SERVICE: writes the table as Markdown; - for stdout");
    CLI::Option* const endpoints =
        command
            ->add_option("--endpoints", arguments.endpoints,
                         "Tests a service that runs already, and disturbs only the clients")
            ->type_name("HOST:PORT,...")
            ->delimiter(',')
            ->allow_extra_args(false)
            ->excludes(command->get_option("--server"));
    text("--prefix", arguments.prefix, "NAME",
         "Prefix of every key that the test creates (default lockstep-live)")
        ->needs(endpoints);
    text("--user", arguments.user, "NAME", "User of the service")->needs(endpoints);
    text("--password-file", arguments.password_file, "FILE", "The first line is the password")
        ->needs(endpoints);
    text("--cacert", arguments.authority, "FILE", "With https: certificate of its authority")
        ->needs(endpoints);
    text("--cert", arguments.certificate, "FILE", "With https: certificate of the clients")
        ->needs(endpoints);
    text("--key", arguments.key, "FILE", "With https: key of that certificate")->needs(endpoints);
    command->add_flag("--yes", arguments.yes, "Runs the test even if the service holds other data")
        ->needs(endpoints);
    add_library_options(*command, arguments.library);
    add_simulation_options(*command, arguments);
    command->final_callback([command, &arguments] {
        refuse_mixtures(*command);
        const live::ServerKind* const kind = live::server_kind(arguments.service);
        if (kind != nullptr && kind->default_ttl != nullptr && command->count("--ttl") == 0)
            arguments.ttl = kind->default_ttl;
        arguments.names_fault = command->count("--faults") + command->count("--aim") > 0;
        arguments.names_seeds = command->count("--seeds") > 0;
    });
    command->footer(
        "Starts the servers and clients on this machine, causes faults, and checks what the\n"
        "clients saw. Everything that was started ends with the command.\n"
        "\n"
        "Examples:\n"
        "  lockstep live redis --adapter 'node my-lock.js' --simulate\n"
        "  lockstep live redis --adapter 'node my-lock.js' --simulate --seeds 200\n"
        "  lockstep live etcd --wrapper 'etcdctl --endpoints {host}:{port} lock {lock} -- {job}'\n"
        "  lockstep live etcd");
}

}  // namespace lockstep::cli
