#include "core/base/format.hpp"
#include "extras/history/command/commands.hpp"
#include "extras/history/judge_file.hpp"
#include "extras/history/report.hpp"
#include "extras/history/server_events/event_judge.hpp"
#include "extras/history/server_events/event_reader.hpp"
#include "extras/history/timeline.hpp"
#include "harness/services.hpp"
#include "support/input/file.hpp"
#include "support/input/words.hpp"
#include "support/text/paths.hpp"
#include "support/text/status_line.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/output.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <optional>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::history::command {
namespace {

using text::Tone;

/// Shows how much of a file has been read, and how fast.
class Meter {
public:
    explicit Meter(std::uint64_t size) : size_(size) {}
    void show(std::uint64_t bytes, std::uint64_t operations) {
        if (!line_.due()) return;
        const auto ms = static_cast<std::uint64_t>(
            std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - began_).count());
        const std::string part =
            size_ == 0
                ? std::string()
                : fmt::format("{:3}%  ", std::min<std::uint64_t>(bytes, size_) * 100 / size_);
        line_.show(fmt::format("check: {}{} operations, {} a second", part,
                               text::grouped(operations),
                               text::grouped(operations * 1'000 / std::max<std::uint64_t>(ms, 1))));
    }
    void finish() { line_.finish(); }

private:
    using Clock = text::StatusLine::Clock;
    std::uint64_t size_;
    text::StatusLine line_;
    Clock::time_point began_ = Clock::now();
};

/// Opens the file for the page. The page needs a second look at the histories.
Result<cli::OutputFile> open_page(const CheckArguments& arguments,
                                  const std::vector<input::InputFile>& inputs) {
    if (arguments.html.empty()) return cli::OutputFile();
    if (arguments.html == "-" && arguments.json)
        return cli::error_of("--json, --html: only one of them can go to standard output");
    for (const input::InputFile& input : inputs)
        if (!input.rewind())
            return cli::error_of(fmt::format(
                "--html: {} is a pipe, and the page needs a second look at the history; write the "
                "history to a file first",
                input.name()));
    cli::OutputFile page("--html", arguments.html);
    if (const auto checked = page.check(); !checked) return checked.error();
    return page;
}

/// Returns the command that writes the page again.
std::string command_of(const CheckArguments& arguments) {
    std::string command = harness::program_name() + " check";
    for (const std::string& file : arguments.files) command += " " + text::shell_path(file);
    const auto add = [&](const char* option, const std::string& value) {
        if (!value.empty()) command += fmt::format(" {} {}", option, text::shell_word(value));
    };
    add("--clock-error", arguments.clock_error);
    add("--ttl", arguments.ttl);
    add("--drift-bound", arguments.drift_bound);
    if (arguments.reentrant) command += " --reentrant";
    if (arguments.permits) add("--permits", std::to_string(*arguments.permits));
    if (arguments.self_renewing) command += " --self-renewing";
    add("--served-within", arguments.served_within);
    add("--time-unit", arguments.time_unit);
    add("--ttl-unit", arguments.ttl_unit);
    add("--html", arguments.html);
    return command;
}

/// Writes the page and closes its file. Returns the error, if there is one.
Result<void> write_page(const CheckArguments& arguments,
                        const std::vector<input::InputFile>& inputs,
                        const std::vector<HistoryFile>& files, const HistoryReport& report,
                        cli::OutputFile& page) {
    for (const input::InputFile& input : inputs) (void)input.rewind();
    const auto html = timeline_page(files, report, command_of(arguments));
    if (!html) return html.error();
    page.write(html.value());
    const std::string why = page.close();
    if (!why.empty()) return cli::error_of(why);
    return {};
}

/// Returns the unit in ns, or zero if the name is empty.
Result<std::int64_t> parse_history_unit(const char* option, const std::string& name) {
    if (name.empty()) return std::int64_t{0};
    const std::string one = "1" + name;
    std::string_view rest = one;
    const auto unit = input::take_span(rest);
    if (unit && rest.empty() && std::ranges::none_of(name, input::is_digit)) return unit->ns;
    return cli::error_of(fmt::format("{}: found '{}'; expected ns, us, ms or s", option, name));
}

Result<Given> settings_given(const CheckArguments& arguments) {
    Given given;
    const auto error = cli::parse_span("--clock-error", arguments.clock_error);
    if (!error) return error.error();
    given.clock_error = error.value();
    const auto ttl = cli::parse_span("--ttl", arguments.ttl);
    if (!ttl) return ttl.error();
    given.ttl = ttl.value();
    if (!arguments.drift_bound.empty()) {
        const auto drift = cli::parse_drift("--drift-bound", arguments.drift_bound);
        if (!drift) return drift.error();
        given.drift_ppm = drift.value().value;
    }
    const auto within = cli::parse_span("--served-within", arguments.served_within);
    if (!within) return within.error();
    if (within.value() == 0)
        return cli::error_of("--served-within: found 0; expected a longer time, such as 30s");
    given.served_within = within.value();
    if (arguments.permits == 0) return cli::error_of("--permits: found 0; expected 1 or more");
    given.permits = arguments.permits;
    if (arguments.reentrant) given.reentrant = true;
    if (arguments.self_renewing) given.self_renewing = true;
    const auto time_unit = parse_history_unit("--time-unit", arguments.time_unit);
    if (!time_unit) return time_unit.error();
    const auto ttl_unit = parse_history_unit("--ttl-unit", arguments.ttl_unit);
    if (!ttl_unit) return ttl_unit.error();
    given.units = {time_unit.value(), ttl_unit.value()};
    return given;
}

/// Judges the files of `lockstepd run --events`.
ExitCode check_events(const CheckArguments& arguments) {
    if (arguments.json || !arguments.html.empty())
        return cli::bad_input(
            cli::error_of("--json and --html are for histories; leave them out for events"));
    const auto verdict = judge_events(input::expand_paths(arguments.files));
    if (!verdict) return cli::bad_input(verdict.error());
    fmt::print("{}", verdict.value().text());
    if (verdict.value().is_violated()) return ExitCode::Violated;
    return verdict.value().judges_locks() ? ExitCode::AsExpected : ExitCode::Undecided;
}

}  // namespace

ExitCode check(const CheckArguments& arguments) {
    const auto given = settings_given(arguments);
    if (!given) return cli::bad_input(given.error());
    std::vector<input::InputFile> inputs;
    std::vector<HistoryFile> files;
    std::uint64_t size = 0;
    for (const std::string& path : input::expand_paths(arguments.files)) {
        auto file = input::InputFile::open(path);
        if (!file) return cli::bad_input(file.error());
        const input::InputFile& input = inputs.emplace_back(std::move(file).value());
        files.push_back({input.fd(), input.name()});
        size += input.size();
    }
    if (std::ranges::any_of(inputs, has_server_events)) return check_events(arguments);
    auto opened = open_page(arguments, inputs);
    if (!opened) return cli::bad_input(opened.error());
    cli::OutputFile page = std::move(opened).value();
    Meter meter(size);
    const auto judged = judge_files(
        files, given.value(),
        [&](std::uint64_t bytes, std::uint64_t operations) { meter.show(bytes, operations); });
    meter.finish();
    if (!judged) return cli::bad_input(judged.error());
    const HistoryReport& report = judged.value();
    const auto paint = text::paint_for(STDOUT_FILENO);
    if (!page.is_standard_output())
        fmt::print("{}", arguments.json ? report_json(report) : report_text(report, paint));
    if (page) {
        const bool quiet = page.is_standard_output() || arguments.json;
        if (const auto done = write_page(arguments, inputs, files, report, page); !done)
            return cli::bad_input(done.error());
        if (!quiet) fmt::print("  timeline  {}\n", text::printable(arguments.html));
    } else if (!arguments.json && report.any(State::Violated)) {
        fmt::print(
            "  next      read the named lines, or add --html why.html to see them on a timeline\n");
    }
    if (report.clocks_differ) return ExitCode::Undecided;
    if (report.any(State::Violated)) return ExitCode::Violated;
    if (!report.inconclusive.empty()) return ExitCode::Inconclusive;
    // If nothing could be checked, the result must not look like a success.
    if (report.any(State::Undecidable) || !report.any(State::Held)) return ExitCode::Undecided;
    return ExitCode::AsExpected;
}

}  // namespace lockstep::history::command
