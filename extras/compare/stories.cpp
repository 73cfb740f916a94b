#include "extras/compare/stories.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/compare/explanations.hpp"
#include "extras/compare/verdict.hpp"
#include "harness/services.hpp"
#include "harness/verdict/run_text.hpp"
#include "support/posix/whole_file.hpp"
#include "tools/repro/cause_finder.hpp"
#include "tools/repro/every_fault.hpp"
#include "tools/repro/fingerprint.hpp"
#include "tools/repro/repro.hpp"
#include "tools/repro/shrink/shrink.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"
#include "tools/repro/timeline/timeline.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

namespace lockstep::compare {
namespace {

std::optional<repro::Fingerprint> failure_of(const Trial& trial, const harness::Outcome& outcome) {
    const auto property = property_of(trial.cell);
    for (const properties::Report& report : outcome.reports)
        if (report.id == property && report.first)
            return repro::fingerprint_of(outcome, *report.first);
    return std::nullopt;
}

/// "redis-appendfsync-always-paused-holder"
std::string file_name(const Row& row, const Column& column) {
    std::string name = row.service;
    for (const std::string& change : row.changes) name += "-" + change;
    name += "-" + column.title;
    std::replace_if(
        name.begin(), name.end(),
        [](char c) { return !(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9'); }, '-');
    return name;
}

bool write_story(const Comparison& comparison, std::size_t position, const StoryOptions& options) {
    const Trial& trial = comparison.trials[position];
    const std::size_t row = position / comparison.columns.size();
    const std::size_t column = position % comparison.columns.size();
    const std::string name = file_name(comparison.rows[row], comparison.columns[column]);
    const std::filesystem::path file = std::filesystem::path(options.folder) / name;
    const Sample sample = telling_sample(trial);
    scenario::Scenario scenario = trial.experiment.at(sample.strength);
    std::uint64_t seed = sample.seed;
    repro::TimelineOptions page;
    page.title = fmt::format(
        "{}: {}",
        joined(std::vector{comparison.rows[row].service, joined(comparison.rows[row].changes)},
               " "),
        comparison.columns[column].title);
    page.command = command_of(comparison, row, column);

    auto why = failure_of(trial, harness::run(scenario, seed));
    if (why) {
        why->cause = repro::CauseFinder(scenario, seed).cause_of(*why);
        repro::ShrinkOptions shrinking;
        shrinking.budget = options.shrink_for;
        shrinking.with_excused = true;
        repro::Shrunk shrunk = repro::shrink(scenario, seed, *why, shrinking);
        scenario = std::move(shrunk.scenario);
        seed = shrunk.seed;
    }
    harness::RunOptions logged;
    logged.keep_log = true;
    logged.keep_messages = true;
    const harness::Outcome outcome = harness::run(scenario, seed, logged);
    const scenario::Resolved settings = harness::resolve(scenario, seed);
    if (const auto* violation = why ? repro::violation_of(outcome, *why) : nullptr) {
        page.explanation = repro::explain_repro(outcome, settings, *violation);
        scenario.story = page.explanation->harm + "\n\n" + page.explanation->cause;
        const repro::Repro repro = repro::make_repro(scenario, outcome, *why);
        // Without a repro that replays, the page keeps the command for the whole run.
        if (repro::replay_doubt(repro).empty()) {
            const auto kept = repro::keep_repro(repro, options.folder, name + ".toml");
            if (!kept) return false;
            page.command = harness::repeat_command({kept.value(), {}, true}, seed);
        }
    }
    return posix::write_whole(file.string() + ".html",
                              repro::timeline_html(outcome, settings, page))
        .has_value();
}

}  // namespace

std::vector<std::string> write_stories(
    const Comparison& comparison, const StoryOptions& options,
    const std::function<void(const harness::ExploreProgress&)>& on_progress) {
    std::vector<std::size_t> bad;
    for (std::size_t i = 0; i < comparison.trials.size(); ++i)
        if (is_bad(comparison.trials[i]) && comparison.trials[i].cell.failed().runs == 0)
            bad.push_back(i);
    std::vector<std::string> pages(comparison.trials.size());
    if (bad.empty()) return pages;
    harness::ExplorePlan plan;
    plan.subjects = bad.size();
    plan.seeds = 1;
    plan.jobs = options.jobs;
    // The worker processes write the pages, and return whether that worked.
    harness::run_jobs<bool>(
        plan,
        [&](std::size_t subject, std::uint64_t) {
            return write_story(comparison, bad[subject], options);
        },
        [&](std::size_t subject, const harness::JobResult<bool>& is_written) {
            if (!is_written.value.value_or(false)) return;
            const std::size_t position = bad[subject];
            pages[position] = file_name(comparison.rows[position / comparison.columns.size()],
                                        comparison.columns[position % comparison.columns.size()]) +
                              ".html";
        },
        on_progress);
    return pages;
}

}  // namespace lockstep::compare
