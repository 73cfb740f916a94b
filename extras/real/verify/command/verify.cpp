#include "extras/real/verify/command/verify.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/episodes/command/replay.hpp"
#include "extras/real/episodes/command/telling.hpp"
#include "extras/real/episodes/keys.hpp"
#include "extras/real/sandbox/world.hpp"
#include "extras/real/verify/results/application_repro.hpp"
#include "extras/real/verify/run/play.hpp"
#include "extras/real/verify/run/subject.hpp"
#include "extras/real/verify/search/search.hpp"
#include "harness/explore/stop_signals.hpp"
#include "support/text/lengths.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/progress.hpp"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <span>
#include <tuple>
#include <unistd.h>
#include <utility>

namespace lockstep::real::verify::command {
namespace {

constexpr std::size_t most_stories = 5;
/// A search that needs less processor time gets no advice on how to shorten it.
constexpr Duration long_search = seconds(300);
/// The minimum time between two "Waiting for a late recovery" notices. Without this limit, every
/// run could print the notice.
constexpr std::chrono::seconds between_notices{60};

/// Returns the same command with a higher limit. It repeats the runs so far, and then goes on.
std::string command_to_go_on(const Report& report, const VerifyArguments& arguments) {
    const episodes::SeedsArguments& exploring = arguments.exploring;
    std::string command = report.command;
    const auto add = [&](const char* name, std::uint64_t value, std::uint64_t usual) {
        if (value != usual) command += fmt::format(" {} {}", name, value);
    };
    add("--seeds", exploring.seeds.value_or(0), usual_seeds);
    add("--first-seed", exploring.first_seed, 1);
    add("--max-faults", arguments.most_faults, VerifyArguments().most_faults);
    if (arguments.keeps_going) command += " --keep-going";
    if (report.shard) command += " --shard " + to_string(*report.shard);
    const Duration watchdog = milliseconds(episodes::checked_time(exploring.watchdog).count());
    if (!numbers_with(report.cases, "timed-out").empty() ||
        (report.failures_cut_short() > 0 && !report.out_of_time && !report.interrupted))
        command += " --watchdog " + option_text(watchdog * 4);
    else if (exploring.watchdog != episodes::SeedsArguments().watchdog)
        command += " --watchdog " + option_text(watchdog);
    // A failure that was cut short may have come after that many runs.
    if (report.exit_code() == harness::ExitCode::Undecided)
        return fmt::format(
            "{} --max-runs {}", command,
            std::max(report.runs_for_verdict, report.lacks_only_runs() ? 0 : 2 * report.runs()));
    const Coverage& coverage = report.coverage;
    const std::uint64_t of_first_parts = coverage[Part::Likeliest].left +
                                         coverage[Part::Infrastructure].left +
                                         coverage[Part::Groups].left;
    const std::uint64_t runs = 2 * (report.runs() + of_first_parts) + usual_runs_of_rest;
    return fmt::format("{} --max-runs {}", command, (runs + 99) / 100 * 100);
}

Result<Options> options_of(const VerifyArguments& arguments) {
    Options options = arguments.subject;
    options.servers = joined(arguments.servers, " ");
    options.stop_after = milliseconds(episodes::checked_time(arguments.stop_after).count());
    options.longest_pause = milliseconds(episodes::checked_time(arguments.longest_pause).count());
    if (options.workers.empty() || options.check.empty())
        return cli::error_of(
            fmt::format("found no {}; expected a command such as: lockstep verify redis "
                        "--worker ./worker --copies 2 --check ./check",
                        options.workers.empty() ? "--worker" : "--check"));
    if (arguments.services.size() > 1 || std::ranges::contains(arguments.services, ""))
        return cli::error_of(
            "--service: found several commands, or an empty one; expected one, such as --service "
            "./server. Start any other service with --server-command");
    options.service = joined(arguments.services, "");
    for (const auto& [name, text, limit] :
         {std::tuple("--longest-outage", &arguments.longest_outage, &options.longest_outage),
          {"--clock-error", &arguments.clock_error, &options.clock_error},
          {"--longest-recovery", &arguments.longest_recovery, &options.longest_recovery}}) {
        if (text->empty()) continue;
        const auto span = cli::parse_wall_time(name, *text);
        if (!span && *text != "0" && text::read_length(*text) != Duration()) return span.error();
        *limit = span ? milliseconds(span.value().count()) : Duration();
    }
    return options;
}

/// Prints the failures, and then those that were set aside. `prepare` gets each before it is told.
void tell_findings(Report& report, const episodes::Teller& tell,
                   const std::function<void(Finding&)>& prepare) {
    std::uint64_t untold = report.failed();
    for (Finding& finding :
         std::span(report.findings).first(std::min(report.findings.size(), most_stories))) {
        prepare(finding);
        tell.finding(finding, true);
        untold -= finding.runs.size();
        if (finding.runs.size() > 1)
            tell(
                labelled("times", fmt::format("{} cases failed in this way", finding.runs.size())));
    }
    if (untold > 0)
        tell(
            fmt::format("\nNot shown: {} more of the different failures, in {} of the cases. "
                        "--json lists all.\n",
                        report.findings.size() - most_stories, untold));
    for (Finding& finding : report.set_aside) {
        prepare(finding);
        tell.finding(finding, report.findings.empty());
    }
}

void play_batch(Runner runner, const Batch& batch) {
    using std::chrono::milliseconds;
    if (batch.takes_turns) runner.workers.jobs = 1;
    runner.workers.on_wait = batch.on_wait;
    runner.workers.deadline = batch.deadline;
    bool wants_more = true;
    harness::ExplorePlan plan{
        .first_seed = 0, .seeds = batch.episodes.size(), .enough = [&] { return !wants_more; }};
    if (batch.deadline)
        plan.budget = std::max(
            std::chrono::ceil<milliseconds>(*batch.deadline - std::chrono::steady_clock::now()),
            milliseconds(1));
    const RunnerOf<Subject, WatchedEpisode, RunResult> watcher{runner.subject, runner.workers};
    // An aborted run may still leave its file, which the next batch must not take for its own.
    const auto began = std::chrono::steady_clock::now().time_since_epoch().count();
    const auto failure_file = [&](std::uint64_t i) {
        return runner.workers.folder / fmt::format("failure-{}-{}", began, i);
    };
    const harness::Exploration exploration = runner.play_all(
        plan,
        [&](std::uint64_t i) {
            return watcher.play_in_worker({batch.episodes[i], failure_file(i)});
        },
        [&](std::uint64_t i, Played played) {
            wants_more = wants_more && batch.take(i, std::move(played));
        });
    for (const harness::GivenUp& lost : exploration.given_up)
        batch.take(lost.seed, {.result = {}, .timed_out = true});
    for (std::size_t i = 0; i < batch.episodes.size(); ++i)
        if (auto failure = take_failure(failure_file(i))) batch.on_failure(i, *std::move(failure));
}

Player player_of(const Runner& runner) {
    const auto difference_in = [&](const Episode& episode) {
        return runner.workers.difference_in(
            runner.subject.setup.secrets(), [&](const KeptFiles& kept) {
                const auto played = runner.play(episode, kept);
                return played ? std::optional(played->common()) : std::nullopt;
            });
    };
    return {[&](const Batch& batch) { play_batch(runner, batch); }, difference_in};
}

void search(Report& report, Runner& runner, const VerifyArguments& arguments) {
    const episodes::SeedsArguments& exploring = arguments.exploring;
    cli::Progress progress("verify");
    text::StatusLine line;
    bool is_waiting = false;
    const auto show = [&](const std::string& stage, const harness::ExploreProgress& now) {
        if (stage.empty() && !is_waiting) return progress.show(now);
        if (line.due())
            line.show(
                fmt::format("verify: run {}: {}", now.done + 1,
                            is_waiting ? "it has failed; waiting for a late recovery" : stage));
    };
    auto quiet_until = std::chrono::steady_clock::now();
    runner.workers.on_notice = [&](const std::string& notice) {
        const auto now = std::chrono::steady_clock::now();
        const bool was_waiting = std::exchange(is_waiting, !notice.empty());
        if (!is_waiting || was_waiting || now < quiet_until) return;
        quiet_until = now + between_notices;
        progress.finish();
        line.finish();
        fmt::print(stderr, "verify: {}\n", text::printable(notice));
    };
    const auto estimate = [&](std::uint64_t runs, Duration processor) {
        if (processor < long_search || runs <= most_runs_of_first_part || !exploring.budget.empty())
            return;
        progress.finish();
        line.finish();
        fmt::print(stderr,
                   "verify: this search plans {} runs, and about {} processor minutes. --max-runs "
                   "{} tries only the most promising cases, and --shard 1/4 a quarter of all\n",
                   text::grouped(runs), processor.ns / seconds(60).ns, most_runs_of_first_part);
    };
    verify::search(report, runner.subject, player_of(runner),
                   {arguments.most_runs,
                    episodes::checked_time(exploring.budget),
                    {exploring.first_seed, exploring.seeds.value_or(0)},
                    arguments.most_faults,
                    arguments.keeps_going,
                    show,
                    estimate});
    runner.workers.on_notice = nullptr;
    progress.finish();
    line.finish();
    if (report.coverage.all().left > 0 || !report.coverage.is_listed ||
        report.exit_code() == harness::ExitCode::Undecided)
        report.coverage.go_on = command_to_go_on(report, arguments);
}

}  // namespace

harness::ExitCode run_verify(const VerifyArguments& arguments) {
    const episodes::SeedsArguments& exploring = arguments.exploring;
    const auto fail = [](const Error& error) { return episodes::live_error(error, "verify"); };
    const auto options = options_of(arguments);
    const auto subject = options ? subject_of(options.value()) : options.error();
    if (!subject) return fail(subject.error());
    if (const auto fits = cli::check_seeds(exploring.first_seed,
                                           std::max<std::uint64_t>(1, exploring.seeds.value_or(0)));
        !fits)
        return fail(fits.error());
    const auto shard = cli::shard_of("verify", exploring.shard, UINT32_MAX);
    if (!shard) return fail(shard.error());
    auto files = episodes::ReportFiles::open(arguments.json, arguments.junit);
    if (!files) return fail(files.error());

    const harness::StopSignals signals;
    Report report = empty_report(subject.value(), shard.value());
    Runner runner{subject.value(),
                  {cli::jobs_of(exploring.jobs), episodes::checked_time(exploring.watchdog)}};
    const auto work = runner.workers.make_folder();
    report.error = work ? sandbox::why_unavailable() : work.error().message;
    if (report.error.empty()) search(report, runner, arguments);
    report.interrupted = report.interrupted || harness::StopSignals::caught();
    if (report.interrupted) report.error.clear();
    // The details of a run that does not repeat have this warning already.
    if (const std::string rdrand = sandbox::warning_of_rdrand();
        !rdrand.empty() && !report.doubt.contains(rdrand))
        report.warnings.insert(rdrand);
    if (report.takes_turns) runner.workers.jobs = 1;
    const episodes::Teller tell{text::printing_for(STDOUT_FILENO, exploring.verbose),
                                arguments.json == "-" || arguments.junit == "-"};
    if (report.error.empty() || !report.cases.empty()) tell(summary_text(report, tell.printing));
    tell_findings(report, tell, [&](Finding& finding) {
        episodes::work_out(finding, runner.workers,
                           exploring.no_shrink
                               ? std::nullopt
                               : std::optional(episodes::checked_time(exploring.shrink_for)));
    });
    if (!report.error.empty()) fail(cli::error_of(report.error));
    return files.value().write(report);
}

bool merges_searches(const gate::command::MergeArguments& arguments) {
    std::error_code unknown;
    return arguments.out.empty() && arguments.rates.empty() &&
           std::ranges::any_of(arguments.directories, [&](const std::string& path) {
               return std::filesystem::is_regular_file(path, unknown) && is_report(path);
           });
}

harness::ExitCode merge_searches(const gate::command::MergeArguments& arguments) {
    auto merged = merged_report(arguments.directories, arguments.partial);
    if (!merged) return cli::bad_input(merged.error());
    Report& report = merged.value();
    auto files =
        episodes::ReportFiles::open(arguments.json, arguments.junit, arguments.directories);
    if (!files) return cli::bad_input(files.error());
    const episodes::Teller tell{text::printing_for(STDOUT_FILENO, arguments.verbose),
                                arguments.json == "-" || arguments.junit == "-"};
    tell(summary_text(report, tell.printing));
    tell_findings(report, tell, [](Finding&) {});
    if (!report.error.empty()) episodes::live_error(cli::error_of(report.error), "verify");
    return files.value().write(report);
}

bool replays_application(const repro::command::ReplayArguments& arguments) {
    return is_application_repro(arguments.file);
}

harness::ExitCode replay_application(const repro::command::ReplayArguments& arguments) {
    ApplicationRepro repro;
    return episodes::replay_episode(arguments, repro);
}

bool shrinks_application(const repro::command::ShrinkArguments& arguments) {
    return is_application_repro(cli::path_of(arguments.scenario));
}

harness::ExitCode shrink_application(const repro::command::ShrinkArguments& arguments) {
    return episodes::shrink_episode(arguments, std::make_shared<ApplicationRepro>());
}

}  // namespace lockstep::real::verify::command
