#include "tools/gate/command/explore_failures.hpp"

#include "core/base/format.hpp"
#include "harness/explore/failing_control.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/report/kind_list.hpp"
#include "harness/services.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "support/text/lists.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/progress.hpp"
#include "tools/repro/command/shrink_progress.hpp"
#include "tools/repro/examine.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"
#include "tools/repro/worth_explaining.hpp"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <set>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::gate::command {
namespace {

using harness::Failure;
using harness::Tally;
using repro::Fingerprint;

/// Explains at most this many kinds of failures. The others get a repro that is not shrunk, because
/// a broken build can fail in very many ways.
constexpr std::size_t kinds_told = 5;
/// Runs at most this many failures again to find out their causes, the same number of each
/// scenario. The first failure of each kind is always among them.
constexpr std::size_t most_examined = 1'000;

/// One kind of failure of one scenario.
struct Kind {
    std::size_t subject = 0;
    std::uint64_t seed = 0;  ///< the first in which this failure leads, or else the first of all
    Fingerprint why;
    /// How many runs failed in this way. A violation counts only the runs that were examined. Zero
    /// if they were not counted.
    std::uint64_t failed = 0;
    bool leads = false;  ///< it is the repro::leading_name() of that seed's run
};

std::string name_without_cause(const Fingerprint& why) {
    return repro::to_string(Fingerprint{why.property, why.kind});
}

/// Returns how many failures of each scenario to examine.
std::size_t examined_of_each(const harness::Batch& batch) {
    const auto failing =
        std::ranges::count_if(batch.tallies, [](const Tally& tally) { return tally.failed() > 0; });
    return std::min(Tally::failures_kept,
                    most_examined / std::clamp<std::size_t>(static_cast<std::size_t>(failing), 1,
                                                            most_examined));
}

struct Kinds {
    std::vector<Kind> all;     ///< scenario by scenario, the most frequent ones first
    std::size_t examined = 0;  ///< failed runs
};

/// Runs failed seeds again to find out why they failed.
Kinds kinds_of(const harness::Batch& batch, const std::vector<scenario::Scenario>& scenarios,
               unsigned jobs) {
    const std::size_t of_each = examined_of_each(batch);
    std::vector<repro::FailedRun> runs;
    std::vector<std::size_t> subjects;
    for (std::size_t i = 0; i < scenarios.size(); ++i) {
        for (const Failure* failure : harness::varied_failures(batch.tallies[i], of_each)) {
            runs.push_back({&scenarios[i], failure});
            subjects.push_back(i);
        }
    }
    cli::Progress progress("causes");
    const auto found =
        repro::examine(runs, jobs, [&](const harness::ExploreProgress& p) { progress.show(p); });
    progress.finish();
    std::vector<Kind> kinds;
    for (std::size_t i = 0; i < runs.size(); ++i)
        for (const Fingerprint& why : found[i]) {
            const auto same = std::ranges::find_if(kinds, [&](const Kind& kind) {
                return kind.subject == subjects[i] && kind.why == why;
            });
            const Kind one{subjects[i], runs[i].failure->seed, why, 1,
                           repro::leading_name(*runs[i].failure) == name_without_cause(why)};
            if (same == kinds.end()) {
                kinds.push_back(one);
                continue;
            }
            ++same->failed;
            if (one.leads && !std::exchange(same->leads, true)) same->seed = one.seed;
        }
    // A crash needs no second run to tell its kind, so the tally has counted all of them.
    std::size_t examined = runs.size();
    for (Kind& kind : kinds)
        for (const harness::FailureKind& counted : kinds_by_name(batch.tallies[kind.subject]))
            if (!kind.why.property && counted.names == std::vector{repro::to_string(kind.why)})
                examined += counted.runs - std::exchange(kind.failed, counted.runs);
    std::stable_sort(kinds.begin(), kinds.end(), [](const Kind& a, const Kind& b) {
        return a.subject != b.subject ? a.subject < b.subject : a.failed > b.failed;
    });
    return {std::move(kinds), examined};
}

/// Runs only one example of each kind again, if possible one in which the kind leads. Leaves out
/// violations that came only after other failures, and led no run.
Kinds examples_of(std::vector<harness::BatchKind> all, const harness::Batch& batch,
                  const std::vector<scenario::Scenario>& scenarios, unsigned jobs) {
    const auto leads = [](const harness::BatchKind& kind) {
        return repro::leading_name(*kind.example) == kind.name;
    };
    for (std::size_t subject = 0; subject < batch.tallies.size(); ++subject)
        for (const Failure& failure : batch.tallies[subject].failures()) {
            const auto kind =
                std::ranges::find(all, repro::leading_name(failure), &harness::BatchKind::name);
            if (kind == all.end() || leads(*kind)) continue;
            kind->subject = subject;
            kind->example = &failure;
        }
    std::erase_if(all, [&](const harness::BatchKind& kind) {
        return !kind.comes_first && !leads(kind) && !kind.name.starts_with("end/");
    });
    std::vector<repro::FailedRun> runs;
    for (const harness::BatchKind& kind : all)
        runs.push_back({&scenarios[kind.subject], kind.example});
    const auto found = repro::examine(runs, jobs);
    Kinds kinds{{}, runs.size()};
    for (std::size_t i = 0; i < runs.size(); ++i)
        for (const Fingerprint& why : found[i])
            if (name_without_cause(why) == all[i].name)
                kinds.all.push_back({all[i].subject, all[i].example->seed, why, 0, leads(all[i])});
    return kinds;
}

/// Lists the kinds of failures with their causes.
std::string list_of(const Kinds& kinds, const harness::Batch& batch) {
    using Align = text::Table::Align;
    text::Table table({Align::Left, Align::Right, Align::Right, Align::Left, Align::Left});
    table.row({{"scenario"}, {"runs"}, {"seed"}, {"failure"}, {"cause"}});
    for (const Kind& kind : kinds.all) {
        const auto& [property, name, cause] = kind.why;
        table.row({{batch.tallies[kind.subject].scenario()},
                   {text::grouped(kind.failed)},
                   {fmt::format("{}", kind.seed)},
                   {property ? std::string(properties::code_of(*property)) : name},
                   {cause ? fmt::format("{}: {}", repro::to_string(*cause), repro::meaning(*cause))
                          : ""}});
    }
    std::string text =
        table.text(text::paint_for(STDOUT_FILENO), "  ", text::width_for(STDOUT_FILENO));
    const std::uint64_t failed = totals(batch).failed;
    if (kinds.examined < failed)
        text += fmt::format("  only {} of {} failed runs were examined\n",
                            text::grouped(kinds.examined), text::grouped(failed));
    return text;
}

std::string folder_of(const ExploreArguments& arguments) {
    return (std::filesystem::path(arguments.out) / "repros").string();
}

/// Returns the kind of bug that the failure looks like. If `told_before` has it, prints only a
/// line. Only the first failure gets its whole story.
std::string tell(const ExploreArguments& arguments, const harness::Batch& batch,
                 const scenario::Scenario& scenario, const Kind& kind, bool shrinks, bool is_first,
                 const std::set<std::string>& told_before) {
    const auto shrink_for = cli::parse_wall_time("--shrink-for", arguments.shrink_for);
    repro::command::ShrinkProgress progress;
    repro::ShrinkOptions options;
    // A repro needs fixed values even without shrinking, so the shrinker runs in any case.
    options.budget = shrinks && shrink_for ? shrink_for.value() : std::chrono::milliseconds(1);
    options.stop = harness::StopSignals::caught;
    options.on_progress = [&](const repro::ShrinkProgress& p) { progress.show(p); };
    const Tally& tally = batch.tallies[kind.subject];
    const bool all_examined =
        kind.failed > 0 && (!kind.why.property || tally.failed() <= examined_of_each(batch));
    const auto control = harness::control_with(kind.why.property, scenario, kind.seed);
    const repro::FailureToTell failure{control ? &control->scenario : &scenario,
                                       batch.repeats[kind.subject],
                                       kind.seed,
                                       kind.why,
                                       all_examined ? tally.runs() : 0,
                                       kind.failed};
    auto told = repro::shrink_and_explain(failure, options);
    progress.finish();
    if (control) told.facts.control = control_text(*control);
    if (!arguments.no_out) {
        const auto path = repro::keep_repro(told.repro, folder_of(arguments),
                                            repro::repro_name(scenario.name, kind.why, kind.seed));
        if (path && !shrinks)
            fmt::print("not shrunk: {} in {}\n", repro::to_string(kind.why),
                       text::printable(path.value()));
        else if (path)
            repro::tell_where(told.facts, path.value(), told.repro.seed);
        else
            fmt::print(stderr, "explore: {}: {}\n", path.error().file, path.error().message);
    }
    if (!shrinks) return "";
    std::string bug = told.facts.explanation.looks_like;
    if (told_before.contains(bug)) {
        fmt::print("\n{} in {}, seed {}, also looks like {}.\n", name_without_cause(kind.why),
                   tally.scenario(), kind.seed, bug);
        return bug;
    }
    if (told.facts.story_again.empty()) repro::tell_without_repro(failure, told);
    if (!is_first && !arguments.verbose) {
        told.facts.explanation.story.clear();
        told.facts.before_end.story.clear();
        for (std::string* line : {&told.facts.explanation.fencing, &told.facts.look,
                                  &told.facts.keep, &told.facts.never_passes})
            line->clear();
    }
    if (arguments.verbose) repro::tell_whole_story(told.facts);
    fmt::print("\n{}", repro::failure_report(told.facts, text::paint_for(STDOUT_FILENO),
                                             text::width_for(STDOUT_FILENO)));
    return bug;
}

/// Returns each fingerprint once. Those to explain come first.
std::vector<const Kind*> distinct_kinds(const std::vector<Kind>& kinds) {
    std::vector<repro::Explainable> candidates;
    for (const Kind& kind : kinds) candidates.push_back({kind.why, kind.leads});
    return mapped(repro::order_of_explaining(candidates, kinds_told),
                  [&](std::size_t i) { return &kinds[i]; });
}

}  // namespace

