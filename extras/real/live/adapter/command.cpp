#include "extras/real/live/adapter/command.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/live/adapter/controls.hpp"
#include "extras/real/live/adapter/report.hpp"
#include "extras/real/live/adapter/schedule.hpp"
#include "extras/real/live/real/wrong_clock.hpp"
#include "extras/real/live/situations/situations.hpp"
#include "extras/real/sandbox/world.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "support/posix/whole_file.hpp"
#include "support/text/program_word.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::real::live {
namespace {

Error usage_error(std::string message) {
    return {std::move(message), {}};
}

Result<void> choose_server(const Request& request, Setup& setup) {
    const Arguments& arguments = request.arguments;
    if (!arguments.server_command.empty()) {
        if (!arguments.server_command.contains("{port}"))
            return usage_error(
                "--server-command: found no {port}; expected a command such as "
                "'my-server --listen {host}:{port}'");
        setup.server_command = arguments.server_command;
        setup.server_ready = arguments.server_ready;
        setup.expiry = arguments.no_lease ? Expiry::Connection : Expiry::Unknown;
        setup.is_declared_durable = arguments.durable;
        return {};
    }
    if (!arguments.server_ready.empty() || arguments.no_lease)
        return usage_error("--server-ready and --no-lease need --server-command");
    setup.server = server_kind(request.service);
    if (setup.server == nullptr)
        return usage_error(fmt::format(
            "found {}; expected one of {}. For any other server, add --server-command COMMAND",
            request.service.empty() ? "no service" : "service '" + request.service + "'",
            joined(server_names(), ", ")));
    if (arguments.durable && !setup.is_durable())
        return usage_error(
            "--durable: Lockstep starts Redis without a disk; start your own with "
            "--server-command");
    const auto program = find_program(*setup.server, request.server);
    if (!program) return program.error();
    setup.server_program = program.value();
    setup.expiry = setup.server->expiry;
    return {};
}

/// Splits "a=b" at the mark. The second part is missing if there is no mark.
std::pair<std::string, std::optional<std::string>> split_at(const std::string& text, char mark) {
    const std::size_t at = text.find(mark);
    if (at == std::string::npos) return {text, std::nullopt};
    return {text.substr(0, at), text.substr(at + 1)};
}

Error no_such_situation(const char* option, const std::string& name) {
    return usage_error(fmt::format("{}: found '{}'; expected one of {}", option, name,
                                   joined(situation_names(), ", ")));
}

Result<std::vector<Choice>> choices_of(const std::vector<std::string>& names) {
    std::vector<Choice> choices;
    for (const std::string& word : names.empty() ? situation_names() : names) {
        const auto [name, message] = split_at(word, ':');
        const Choice choice{situation_named(name), message ? target_named(*message) : std::nullopt,
                            !names.empty()};
        if (choice.situation == nullptr) return no_such_situation("--situation", name);
        if (message && (!choice.target || !choice.situation->disturbs(choice.target->phase)))
            return usage_error(
                fmt::format("--situation: found '{}'; expected one message, as in "
                            "reply-lost:acquire-1 or waiter-reply-lost:wait-1",
                            word));
        // Trials of the same name would write the same files.
        const auto covers = [](const Choice& wide, const Choice& narrow) {
            return wide.situation == narrow.situation &&
                   (!wide.target || wide.target == narrow.target);
        };
        if (std::ranges::any_of(choices, [&](const Choice& old) { return covers(old, choice); }))
            continue;
        std::erase_if(choices, [&](const Choice& old) { return covers(choice, old); });
        choices.push_back(choice);
    }
    return choices;
}

/// Leaves out the situations that do not fit the setup, unless the user has named them.
Result<std::vector<Choice>> fitting(const std::vector<Choice>& choices,
                                    const std::vector<Expectation>& expectations,
                                    const Setup& setup) {
    std::vector<Choice> kept;
    for (Choice choice : choices) {
        choice.is_expected_to_fail =
            std::ranges::contains(expectations, choice.situation, &Expectation::situation);
        const std::string missing = what_is_missing(*choice.situation, setup);
        if (missing.empty())
            kept.push_back(choice);
        else if (choice.is_named || choice.is_expected_to_fail)
            return usage_error(
                fmt::format("found situation {}, which cannot be run here: it is about {}",
                            choice.situation->name, missing));
    }
    return kept;
}

Result<std::vector<Expectation>> expectations_of(const std::vector<std::string>& words,
                                                 const std::vector<Choice>& choices) {
    std::vector<Expectation> expectations;
    for (const std::string& word : words) {
        const auto [name, result] = split_at(word, '=');
        const Expectation one{situation_named(name),
                              result ? outcome_named(*result) : std::nullopt};
        if (one.situation == nullptr) return no_such_situation("--expect", name);
        if (!std::ranges::contains(choices, one.situation, &Choice::situation))
            return usage_error(
                fmt::format("--expect: found {0}, which is not run; add {0} to --situation, or do "
                            "not expect it",
                            name));
        if (result && one.outcome.value_or(Outcome::Passed) < Outcome::DidNotHit) {
            std::vector<std::string> known;
            for (auto i = static_cast<int>(Outcome::DidNotHit);
                 i <= static_cast<int>(Outcome::ReleasedAnothers); ++i)
                known.emplace_back(real::name_of(static_cast<Outcome>(i)));
            return usage_error(fmt::format("--expect: found result '{}'; expected one of {}",
                                           *result, joined(known, ", ")));
        }
        expectations.push_back(one);
    }
    return expectations;
}

Report report_of(const Request& request, const Plan& plan, Setup setup, const Results& results,
                 const std::vector<Expectation>& expectations) {
    if (results.survey) results.survey->apply_to(setup);
    Report report{results.version,
                  setup,
                  plan.folder.string(),
                  rows_of(plan, setup, results, expectations, command_line_of(request)),
                  harness::StopSignals::caught(),
                  results.error};
    report.has_tokens = results.has_tokens;
    report.faults = results.faults;
    report.setup.lease = results.lease;
    if (plan.seed) report.simulated = results.simulated;
    report.lacks = results.lacks;
    if (report.server.empty())
        report.server = request.service.empty() ? "your server" : request.service;
    else if (report.setup.servers() > 1)
        report.server += fmt::format(" ({})", request.service);
    return report;
}

}  // namespace

