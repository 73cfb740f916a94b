#include "core/base/format.hpp"
#include "extras/real/live/command/live_common.hpp"
#include "extras/real/live/command/live_own.hpp"
#include "extras/real/live/own/merged_history.hpp"
#include "extras/real/live/own/strength.hpp"
#include "extras/real/live/real/network.hpp"
#include "harness/explore/stop_signals.hpp"
#include "support/text/markdown.hpp"
#include "support/text/text.hpp"
#include "tools/cli/output.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::real::live::command {
namespace {

struct FaultCase {
    const char* title;
    FaultKind fault;
    Aim aim;
};
constexpr std::array<FaultCase, 8> cases{{
    {"no faults", FaultKind::None, Aim::Leader},
    {"leader paused", FaultKind::Pause, Aim::Leader},
    {"leader killed", FaultKind::CrashKill, Aim::Leader},
    {"leader cut off", FaultKind::Cut, Aim::Leader},
    {"leader slow", FaultKind::Delay, Aim::Leader},
    {"holder paused", FaultKind::Pause, Aim::Holder},
    {"holder killed", FaultKind::CrashKill, Aim::Holder},
    {"holder cut off", FaultKind::Cut, Aim::Holder},
}};

using Cells = std::vector<text::Table::Cell>;

text::Table::Cell cell_of(const Score& score) {
    const auto tone = score.bad_runs() > 0            ? text::Tone::Bad
                      : score.inconclusive_runs() > 0 ? text::Tone::Warn
                                                      : text::Tone::Good;
    return {score.worst(), tone};
}

std::string markdown_of(const std::vector<Cells>& rows) {
    std::string out;
    for (const Cells& row : rows) {
        std::vector<std::string> cells;
        for (const auto& cell : row)
            cells.push_back(cell.tone == text::Tone::Bad ? "**" + cell.text + "**" : cell.text);
        out += out.empty() ? text::markdown_head(cells) : text::markdown_row(cells);
    }
    return out;
}

std::string how_to_repeat(LiveArguments arguments) {
    arguments.service = "SERVICE";
    arguments.faults = "NAME";
    arguments.aim = "WHO";
    arguments.fault_for.clear();  // the table chooses it
    if (arguments.run_for.empty()) arguments.run_for = table_run_for;
    return fmt::format(
        "Each further run of a cell has the next seed. To see the first again:\n  {}\n",
        scripted_command(arguments, arguments.library.seed.value_or(1)));
}

/// The runs of one service in one case.
struct Runs {
    Score score;
    TestResult last;
};

Result<Runs> test(const LiveArguments& arguments, const Service& service,
                  const std::string& program, const FaultCase& fault_case,
                  const TestOptions& options) {
    const std::uint64_t count = arguments.runs.value_or(3);
    std::string name = fmt::format("{}-{}", service.name, fault_case.title);
    std::ranges::replace(name, ' ', '-');
    Runs runs;
    for (std::uint64_t run = 1; run <= count && !harness::StopSignals::caught(); ++run) {
        fmt::print(stderr, "live: {}, {}, run {} of {}\n", service.name, fault_case.title, run,
                   count);
        const auto history = new_live_history(name);
        if (!history) return history.error();
        auto result = run_own_test(arguments, {&service, program}, options, run, history.value());
        if (!result) return result.error();
        runs.last = std::move(result).value();
        fmt::print(stderr, "{}", sandbox_warnings(runs.last));
        (void)write_timeline(runs.last.history, runs.last.report);
        runs.score.add(runs.last);
    }
    return runs;
}

}  // namespace

ExitCode live_table(const LiveArguments& arguments, TestOptions options) {
    cli::OutputFile markdown("--markdown", arguments.markdown);
    if (const auto checked = markdown.check(); !checked)
        return episodes::live_error(checked.error());
    const std::string no_networks = arguments.library.simulate ? "" : why_no_networks();
    if (!no_networks.empty())
        fmt::print(stderr, "live: skipping cuts and delays: {}\n", no_networks);
    // One row for each case, and one for its models.
    std::vector<Cells> rows{{{""}}};
    for (const FaultCase& fault_case : cases) {
        rows.push_back({{fault_case.title}});
        if (arguments.against_model) rows.push_back({{"- in the model"}});
    }
    Score all;
    std::optional<Error> failure;
    for (const Service& service : services()) {
        const auto program = installed(service.servers->program);
        if (service.reach == nullptr || !program) {
            fmt::print(
                stderr, "live: skipping {}: {}\n", service.name,
                program ? "this program was built without a client for it"
                        : fmt::format("it is not installed. Type: {}", service.servers->install));
            continue;
        }
        for (Cells& row : rows) row.push_back({"not exercised"});
        rows.front().back().text = service.name;
        TestResult real;
        auto row = rows.begin();
        for (const FaultCase& fault_case : cases) {
            if (failure || harness::StopSignals::caught()) break;
            options.fault = fault_case.fault;
            options.aim = fault_case.aim;
            options.fault_for = {};
            ++row;
            if (!needs_networks(fault_case.fault) || no_networks.empty()) {
                const auto runs = test(arguments, service, *program, fault_case, options);
                if (!runs) {
                    failure = runs.error();
                    break;
                }
                const auto& [score, last] = runs.value();
                if (score.runs() == 0) break;  // after Ctrl-C
                rows.front().back().text = last.version;
                row->back() = cell_of(score);
                all.add(score);
                real = last;
            }
            if (!arguments.against_model) continue;
            const auto model =
                run_live_model(service.name, with_strong_fault(options, service.takeover), real);
            if (model) (++row)->back() = cell_of(model.value().score);
            if (!model) failure = model.error();
        }
    }
    if (all.runs() == 0)
        return episodes::live_error(failure.value_or(Error{"no service was tested", {}}));
    const bool quiet = markdown.is_standard_output();
    if (markdown) markdown.write(markdown_of(rows));
    const std::string why = markdown.close();
    if (!quiet) {
        text::Table table(std::vector(rows.front().size(), text::Table::Align::Left));
        for (const Cells& one : rows) table.row(one);
        fmt::print("{}\n{}\nHistories and timelines are in .lockstep/live\n",
                   table.text(text::paint_for(STDOUT_FILENO), ""), all.agreement());
        if (arguments.library.simulate) fmt::print("{}", how_to_repeat(arguments));
    }
    if (!why.empty()) return episodes::live_error({why, {}});
    return failure ? episodes::live_error(*failure) : live_code(all);
}

}  // namespace lockstep::real::live::command
