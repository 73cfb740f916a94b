#include "tools/live/command/seed_runs.hpp"

#include "core/base/format.hpp"
#include "harness/explore/stop_signals.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/progress.hpp"
#include "tools/live/command/live_common.hpp"
#include "tools/repro/command/shrink_progress.hpp"
#include "tools/verify/search/report.hpp"

#include <cstdio>
#include <utility>

namespace lockstep::cli {
namespace {

using adapter::Played;
using adapter::Runner;
using adapter::SeedsReport;

/// An error that comes this often will come in the other seeds, too.
constexpr std::size_t most_errors = 3;
/// Further kinds of failure get a repro that is not shrunk.
constexpr std::size_t kinds_shrunk = 5;

/// True for results that the report names with their seed, so that they have to repeat.
bool needs_second_run(const adapter::Subject& subject, const Played& played) {
    if (played.failed()) return !subject.knows(played.result.kind);
    return played.has_verdict() && played.result.verdict.outcome == adapter::Outcome::ServerLimit;
}

}  // namespace

std::chrono::milliseconds checked_time(const std::string& text) {
    return text.empty() ? std::chrono::milliseconds(0) : parse_wall_time("", text).value();
}

void explore_seeds(SeedsReport& report, const Runner& runner, const SeedsArguments& exploring,
                   const std::function<Played(std::uint64_t)>& play) {
    harness::ExplorePlan plan;
    plan.first_seed = report.seeds.first;
    plan.seeds = report.seeds.count;
    plan.budget = checked_time(exploring.budget);
    std::size_t errors = 0;
    plan.enough = [&] {
        return errors >= most_errors || (exploring.fail_fast && report.failed() > 0);
    };
    Progress progress("live");
    const harness::Exploration exploration = runner.play_all(
        plan,
        [&](std::uint64_t seed) {
            Played played = play(seed);
            if (!needs_second_run(runner.subject, played)) return played;
            const Played second = runner.play_in_worker({played.episode});
            played.repeats = is_same_run(played, second);
            played.processor = played.processor + second.processor;
            return played;
        },
        [&](std::uint64_t seed, Played played) {
            const std::uint64_t before = report.failed();
            if (!played.result.error.empty()) ++errors;
            report.add(seed, std::move(played));
            if (report.failed() > before) progress.count_failure();
        },
        [&](const harness::ExploreProgress& now) { progress.show(now); });
    progress.finish();
    for (const harness::GivenUp& lost : exploration.given_up)
        report.add(lost.seed, Played{.result = {}, .timed_out = true});
    report.interrupted = exploration.interrupted;
    report.out_of_time = exploration.out_of_time;
}

void Teller::operator()(const std::string& text) const {
    if (!is_quiet) fmt::print("{}", text);
    std::fflush(stdout);
}

void Teller::summary(SeedsReport& report) const {
    if (!report.subject.application) return (*this)(adapter::summary_text(report, printing));
    report.gaps = verify::gaps_of(report);
    (*this)(verify::summary_text(report, printing));
}

void Teller::finding(const adapter::Finding& one, bool is_first) const {
    (*this)("\n" + (is_first || printing.verbose ? finding_text(one, printing)
                                                 : brief_finding_text(one, printing)));
}

void tell_results(SeedsReport& report, const Runner& runner, const SeedsArguments& exploring,
                  const Teller& tell) {
    tell.summary(report);
    std::size_t told = 0;
    for (adapter::Finding& finding : report.findings) {
        if (finding.is_expected) continue;
        const bool shrinks = !exploring.no_shrink && told < kinds_shrunk;
        if (!harness::StopSignals::caught())
            work_out(finding, runner, report.options,
                     shrinks ? std::optional(checked_time(exploring.shrink_for)) : std::nullopt,
                     {".lockstep/repros"});
        tell.finding(finding, told++ == 0);
    }
}

void say_error(const SeedsReport& report) {
    if (report.error.empty()) return;
    if (report.subject.application) {
        live_error(error_of(report.error), "verify");
        return;
    }
    const auto seeds = report.seeds_with("error");
    if (seeds.empty() || report.is_single) {
        live_error(error_of(report.error));
        return;
    }
    live_error(error_of(fmt::format("seed {}: {}\nfor its log, type: {}", seeds.front(),
                                    report.error, report.command_for(seeds.front()))));
}

void work_out(adapter::Finding& finding, const Runner& runner,
              const adapter::SubjectOptions& options,
              std::optional<std::chrono::milliseconds> budget, const adapter::ReproPlace& place) {
    ShrinkProgress progress;
    harness::ShrinkOptions shrinking;
    shrinking.budget = budget.value_or(shrinking.budget);
    shrinking.stop = harness::StopSignals::caught;
    harness::ShrinkProgress last;
    shrinking.on_progress = [&](const harness::ShrinkProgress& now) { last = now; };
    // The runs that explain the failure, and the replay of its repro, take time, too.
    Runner watched = runner;
    if (budget) watched.on_wait = [&] { progress.show(last); };
    adapter::work_out(finding, watched, options, budget ? &shrinking : nullptr, place);
    progress.finish();
}

Result<ReportFiles> ReportFiles::open(const std::string& json, const std::string& junit) {
    if (!json.empty() && (json == junit || same_file(json, junit)))
        return error_of("--json and --junit name the same file; expected two");
    auto first = OutputFile::open("--json", json);
    if (!first) return first.error();
    auto second = OutputFile::open("--junit", junit);
    if (!second) return second.error();
    return ReportFiles{std::move(first).value(), std::move(second).value()};
}

ExitCode ReportFiles::write(const SeedsReport& report) {
    if (json) json.write(report_json(report));
    if (junit) junit.write(report_junit(report));
    for (OutputFile* file : {&json, &junit})
        if (const std::string why = *file ? file->close() : ""; !why.empty())
            return bad_input(error_of(why));
    return report.exit_code();
}

}  // namespace lockstep::cli