Result<Setup> setup_of(const Request& request) {
    const Arguments& arguments = request.arguments;
    if (arguments.adapter.empty() == arguments.wrapper.empty())
        return usage_error(
            "these options test a library; expected either --adapter COMMAND or "
            "--wrapper COMMAND");
    Setup setup;
    setup.is_wrapper = !arguments.wrapper.empty();
    setup.command = setup.is_wrapper ? arguments.wrapper : arguments.adapter;
    setup.more_commands = arguments.more_adapters;
    if (setup.is_wrapper && !setup.command.contains("{job}"))
        return usage_error(
            "--wrapper: found no {job}; expected a command such as 'etcdctl "
            "--endpoints {host}:{port} lock {lock} -- {job}'");
    if (const auto done = choose_server(request, setup); !done) return done.error();
    if (arguments.read_write && arguments.permits > 1)
        return usage_error("found --permits and --read-write; expected one kind of lock");
    if (arguments.no_renewal && arguments.permits > 1)
        return usage_error(
            "found --permits and --no-renewal; expected only one, because further clients must "
            "keep their permits. Test this semaphore with one permit, without --permits");
    if (arguments.no_renewal && arguments.must_survive)
        return usage_error(
            "found --must-survive and --no-renewal; expected only one, because the first judges "
            "renewals");
    setup.permits = arguments.permits;
    setup.has_readers = arguments.read_write;
    setup.renews = !arguments.no_renewal;
    setup.can_shift_clocks = arguments.simulate || find_libfaketime().has_value();
    setup.is_simulated = arguments.simulate;
    // The users of a file share a machine.
    setup.has_equal_pids = arguments.simulate && setup.servers() > 0;
    setup.must_survive = arguments.must_survive;
    setup.max_idle = request.max_idle;
    setup.ttl = setup.lease = request.ttl;
    const Duration slowness = setup.server == nullptr ? Duration{} : setup.server->slowness;
    setup.patience =
        request.patience != Duration{} ? request.patience : request.ttl * 3 + seconds(9) + slowness;
    if (setup.patience < setup.ttl * 2)
        return usage_error(fmt::format("--patience: found {}; expected at least two TTLs, {}",
                                       text::span_text(setup.patience),
                                       text::span_text(setup.ttl * 2)));
    return setup;
}

Result<std::filesystem::path> new_results_folder(const Setup& setup) {
    const std::filesystem::path parent = ".lockstep/live";
    std::error_code error;
    std::filesystem::create_directories(parent, error);
    for (int number = 1; !error; ++number) {
        std::filesystem::path folder =
            parent /
            fmt::format("{}-{}", setup.server == nullptr ? "server" : setup.server->name, number);
        if (std::filesystem::create_directory(folder, error)) return folder;
    }
    return Error{error.message(), parent.string()};
}

