#include "tools/live/command/live_seeds.hpp"

#include "core/base/format.hpp"
#include "harness/explore/stop_signals.hpp"
#include "tools/cli/input.hpp"
#include "tools/live/command/live_common.hpp"
#include "tools/live/command/seed_runs.hpp"
#include "tools/live/seeds/episode_repro.hpp"
#include "tools/live/seeds/merge_json.hpp"
#include "tools/live/seeds/seeds_report.hpp"
#include "tools/sandbox/world.hpp"

#include <algorithm>
#include <cstdio>
#include <unistd.h>
#include <utility>

namespace lockstep::cli {
namespace {

using adapter::Played;
using adapter::Runner;
using adapter::SeedsReport;

constexpr std::size_t lines_of_one_seed = 14;

adapter::SubjectOptions subject_options(const LiveArguments& arguments) {
    const adapter::Arguments& library = arguments.library;
    const auto span = [](const std::string& text) {
        return milliseconds(checked_time(text).count());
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
        return error_of("found endpoints in the settings, and --simulate; add --no-config");
    const adapter::SubjectOptions options = subject_options(arguments);
    const auto subject = adapter::subject_of(options);
    if (!subject) return subject.error();
    const SeedsArguments& exploring = arguments.exploring;
    // A settings file may have `seed`, too.
    if (arguments.library.seed && !arguments.names_seeds) {
        SeedsReport report =
            empty_report(options, subject.value(), {*arguments.library.seed, 1}, {});
        report.is_single = true;
        return report;
    }
    const harness::SeedRange all{exploring.first_seed, exploring.seeds.value_or(0)};
    if (const auto fits = check_seeds(all.first, all.count); !fits) return fits.error();
    const auto shard = shard_of("live", exploring.shard, all.count);
    if (!shard) return shard.error();
    return empty_report(options, subject.value(), all, shard.value());
}

void run_seeds(SeedsReport& report, const Runner& runner, const SeedsArguments& exploring,
               const Teller& tell) {
    const auto play = [&](std::uint64_t seed) {
        const adapter::Episode episode = adapter::drawn_episode(runner.subject, seed);
        Played played = runner.play_in_worker({episode});
        played.episode = episode;
        return played;
    };
    explore_seeds(report, runner, exploring, play);
    tell_results(report, runner, exploring, tell);
}

void run_one_seed(SeedsReport& report, const Runner& runner, const Teller& tell) {
    const adapter::Episode episode = adapter::drawn_episode(runner.subject, report.seeds.first);
    auto played = runner.play({episode});
    report.interrupted = !played;
    if (!played) return;
    std::string stem;
    std::string doubt;
    const bool has_passed =
        played->has_verdict() && played->result.verdict.outcome == adapter::Outcome::Passed;
    if (!played->timed_out && (!has_passed || tell.printing.verbose)) {
        if (const auto folder = live_folder())
            stem = fmt::format("{}/{}-seed-{}", folder.value(), short_name_of(report.options),
                               episode.seed);
        if (const auto second = runner.play({episode, stem}); second && played->has_verdict())
            played->repeats = is_same_run(*played, *second);
        if (played->repeats == false) doubt = doubt_about(runner, episode);
    }
    report.add(episode, *played);
    const adapter::EpisodeResult& result = played->result;
    tell(tell.printing.verbose ? adapter::whole_story_text(result.story)
                               : adapter::story_text(result.story, lines_of_one_seed));
    tell(summary_text(report, tell.printing));
    if (played->has_verdict())
        tell(adapter::labelled("digest", adapter::digest_text(result.digest)));
    tell(adapter::labelled("details", result.verdict.details) +
         adapter::labelled("warning", doubt) + adapter::files_text(stem, tell.printing.verbose));
    for (adapter::Finding& finding : report.findings) {
        finding.stem = stem;
        finding.doubt = doubt;
        if (!finding.is_expected && doubt.empty())
            tell(adapter::labelled("shrink", fmt::format("{} --first-seed {} --seeds 1",
                                                         report.command, episode.seed)));
    }
}

}  // namespace

bool draws_episodes(const LiveArguments& arguments) {
    const adapter::Arguments& library = arguments.library;
    if (!library.simulate || arguments.names_fault) return false;
    return arguments.names_seeds ||
           (library.situations.empty() && (library.seed || arguments.exploring.seeds));
}

ExitCode live_seeds(const LiveArguments& arguments) {
    const adapter::Arguments& library = arguments.library;
    const SeedsArguments& exploring = arguments.exploring;
    auto begun = begin_report(arguments);
    if (!begun) return live_error(begun.error());
    SeedsReport& report = begun.value();
    auto files = ReportFiles::open(library.json, library.junit);
    if (!files) return live_error(files.error());

    const harness::StopSignals signals;
    const Teller tell{harness::printing_for(STDOUT_FILENO, exploring.verbose),
                      library.json == "-" || library.junit == "-"};
    Runner runner{report.subject, jobs_of(exploring.jobs), checked_time(exploring.watchdog)};
    const auto work = runner.make_folder();
    report.error = work ? sandbox::why_unavailable() : work.error().message;
    if (report.error.empty()) report.error = runner.survey().value_or(Error{}).message;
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

ExitCode merge_seeds(const MergeArguments& arguments) {
    if (!arguments.out.empty() || !arguments.rates.empty())
        return bad_input(error_of("--out and --rates are only for the results of `explore`"));
    auto merged = adapter::merged_report(arguments.directories, arguments.partial);
    if (!merged) return bad_input(merged.error());
    SeedsReport& report = merged.value();
    auto files = ReportFiles::open(arguments.json, arguments.junit);
    if (!files) return bad_input(files.error());
    const Teller tell{harness::printing_for(STDOUT_FILENO, arguments.verbose),
                      arguments.json == "-" || arguments.junit == "-"};
    tell.summary(report);
    std::size_t told = 0;
    for (const adapter::Finding& finding : report.findings)
        if (!finding.is_expected) tell.finding(finding, told++ == 0);
    say_error(report);
    return files.value().write(report);
}

}  // namespace lockstep::cli