void tell_failures(const ExploreArguments& arguments, const harness::Batch& batch,
                   const std::vector<scenario::Scenario>& scenarios) {
    const harness::StopSignals signals;
    const auto by_name = harness::kinds_in(batch);
    const bool many = harness::are_many(by_name, batch);  // then they have been listed
    const Kinds found = many ? examples_of(by_name, batch, scenarios, cli::jobs_of(arguments.jobs))
                             : kinds_of(batch, scenarios, cli::jobs_of(arguments.jobs));
    if (!many && found.all.size() > 1) fmt::print("\n{}", list_of(found, batch));
    const std::vector<const Kind*> kinds = distinct_kinds(found.all);
    std::size_t shrunk = kinds_told;
    std::set<std::string> bugs;
    for (std::size_t i = 0; i < kinds.size(); ++i) {
        if (harness::StopSignals::caught()) return;
        if (i == shrunk)
            fmt::print("\n{} more kinds of failures were not shrunk; use `{} shrink` for them\n",
                       kinds.size() - shrunk, harness::program_name());
        if (i >= shrunk && arguments.no_out) return;
        // One bug may show as several kinds. It gives up its second place if another kind waits.
        const bool another_waits =
            shrunk < std::min(kinds.size(), 2 * kinds_told) && kinds[shrunk]->leads;
        if (!another_waits) bugs.clear();
        const std::string bug = tell(arguments, batch, scenarios[kinds[i]->subject], *kinds[i],
                                     i < shrunk, i == 0, bugs);
        if (!bug.empty() && !bugs.insert(bug).second) ++shrunk;
    }
}

}  // namespace lockstep::gate::command