std::string command_line_of(const Request& request) {
    const Arguments& arguments = request.arguments;
    std::string line = text::program_word(harness::program_name()) + " live";
    if (!request.service.empty()) line += " " + text::shell_word(request.service);
    const auto in_ms = [](Duration span) {
        return fmt::format("{}ms", span.ns / milliseconds(1).ns);
    };
    for (const auto& [option, value] : std::vector<std::pair<const char*, std::string>>{
             {"--adapter", arguments.adapter},
             {"--wrapper", arguments.wrapper},
             {"--server", request.server},
             {"--server-command", arguments.server_command},
             {"--server-ready", arguments.server_ready},
             {"--ttl", in_ms(request.ttl)},
             {"--patience", arguments.patience},
             {"--permits", arguments.permits > 1 ? std::to_string(arguments.permits) : ""},
             {"--max-idle", arguments.max_idle}})
        if (!value.empty()) line += fmt::format(" {} {}", option, text::shell_word(value));
    for (const std::string& adapter : arguments.more_adapters)
        line += " --adapter " + text::shell_word(adapter);
    return line + (arguments.no_lease ? " --no-lease" : "") +
           (arguments.read_write ? " --read-write" : "") +
           (arguments.no_renewal ? " --no-renewal" : "") + (arguments.durable ? " --durable" : "") +
           (arguments.must_survive ? " --must-survive" : "") +
           (arguments.simulate ? " --simulate" : "");
}

Result<void> write_report(const std::string& path, const std::string& text) {
    if (path == "-") fmt::print("{}", text);
    if (path.empty() || path == "-") return {};
    return posix::write_whole(path, text);
}

bool is_about_library(const Arguments& arguments) {
    return !arguments.adapter.empty() || !arguments.wrapper.empty() ||
           !arguments.situations.empty() || !arguments.expected.empty() ||
           !arguments.patience.empty() || !arguments.server_command.empty() ||
           !arguments.server_ready.empty() || arguments.no_lease || arguments.permits > 1 ||
           arguments.read_write || arguments.no_renewal || arguments.durable ||
           arguments.must_survive || !arguments.max_idle.empty();
}

Result<harness::ExitCode> test_library(const Request& request) {
    const Arguments& arguments = request.arguments;
    const auto choices = choices_of(arguments.situations);
    if (!choices) return choices.error();
    const auto expectations = expectations_of(arguments.expected, choices.value());
    if (!expectations) return expectations.error();
    if (arguments.seed && !arguments.simulate)
        return usage_error("--seed: real time has no seed; add --simulate, or leave it out");
    const auto setup = setup_of(request);
    if (!setup) return setup.error();
    const auto fit = fitting(choices.value(), expectations.value(), setup.value());
    if (!fit) return fit.error();
    if (const std::string why = arguments.simulate ? sandbox::why_unavailable() : ""; !why.empty())
        return Error{why, {}};
    const auto folder = new_results_folder(setup.value());
    if (!folder) return folder.error();

    Plan plan{fit.value(), request.runs, arguments.parallel, folder.value()};
    plan.is_verbose = request.is_verbose;
    if (arguments.simulate) plan.seed = arguments.seed.value_or(1);
    fmt::print(stderr, "live: testing {} situation{}; the logs are in {}\n", plan.choices.size(),
               plan.choices.size() == 1 ? "" : "s", plan.folder.string());
    Results results = run_plan(plan, setup.value());
    if (results.error.empty() && !harness::StopSignals::caught())
        run_controls(plan, setup.value(), results);
    const Report report = report_of(request, plan, setup.value(), results, expectations.value());
    if (arguments.json != "-" && arguments.junit != "-" &&
        (report.error.empty() || !report.rows.empty()))
        fmt::print("{}",
                   report_text(report, text::printing_for(STDOUT_FILENO, request.is_verbose)));
    if (const auto done = write_report(arguments.json, report_json(report)); !done)
        return done.error();
    if (const auto done = write_report(arguments.junit, report_junit(report)); !done)
        return done.error();
    if (!report.error.empty()) return Error{report.error, {}};
    return exit_code_of(report);
}

bool knows_server(const std::string& name) {
    return server_kind(name) != nullptr;
}

std::vector<std::string> situation_names() {
    std::vector<std::string> names;
    for (const Situation& situation : situations()) names.emplace_back(situation.name);
    return names;
}

}  // namespace lockstep::real::live
