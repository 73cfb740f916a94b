#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/live/adapter/command.hpp"
#include "extras/real/live/command/commands.hpp"
#include "extras/real/live/command/live_common.hpp"
#include "extras/real/live/command/live_own.hpp"
#include "extras/real/live/command/live_seeds.hpp"
#include "extras/real/live/own/merged_history.hpp"
#include "extras/real/sandbox/world.hpp"
#include "harness/explore/stop_signals.hpp"
#include "support/posix/whole_file.hpp"
#include "support/text/paths.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/output.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::real::live::command {

Result<std::string> live_folder() {
    const std::string folder = ".lockstep/live";
    std::error_code error;
    std::filesystem::create_directories(folder, error);
    if (error) return Error{error.message(), folder};
    return folder;
}

Result<std::string> new_live_history(const std::string& name) {
    const auto folder = live_folder();
    if (!folder) return folder.error();
    for (int number = 1;; ++number) {
        const std::string file = fmt::format("{}/{}-{}.jsonl", folder.value(), name, number);
        // Two commands may look for a name at the same time.
        const int created = ::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
        if (created < 0 && errno == EEXIST) continue;
        if (created < 0) return Error{std::strerror(errno), file};
        ::close(created);
        return file;
    }
}

ExitCode live_code(const Score& score) {
    if (score.bad_runs() > 0) return ExitCode::Violated;
    if (harness::StopSignals::caught()) return ExitCode::Undecided;
    return score.inconclusive_runs() > 0 ? ExitCode::Inconclusive : ExitCode::AsExpected;
}

