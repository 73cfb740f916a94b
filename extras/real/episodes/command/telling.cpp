#include "extras/real/episodes/command/telling.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "harness/explore/stop_signals.hpp"
#include "tools/cli/input.hpp"
#include "tools/repro/command/shrink_progress.hpp"

#include <cstdio>
#include <sstream>

namespace lockstep::real::episodes {

std::chrono::milliseconds checked_time(const std::string& text) {
    return text.empty() ? std::chrono::milliseconds(0) : cli::parse_wall_time("", text).value();
}

harness::ExitCode live_error(const Error& error, const char* command) {
    if (harness::StopSignals::caught()) return harness::ExitCode::Undecided;
    std::istringstream lines(error.message);
    for (std::string line; std::getline(lines, line);)
        fmt::print(stderr, "{}: {}{}\n", command, error.file.empty() ? "" : error.file + ": ",
                   text::printable(line));
    return is_own_bug(error.message) ? harness::ExitCode::Inconclusive
                                     : harness::ExitCode::BadInput;
}

void Teller::operator()(const std::string& text) const {
    if (!is_quiet) fmt::print("{}", text);
    std::fflush(stdout);
}

void Teller::finding(const Finding& one, bool has_story) const {
    (*this)("\n" + (has_story || printing.verbose ? finding_text(one, printing)
                                                  : brief_finding_text(one, printing)));
}

void work_out(Finding& finding, Workers workers, std::optional<std::chrono::milliseconds> budget,
              const ReproPlace& place) {
    repro::command::ShrinkProgress progress;
    repro::ShrinkOptions shrinking;
    shrinking.budget = budget.value_or(shrinking.budget);
    shrinking.stop = harness::StopSignals::caught;
    repro::ShrinkProgress last;
    shrinking.on_progress = [&](const repro::ShrinkProgress& now) { last = now; };
    // The runs that explain the failure, and the replay of its repro, take time, too.
    if (budget) workers.on_wait = [&] { progress.show(last); };
    real::work_out(finding, workers, budget ? &shrinking : nullptr, place);
    progress.finish();
}

Result<ReportFiles> ReportFiles::open(const std::string& json, const std::string& junit,
                                      const std::vector<std::string>& inputs) {
    ReportFiles files{{"--json", json}, {"--junit", junit}};
    if (const auto checked = cli::check_outputs({&files.json, &files.junit}, inputs); !checked)
        return checked.error();
    return files;
}

harness::ExitCode ReportFiles::close(harness::ExitCode code) {
    return cli::close_outputs({&json, &junit}) ? code : harness::ExitCode::BadInput;
}

}  // namespace lockstep::real::episodes
