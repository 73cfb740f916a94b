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

namespace lockstep::cli {
namespace {

struct FaultCase {
    const char* title;
    live::FaultKind fault;
    live::Aim aim;
};
constexpr std::array<FaultCase, 8> cases{{
    {"no faults", live::FaultKind::None, live::Aim::Leader},
    {"leader paused", live::FaultKind::Pause, live::Aim::Leader},
    {"leader killed", live::FaultKind::CrashKill, live::Aim::Leader},
    {"leader cut off", live::FaultKind::Cut, live::Aim::Leader},
    {"leader slow", live::FaultKind::Delay, live::Aim::Leader},
    {"holder paused", live::FaultKind::Pause, live::Aim::Holder},
    {"holder killed", live::FaultKind::CrashKill, live::Aim::Holder},
    {"holder cut off", live::FaultKind::Cut, live::Aim::Holder},
}};

using Cells = std::vector<harness::Table::Cell>;

harness::Table::Cell cell_of(const live::Score& score) {
    const auto tone = score.bad_runs() > 0            ? harness::Tone::Bad
                      : score.inconclusive_runs() > 0 ? harness::Tone::Warn
                                                      : harness::Tone::Good;
    return {score.worst(), tone};
}

std::string markdown_of(const std::vector<Cells>& rows) {
    std::string out;
    for (const Cells& row : rows) {
        std::vector<std::string> cells;
        for (const auto& cell : row)
            cells.push_back(cell.tone == harness::Tone::Bad ? "**" + cell.text + "**" : cell.text);
        out += out.empty() ? harness::markdown_head(cells) : harness::markdown_row(cells);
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
    live::Score score;
    live::TestResult last;
};

Result<Runs> test(const LiveArguments& arguments, const live::Service& service,
                  const std::string& program, const FaultCase& fault_case,
                  const live::TestOptions& options) {
    const std::uint64_t count = arguments.runs.value_or(3);
    std::string name = fmt::format("{}-{}", service.name, fault_case.title);
    std::replace(name.begin(), name.end(), ' ', '-');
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
        (void)live::write_timeline(runs.last.history, runs.last.report);
        runs.score.add(runs.last);
    }
    return runs;
}

}  // namespace

ExitCode live_table(const LiveArguments& arguments, live::TestOptions options) {
    OutputFile markdown("--markdown", arguments.markdown);
    if (const auto error = markdown.check()) return live_error(*error);
    const std::string no_networks = arguments.library.simulate ? "" : live::why_no_networks();
    if (!no_networks.empty())
        fmt::print(stderr, "live: skipping cuts and delays: {}\n", no_networks);
    // One row for each case, and one for its models.
    std::vector<Cells> rows{{{""}}};
    for (const FaultCase& fault_case : cases) {
        rows.push_back({{fault_case.title}});
        if (arguments.against_model) rows.push_back({{"- in the model"}});
    }
    live::Score all;
    std::optional<Error> failure;
    for (const live::Service& service : live::services()) {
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
        live::TestResult real;
        auto row = rows.begin();
        for (const FaultCase& fault_case : cases) {
            if (failure || harness::StopSignals::caught()) break;
            options.fault = fault_case.fault;
            options.aim = fault_case.aim;
            options.fault_for = {};
            ++row;
            if (!live::needs_networks(fault_case.fault) || no_networks.empty()) {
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
            const auto model = run_live_model(
                service.name, live::with_strong_fault(options, service.takeover), real);
            if (model) (++row)->back() = cell_of(model.value().score);
            if (!model) failure = model.error();
        }
    }
    if (all.runs() == 0) return live_error(failure.value_or(Error{"no service was tested", {}}));
    const bool quiet = markdown.is_standard_output();
    if (markdown) markdown.write(markdown_of(rows));
    const std::string why = markdown.close();
    if (!quiet) {
        harness::Table table(std::vector(rows.front().size(), harness::Table::Align::Left));
        for (const Cells& one : rows) table.row(one);
        fmt::print("{}\n{}\nHistories and timelines are in .lockstep/live\n",
                   table.text(harness::paint_for(STDOUT_FILENO), ""), all.agreement());
        if (arguments.library.simulate) fmt::print("{}", how_to_repeat(arguments));
    }
    if (!why.empty()) return live_error({why, {}});
    return failure ? live_error(*failure) : live_code(all);
}

}  // namespace lockstep::cli