namespace {

using text::seconds_text;

const char* past_tense(FaultKind fault) {
    switch (fault) {
        case FaultKind::None:
            break;
        case FaultKind::Pause:
            return "paused, and went on";
        case FaultKind::CrashKill:
            return "killed, and started again";
        case FaultKind::Cut:
            return "cut off, and connected again";
        case FaultKind::Delay:
            return "slow to reach, and normal again";
    }
    return "";
}

/// Says what is tested, such as "4 clients, lease 2 s, leader: pause for 5 s".
std::string describe(const TestOptions& options) {
    std::string text =
        fmt::format("{} {}clients, lease {}", options.clients,
                    options.lock.careful ? "careful " : "", text::span_text(options.lock.ttl));
    if (options.fencing) text += ", store refuses late writes";
    if (options.fault == FaultKind::None) return text + ", no faults";
    const std::string extra =
        options.fault == FaultKind::Delay ? " of " + text::span_text(options.extra) : "";
    return text + fmt::format(", {}: {}{} for {}", name_of(options.aim), name_of(options.fault),
                              extra, text::span_text(options.fault_for));
}

/// Prints what happened: the faults, the broken promises, and what the store's own log says.
void tell(const TestResult& result, const std::string& page, const std::string& more_lines,
          const text::Paint& paint) {
    const std::int64_t began = result.report.first_time;
    const auto tone = result.culprit != Culprit::Nobody ? text::Tone::Bad
                      : !result.inconclusive.empty()    ? text::Tone::Warn
                                                        : text::Tone::Good;
    fmt::print("{}\n", paint(tone, headline(result)));
    if (result.culprit == Culprit::Service && !result.known_bug.empty())
        fmt::print("{}\n", result.known_bug);
    if (result.longest_idle > result.options.lock.ttl + seconds(2))
        fmt::print("No client wrote for {}, although no fault was active.\n",
                   text::span_text(result.longest_idle));
    if (!result.server_error.empty())
        fmt::print("The last error from a server: {}\n", text::printable(result.server_error));
    if (!result.faults.empty() || result.culprit != Culprit::Nobody) fmt::print("\n");
    // LIN-1 breaks with most other promises, and its explanation is long. So it is printed only if
    // nothing else broke. `lockstep check` always prints it.
    const bool only_one = std::ranges::count(result.report.findings, history::State::Violated,
                                             &history::Finding::state) == 1;
    std::vector<std::pair<std::int64_t, std::string>> events;
    for (const InjectedFault& fault : result.faults)
        events.emplace_back(fault.from,
                            fmt::format("{} was {} at {}", fault.process, past_tense(result.fault),
                                        seconds_text(fault.to - began)));
    for (const history::Finding& finding : result.report.findings)
        if (finding.state == history::State::Violated &&
            (only_one || finding.id != properties::PropertyId::Lin1))
            events.emplace_back(
                finding.violation.time,
                fmt::format("{} {}", properties::code_of(finding.id), finding.violation.text));
    std::stable_sort(events.begin(), events.end(),
                     [](const auto& x, const auto& y) { return x.first < y.first; });
    for (const auto& [time, text] : events)
        fmt::print("  {:>8}  {}\n", seconds_text(time - began), text);
    const StoreLog& store = result.store;
    const std::string lost = store.lost == 0 ? "none" : std::to_string(store.lost);
    fmt::print(
        "\n  {} writes; {} overwrote an update that the client had not seen{}{}\n",
        text::grouped(store.writes), lost,
        store.lost_at ? fmt::format(" (the first at {})", seconds_text(*store.lost_at - began))
                      : "",
        store.refused > 0 ? fmt::format("; {} late writes were refused", store.refused) : "");
    fmt::print("  the store's log      {}\n  what clients saw     {}\n", result.store_log,
               result.history);
    if (!page.empty()) fmt::print("  timeline             {}\n", page);
    fmt::print("{}", more_lines);
    if (result.events)
        fmt::print("  the servers' events  {}\n\n{}", joined(result.event_files, " "),
                   result.events->text());
    fmt::print("\n");
}

Result<OwnTarget> find_target(const LiveArguments& arguments) {
    const auto known = own_service(arguments.service);
    if (!known) return known.error();
    const live::Service* const service = known.value();
    OwnTarget target{service, {}, {}};
    if (!arguments.endpoints.empty()) {
        Access& access = target.access;
        access.endpoints = arguments.endpoints;
        for (std::string& endpoint : access.endpoints) {
            if (endpoint.ends_with('/')) endpoint.pop_back();
            if (endpoint.find(':', endpoint.find("://") + 1) == endpoint.npos)
                endpoint += fmt::format(":{}", service->port);
        }
        const bool tls = !arguments.authority.empty() || !arguments.certificate.empty() ||
                         !arguments.key.empty();
        if (tls && arguments.service != "etcd" && arguments.service != "lockstepd")
            return cli::error_of(
                "--cacert, --cert and --key are only for etcd and lockstepd. For other services, "
                "use "
                "a tunnel such as stunnel");
        if (access.endpoints.size() > 1 && arguments.service == "redis")
            return cli::error_of("--endpoints: found several; expected one for redis");
        if (!arguments.prefix.empty()) access.prefix = arguments.prefix;
        access.user = arguments.user;
        access.authority = arguments.authority;
        access.certificate = arguments.certificate;
        access.key = arguments.key;
        if (arguments.password_file.empty()) return target;
        const auto text = cli::read_file("--password-file", arguments.password_file);
        if (!text) return text.error();
        access.password = text.value().substr(0, text.value().find('\n'));
        return target;
    }
    const auto program = arguments.server.empty()
                             ? installed(service->servers->program)
                             : std::optional(std::filesystem::absolute(arguments.server).string());
    if (!program)
        return cli::error_of(fmt::format("{} is not installed. Type: {}", service->servers->program,
                                         service->servers->install));
    if (::access(program->c_str(), R_OK) != 0)
        return cli::error_of(
            fmt::format("--server: cannot run {}: {}", *program, std::strerror(errno)));
    target.program = *program;
    return target;
}

/// Says what the test will write into a service that runs already, and notes its version. Returns
/// an error if that could do harm.
Result<void> announce(const LiveArguments& arguments, OwnTarget& target,
                      const TestOptions& options) {
    const bool harmless = options.fault == FaultKind::None ||
                          (options.fault == FaultKind::Pause && hits_client(options.aim));
    if (!harmless)
        return cli::error_of(
            "--endpoints allows only pauses of the test's own clients; use --faults pause --aim "
            "holder, --faults pause --aim client, or --faults none");
    const auto remote = target.service->reach(target.access);
    if (auto done = remote->await_answer(harness::StopSignals::caught); !done) return done;
    target.access.version = remote->version();
    fmt::print(stderr,
               "live: {} at {}\n"
               "live: the test writes {}, with names that begin with {}. It changes nothing else\n",
               remote->version(), target.access.endpoints.front(), target.service->writes,
               target.access.prefix);
    const bool taken = remote->is_prefix_taken();
    if (taken && !remote->problem().empty())
        return cli::error_of("cannot find out whether these names are in use: " +
                             remote->problem());
    if (taken)
        return cli::error_of(
            fmt::format("the service already has names that begin with {}. Choose "
                        "another --prefix, or wait until the leases of an earlier test "
                        "have expired",
                        target.access.prefix));
    if (arguments.yes) return {};
    const auto entries = remote->entries();
    if (entries == 0) return {};
    return cli::error_of(
        (entries ? fmt::format("this service is not empty (entries: {})", text::grouped(*entries))
                 : std::string("this service does not say whether it is empty")) +
        ". If it is the right one, add --yes");
}

/// Prints how often each promise broke, in the tests and in the simulation.
void print_models(const Score& real, const std::string& version, const LiveModel& model) {
    text::Table table({text::Table::Align::Left, text::Table::Align::Left, text::Table::Align::Left,
                       text::Table::Align::Left});
    table.row({{""}, {""}, {version}, {"its model"}});
    auto broken = real.broken();
    broken.insert(model.score.broken().begin(), model.score.broken().end());
    for (const auto& [id, ignored] : broken)
        table.row({{std::string(properties::code_of(id))},
                   {std::string(properties::describe(id).name)},
                   {fmt::format("violated in {} of {}", real.times(id), real.runs())},
                   {fmt::format("in {} of {}", model.score.times(id), model.score.runs())}});
    const auto held = [](const Score& score) {
        return fmt::format("in {} of {}",
                           score.runs() - score.bad_runs() - score.inconclusive_runs(),
                           score.runs());
    };
    table.row({{"all held"}, {""}, {held(real)}, {held(model.score)}});
    fmt::print("{}\nThe model: lockstep run {}\n", table.text({}, ""),
               text::shell_path(model.scenario));
}

/// Returns where to write the history of a run.
Result<std::string> history_of(const LiveArguments& arguments, std::uint64_t run) {
    if (arguments.history.empty()) return new_live_history(arguments.service);
    if (arguments.runs.value_or(1) == 1) return arguments.history;
    std::filesystem::path file = arguments.history;
    const std::string extension = file.extension();
    return file.replace_extension().string() + fmt::format("-{}", run) + extension;
}

/// A history of --history has its timeline beside it.
Result<void> check_histories(const LiveArguments& arguments) {
    if (arguments.history.empty()) return {};
    for (std::uint64_t run = 1; run <= arguments.runs.value_or(1); ++run) {
        std::filesystem::path file = history_of(arguments, run).value();
        if (auto checked = cli::OutputFile("--history", file, "live history").check(); !checked)
            return checked;
        if (!posix::has_content(file.replace_extension("html"))) continue;
        if (auto checked = cli::OutputFile("--history", file, "--html").check(); !checked)
            return checked;
    }
    return {};
}

ExitCode test_one(const LiveArguments& arguments, const TestOptions& options) {
    if (const auto checked = check_histories(arguments); !checked)
        return episodes::live_error(checked.error());
    auto found = find_target(arguments);
    if (!found) return episodes::live_error(found.error());
    OwnTarget& target = found.value();
    if (!target.access.endpoints.empty())
        if (const auto done = announce(arguments, target, options); !done)
            return episodes::live_error(done.error());
    const auto paint = text::paint_for(STDOUT_FILENO);
    Score score;
    TestResult last;
    const std::uint64_t runs = arguments.runs.value_or(1);
    for (std::uint64_t run = 1; run <= runs && !harness::StopSignals::caught(); ++run) {
        const auto file = history_of(arguments, run);
        if (!file) return episodes::live_error(file.error());
        fmt::print(stderr, "live: testing {} for {}\n", target.service->name,
                   text::span_text(options.run_for));
        const auto result = run_own_test(arguments, target, options, run, file.value());
        if (!result) {
            if (score.runs() > 0) fmt::print("{}", score.text());
            return episodes::live_error(result.error());
        }
        last = result.value();
        if (run == 1)
            fmt::print("{} {}: {}\n\n", last.version,
                       target.program.empty() ? "at " + target.access.endpoints.front()
                       : last.sandbox         ? "under simulated time"
                                              : "on this machine",
                       describe(last.options));
        if (runs > 1) fmt::print("run {}: ", run);
        tell(last, write_timeline(last.history, last.report), sandbox_lines(arguments, last),
             paint);
        score.add(last);
    }
    if (runs > 1) fmt::print("{}", score.text());
    if (arguments.against_model && score.runs() > 0) {
        const auto model = run_live_model(target.service->name, last.options, last);
        if (!model) return episodes::live_error(model.error());
        print_models(score, last.version, model.value());
    }
    return live_code(score);
}

ExitCode test_library(const LiveArguments& arguments) {
    const cli::OutputFile json("--json", arguments.library.json);
    const cli::OutputFile junit("--junit", arguments.library.junit);
    if (const auto checked = cli::check_outputs({&json, &junit}); !checked)
        return episodes::live_error(checked.error());
    const harness::StopSignals signals;
    const auto code = live::test_library(
        {arguments.library, arguments.service, arguments.server, live_span(arguments.ttl),
         arguments.library.patience.empty() ? Duration{} : live_span(arguments.library.patience),
         arguments.runs.value_or(1),
         arguments.library.max_idle.empty() ? std::nullopt
                                            : std::optional(live_span(arguments.library.max_idle)),
         arguments.exploring.verbose});
    return code ? code.value() : episodes::live_error(code.error());
}

}  // namespace

