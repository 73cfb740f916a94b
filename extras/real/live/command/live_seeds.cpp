#include "extras/real/live/command/live_seeds.hpp"

#include "core/base/format.hpp"
#include "extras/real/episodes/command/replay.hpp"
#include "extras/real/episodes/command/telling.hpp"
#include "extras/real/live/command/live_common.hpp"
#include "extras/real/live/seeds/episode_repro.hpp"
#include "extras/real/live/seeds/merge_json.hpp"
#include "extras/real/live/seeds/runner.hpp"
#include "extras/real/live/seeds/seeds_report.hpp"
#include "extras/real/sandbox/world.hpp"
#include "harness/explore/stop_signals.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/progress.hpp"

#include <unistd.h>

namespace lockstep::real::live::command {
namespace {

using live::Runner;
using live::SeedsReport;
using real::Played;

constexpr std::size_t lines_of_one_seed = 14;
/// An error that comes this often will come in the other seeds, too.
constexpr std::size_t most_errors = 3;
/// Further kinds of failure get a repro that is not shrunk.
constexpr std::size_t kinds_shrunk = 5;

/// True for results that the report names with their seed, so that they have to repeat.
bool needs_second_run(const Subject& subject, const Played& played) {
    if (played.failed()) return !subject.knows(played.result.kind);
    return played.has_verdict() && played.result.verdict.outcome == Outcome::ServerLimit;
}

SubjectOptions subject_options(const LiveArguments& arguments) {
    const Arguments& library = arguments.library;
    const auto span = [](const std::string& text) {
        return milliseconds(episodes::checked_time(text).count());
    };
    return {.service = arguments.service,
            .adapter = library.adapter,
            .wrapper = library.wrapper,
            .server = arguments.server,
            .server_command = library.server_command,
            .server_ready = library.server_ready,
            .ttl = span(arguments.ttl),
            .patience = span(library.patience),
            .max_idle = span(library.max_idle),
            .permits = library.permits,
            .no_lease = library.no_lease,
            .read_write = library.read_write,
            .no_renewal = library.no_renewal,
            .durable = library.durable,
            .must_survive = library.must_survive,
            .workload = arguments.workload,
            .fencing = arguments.fencing,
            .expect = library.expected,
            .more_adapters = {library.more_adapters}};
}

Result<SeedsReport> begin_report(const LiveArguments& arguments) {
    if (!arguments.endpoints.empty())
        return cli::error_of("found endpoints in the settings, and --simulate; add --no-config");
    const SubjectOptions options = subject_options(arguments);
    const auto subject = subject_of(options);
    if (!subject) return subject.error();
    const episodes::SeedsArguments& exploring = arguments.exploring;
    // A settings file may have `seed`, too.
    if (arguments.library.seed && !arguments.names_seeds) {
        SeedsReport report =
            empty_report(options, subject.value(), {*arguments.library.seed, 1}, {});
        report.is_single = true;
        return report;
    }
    const harness::SeedRange all{exploring.first_seed, exploring.seeds.value_or(0)};
    if (const auto fits = cli::check_seeds(all.first, all.count); !fits) return fits.error();
    const auto shard = cli::shard_of("live", exploring.shard, all.count);
    if (!shard) return shard.error();
    return empty_report(options, subject.value(), all, shard.value());
}

void explore_seeds(SeedsReport& report, const Runner& runner,
                   const episodes::SeedsArguments& exploring) {
    harness::ExplorePlan plan;
    plan.first_seed = report.seeds.first;
    plan.seeds = report.seeds.count;
    plan.budget = episodes::checked_time(exploring.budget);
    std::size_t errors = 0;
    plan.enough = [&] {
        return errors >= most_errors || (exploring.fail_fast && report.failed() > 0);
    };
    cli::Progress progress("live");
    const harness::Exploration exploration = runner.play_all(
        plan,
        [&](std::uint64_t seed) {
            const Episode episode = drawn_episode(runner.subject, seed);
            Played played = runner.play_in_worker(episode);
            if (!needs_second_run(runner.subject, played)) return played;
            const Played second = runner.play_in_worker(episode);
            played.repeats = is_same_run(played, second);
            played.processor = played.processor + second.processor;
            return played;
        },
        [&](std::uint64_t seed, const Played& played) {
            const std::uint64_t before = report.failed();
            if (!played.result.error.empty()) ++errors;
            report.add(drawn_episode(runner.subject, seed), played);
            if (report.failed() > before) progress.count_failure();
        },
        [&](const harness::ExploreProgress& now) { progress.show(now); });
    progress.finish();
    for (const harness::GivenUp& lost : exploration.given_up)
        report.add({lost.seed, 0, {}}, Played{.result = {}, .timed_out = true});
    report.interrupted = exploration.interrupted;
    report.out_of_time = exploration.out_of_time;
}

void say_error(const SeedsReport& report) {
    if (report.error.empty()) return;
    const auto seeds = report.seeds_with("error");
    if (seeds.empty() || report.is_single) {
        episodes::live_error(cli::error_of(report.error));
        return;
    }
    episodes::live_error(
        cli::error_of(fmt::format("seed {}: {}\nfor its log, type: {}", seeds.front(), report.error,
                                  report.command_for(seeds.front()))));
}

void run_seeds(SeedsReport& report, const Runner& runner, const episodes::SeedsArguments& exploring,
               const episodes::Teller& tell) {
    explore_seeds(report, runner, exploring);
    tell(summary_text(report, tell.printing));
    std::size_t told = 0;
    for (Finding& finding : report.findings) {
        if (finding.is_expected) continue;
        const bool shrinks = !exploring.no_shrink && told < kinds_shrunk;
        episodes::work_out(
            finding, runner.workers,
            shrinks ? std::optional(episodes::checked_time(exploring.shrink_for)) : std::nullopt);
        tell.finding(finding, told++ == 0);
    }
}

void run_one_seed(SeedsReport& report, const Runner& runner, const episodes::Teller& tell) {
    const Episode episode = drawn_episode(runner.subject, report.seeds.first);
    auto played = runner.play(episode);
    report.interrupted = !played;
    if (!played) return;
    std::string stem;
    std::string doubt;
    const bool has_passed =
        played->has_verdict() && played->result.verdict.outcome == Outcome::Passed;
    if (!played->timed_out && (!has_passed || tell.printing.verbose)) {
        if (const auto folder = live_folder())
            stem = fmt::format("{}/{}-seed-{}", folder.value(), short_name_of(report.options),
                               episode.seed);
        if (const auto second = runner.play(episode, {stem}); second && played->has_verdict())
            played->repeats = is_same_run(*played, *second);
        if (played->repeats == false)
            doubt =
                doubt_about(runner.workers, EpisodeRepro(report.options, runner.subject, episode));
    }
    report.add(episode, *played);
    const EpisodeResult& result = played->result;
    tell(tell.printing.verbose ? whole_story_text(result.story)
                               : story_text(result.story, lines_of_one_seed));
    tell(summary_text(report, tell.printing));
    if (played->has_verdict()) tell(labelled("digest", digest_text(result.digest)));
    tell(labelled("details", result.verdict.details) + labelled("warning", doubt) +
         files_text(stem, tell.printing.verbose));
    for (Finding& finding : report.findings) {
        finding.stem = stem;
        finding.doubt = doubt;
        if (!finding.is_expected && doubt.empty())
            tell(labelled("shrink", fmt::format("{} --first-seed {} --seeds 1", report.command,
                                                episode.seed)));
    }
}

}  // namespace

bool draws_episodes(const LiveArguments& arguments) {
    const Arguments& library = arguments.library;
    if (!library.simulate || arguments.names_fault) return false;
    return arguments.names_seeds ||
           (library.situations.empty() && (library.seed || arguments.exploring.seeds));
}

ExitCode live_seeds(const LiveArguments& arguments) {
    const Arguments& library = arguments.library;
    const episodes::SeedsArguments& exploring = arguments.exploring;
    auto begun = begin_report(arguments);
    if (!begun) return episodes::live_error(begun.error());
    SeedsReport& report = begun.value();
    auto files = episodes::ReportFiles::open(library.json, library.junit);
    if (!files) return episodes::live_error(files.error());

    const harness::StopSignals signals;
    const episodes::Teller tell{text::printing_for(STDOUT_FILENO, exploring.verbose),
                                library.json == "-" || library.junit == "-"};
    Runner runner{report.subject,
                  {cli::jobs_of(exploring.jobs), episodes::checked_time(exploring.watchdog)}};
    const auto work = runner.workers.make_folder();
    report.error = work ? sandbox::why_unavailable() : work.error().message;
    if (report.error.empty())
        report.error = survey(runner.subject, runner.workers).error_or(Error{}).message;
    report.subject = runner.subject;
    report.interrupted = harness::StopSignals::caught();
    if (report.interrupted)
        report.error.clear();
    else if (report.error.empty() && report.is_single)
        run_one_seed(report, runner, tell);
    else if (report.error.empty())
        run_seeds(report, runner, exploring, tell);
    say_error(report);
    return files.value().write(report);
}

ExitCode replay_programs(const repro::command::ReplayArguments& arguments) {
    EpisodeRepro repro;
    return episodes::replay_episode(arguments, repro);
}

ExitCode shrink_programs(const repro::command::ShrinkArguments& arguments) {
    return episodes::shrink_episode(arguments, std::make_shared<EpisodeRepro>());
}

ExitCode merge_seeds(const gate::command::MergeArguments& arguments) {
    if (!arguments.out.empty() || !arguments.rates.empty())
        return cli::bad_input(
            cli::error_of("--out and --rates are only for the results of `explore`"));
    auto merged = merged_report(arguments.directories, arguments.partial);
    if (!merged) return cli::bad_input(merged.error());
    const SeedsReport& report = merged.value();
    auto files =
        episodes::ReportFiles::open(arguments.json, arguments.junit, arguments.directories);
    if (!files) return cli::bad_input(files.error());
    const episodes::Teller tell{text::printing_for(STDOUT_FILENO, arguments.verbose),
                                arguments.json == "-" || arguments.junit == "-"};
    tell(summary_text(report, tell.printing));
    std::size_t told = 0;
    for (const Finding& finding : report.findings)
        if (!finding.is_expected) tell.finding(finding, told++ == 0);
    say_error(report);
    return files.value().write(report);
}

}  // namespace lockstep::real::live::command
