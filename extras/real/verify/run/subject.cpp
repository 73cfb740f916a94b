#include "extras/real/verify/run/subject.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/wire/secrets.hpp"
#include "harness/services.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <sstream>
#include <string_view>
#include <utility>

namespace lockstep::real::verify {
namespace {

using real::server_names;
using real::Setup;

Result<std::vector<Setup>> servers_of(const Options& options) {
    std::vector<Setup> servers;
    std::istringstream names(options.servers);
    for (std::string name; names >> name;) {
        Setup server;
        server.server = server_kind(name);
        if (server.server == nullptr)
            return Error{fmt::format("found the server '{}'; expected one of {}. For any other, "
                                     "add --server-command COMMAND",
                                     name, joined(server_names(), ", ")),
                         {}};
        const std::string_view program = server.server->program;
        for (const Setup& other : servers)
            if (other.server->program == program)
                return Error{
                    fmt::format(
                        "found {} and {}; expected only one, because they have the same variables",
                        other.server->name, name),
                    {}};
        const auto path = find_program(*server.server, servers.empty() ? options.server : "");
        if (!path) return path.error();
        server.server_program = path.value();
        server.name = server.runs_on("Redis")        ? "redis"
                      : server.runs_on("PostgreSQL") ? "postgres"
                                                     : name.substr(0, name.find('-'));
        servers.push_back(std::move(server));
    }
    if (options.server_command.empty() && !options.server_ready.empty())
        return Error{"--server-ready needs --server-command", {}};
    if (servers.empty() && !options.server.empty())
        return Error{
            "--server needs the name of its server, as in: lockstep verify redis --server PATH",
            {}};
    if (options.server_command.empty()) return servers;
    if (!options.server_command.contains("{port}") && options.server_ready.empty())
        return Error{
            "--server-command: found no {port}; expected a command such as 'my-server --listen "
            "{host}:{port}'. "
            "For a server with a fixed port, add --server-ready COMMAND",
            {}};
    Setup& own = servers.emplace_back();
    own.name = "server";
    own.server_command = options.server_command;
    own.server_ready = options.server_ready;
    return servers;
}

Result<std::vector<FaultKind>> kinds_named(const std::vector<std::string>& words) {
    std::vector<std::string> names;
    std::vector<FaultKind> kinds;
    const bool has_usual = words.empty() || std::ranges::contains(words, "default");
    for (std::size_t i = 0; i < optional_kinds; ++i) {
        names.emplace_back(fault_table.at(i).name);
        if ((has_usual && is_usual(static_cast<FaultKind>(i))) ||
            std::ranges::contains(words, names.back()))
            kinds.push_back(static_cast<FaultKind>(i));
    }
    names.emplace_back("default");
    for (const std::string& word : words)
        if (!std::ranges::contains(names, word) && (word != "none" || words.size() > 1))
            return Error{fmt::format("--faults: found '{}'; expected some of {}, or only none",
                                     word, joined(names)),
                         {}};
    return kinds;
}

Result<Application> application_of(const Options& options) {
    const auto kinds = kinds_named(options.faults);
    if (!kinds) return kinds.error();
    // The server of --server-command has the usual port.
    const std::uint16_t port = options.server_command.empty() ? 8080 : 8000;
    Application application{options.setup,   options.workers, options.service,
                            options.check,   options.copies,  options.stop_after,
                            options.fail_on, kinds.value(),   port};
    if (options.copies == 0 || options.copies > most_programs ||
        application.programs() > most_programs)
        return Error{fmt::format("--copies: found {}; expected 1 or more, and at most {} workers "
                                 "and services in all",
                                 options.copies, most_programs),
                     {}};
    const auto is_blank = [](const std::string& text) {
        return text.find_first_not_of(" \t\n") == text.npos;
    };
    if (is_blank(options.check) || std::ranges::any_of(options.workers, is_blank))
        return Error{"found an empty --worker or --check; expected a command", {}};
    for (const std::string& text : options.fail_on)
        if (is_blank(text) || text.contains('\n'))
            return Error{
                "--fail-on: found an empty text, or several lines; expected a part of one line, "
                "as in --fail-on 'ASSERTION FAILED'",
                {}};
    constexpr Duration longest_span = seconds(3'600) * 720;
    if (options.longest_pause > longest_span || options.stop_after > longest_span)
        return Error{"--for and --longest-pause: expected at most 720h", {}};
    application.has_own_longest_pause = options.longest_pause != Duration();
    if (application.has_own_longest_pause) application.calm.longest_pause = options.longest_pause;
    const Duration pause = application.calm.longest_pause;
    application.longest_outage =
        options.longest_outage.value_or(std::min(usual_longest_outage, pause));
    application.has_own_longest_outage = options.longest_outage.has_value();
    application.clock_error = options.clock_error.value_or(std::min(usual_clock_error, pause));
    application.own_longest_recovery = options.longest_recovery;
    std::erase_if(application.kinds, [&](FaultKind kind) {
        return (application.longest_outage == Duration() &&
                (is_outage(kind) || kind == FaultKind::Cut)) ||
               (application.clock_error == Duration() &&
                (is_skew(kind) || kind == FaultKind::ClockStep));
    });
    return application;
}

}  // namespace

Result<Subject> subject_of(const Options& options) {
    auto servers = servers_of(options);
    if (!servers) return servers.error();
    if (servers.value().empty())
        return Error{
            fmt::format("found no server; expected some of {}, or --server-command COMMAND",
                        joined(server_names(), ", ")),
            {}};
    const auto application = application_of(options);
    if (!application) return application.error();
    Subject subject{options, {}, application.value()};
    Setup& setup = subject.setup;
    setup.parts = std::move(servers).value();
    setup.is_simulated = true;
    for (const Setup& part : setup.parts) {
        const bool has_sentinels = part.teamwork() == Teamwork::Failover;
        for (std::size_t node = 0; node < part.servers(); ++node)
            subject.application.servers.push_back(
                {.has_leader = has_sentinels || part.teamwork() == Teamwork::Consensus,
                 .is_redis = part.runs_on("Redis") && (!has_sentinels || node < first_sentinel),
                 .part = static_cast<std::size_t>(&part - setup.parts.data()),
                 .has_peers = part.servers() > 1,
                 .ends_idle_connections = part.runs_on("MySQL")});
    }
    const std::size_t workers = application.value().workers();
    setup.client_names = program_names(workers, application.value().programs() - workers);
    setup.client_names.push_back(program_names(workers + 1, 0).back());
    // A repro has a hash of each file that this names.
    setup.command = fmt::format("{}\n{}\n{}\n{}\n{}", options.setup, joined(options.workers, "\n"),
                                options.check, options.server_command, options.service);
    return subject;
}

std::string command_line_of(const Subject& subject) {
    const Secrets secrets = subject.setup.secrets();
    Options options = subject.options;
    return fmt::format("{} verify{}{}", text::shell_word(harness::program_name()),
                       options.servers.empty() ? "" : " " + options.servers,
                       options_text(options.keys(false), [&](const std::string& value) {
                           return secrets.hidden_in_command(value);
                       }));
}

}  // namespace lockstep::real::verify