ExitCode live(const LiveArguments& arguments) {
    if (draws_episodes(arguments)) return live_seeds(arguments);
    if (is_about_library(arguments.library)) return test_library(arguments);
    // A settings file may name these reports for all commands.
    if (!arguments.library.json.empty() || !arguments.library.junit.empty())
        fmt::print(stderr,
                   "live: --json and --junit write nothing without --adapter or --wrapper\n");
    const TestOptions options = test_options_of(arguments);
    const bool elsewhere = !arguments.endpoints.empty();
    const bool all = arguments.service.empty();
    if (all && (elsewhere || !arguments.server.empty() || !arguments.history.empty()))
        return episodes::live_error(cli::error_of(
            "--endpoints, --server and --history need a service, as in: lockstep live etcd"));
    if (!all && !arguments.markdown.empty())
        return episodes::live_error(
            cli::error_of("--markdown is for the table; leave out the service"));
    if (arguments.history.ends_with(".html"))
        return episodes::live_error(
            cli::error_of("--history: found an .html file; expected .jsonl. The timeline "
                          "gets the same name with .html"));
    if (arguments.against_model &&
        (options.aim == Aim::Server || options.workload == Workload::Cron))
        return episodes::live_error(cli::error_of(
            "--against-model cannot simulate --aim server and --workload cron; leave one out"));
    if (const std::string why = arguments.library.simulate ? sandbox::why_unavailable() : "";
        !why.empty())
        return episodes::live_error(cli::error_of("--simulate: " + why));
    const harness::StopSignals signals;
    return all ? live_table(arguments, options) : test_one(arguments, options);
}

}  // namespace lockstep::real::live::command
