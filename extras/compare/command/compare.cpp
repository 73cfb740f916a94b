#include "core/base/format.hpp"
#include "extras/compare/command/commands.hpp"
#include "extras/compare/compare_json.hpp"
#include "extras/compare/comparison.hpp"
#include "extras/compare/markdown.hpp"
#include "extras/compare/page.hpp"
#include "extras/compare/queues.hpp"
#include "extras/compare/stories.hpp"
#include "extras/compare/table_text.hpp"
#include "extras/compare/verdict.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/report/batch.hpp"
#include "harness/services.hpp"
#include "support/text/paths.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/output.hpp"
#include "tools/cli/progress.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <unistd.h>
#include <vector>

namespace lockstep::compare::command {
namespace {

namespace fs = std::filesystem;

/// Returns an error if options contradict each other.
Result<void> check_arguments(const CompareArguments& arguments) {
    const bool for_trouble =
        !arguments.faults.empty() || !arguments.html.empty() || !arguments.markdown.empty();
    if (!arguments.waiters.empty() && for_trouble)
        return Error{
            "--waiters measures hand-overs only; leave out --faults, --html and --markdown", {}};
    if (arguments.waiters.empty() && !arguments.plot.empty())
        return Error{"--plot draws hand-overs; add --waiters 1,10,100", {}};
    return {};
}

/// The command that made the page, without its output files.
std::string command_text(const CompareArguments& arguments) {
    std::string text = harness::program_name() + " compare";
    for (const std::string& service : arguments.services) text += " " + text::shell_word(service);
    for (const std::string& fault : arguments.faults)
        text += " --faults " + text::shell_path(fault);
    text += fmt::format(" --seeds {}", arguments.seeds);
    if (arguments.first_seed != 1) text += fmt::format(" --first-seed {}", arguments.first_seed);
    if (!arguments.lease.empty()) text += " --lease " + text::shell_word(arguments.lease);
    for (const std::string& set : arguments.sets) text += " --set " + text::shell_word(set);
    return text;
}

/// Writes a story for each bad cell into a folder beside the page. Returns their addresses.
std::vector<std::string> stories_beside(const CompareArguments& arguments,
                                        const Comparison& comparison,
                                        std::chrono::milliseconds shrink_for) {
    std::vector<std::string> links(comparison.trials.size());
    if (arguments.html == "-" || comparison.exploration.interrupted) return links;
    const fs::path folder = fs::path(arguments.html).replace_extension("").string() + "-stories";
    std::error_code failed;
    fs::create_directories(folder, failed);
    if (failed) {
        fmt::print(stderr, "compare: {}: cannot create this folder; the page has no stories\n",
                   text::printable(folder.string()));
        return links;
    }
    cli::Progress progress("compare: stories");
    links = write_stories(comparison, {folder.string(), cli::jobs_of(arguments.jobs), shrink_for},
                          [&](const harness::ExploreProgress& p) { progress.show(p); });
    progress.finish();
    for (std::string& link : links)
        if (!link.empty()) link = text::link_target((folder.filename() / link).string());
    return links;
}

/// Harm is a result of a comparison, and no failure. A cell without a result leaves it in doubt.
harness::OverallVerdict verdict_of(const Comparison& comparison) {
    harness::OverallVerdict verdict = harness::verdict_of(comparison.exploration);
    for (const Trial& trial : comparison.trials)
        if (trial.cell.failed().runs > 0 || grade_of(trial) == Grade::Unproven)
            verdict.add(harness::Status::Inconclusive, trial.cell.doubt());
    return verdict;
}

}  // namespace

ExitCode compare(const CompareArguments& arguments) {
    if (const auto fits = cli::check_seeds(arguments.first_seed, arguments.seeds); !fits)
        return cli::bad_input(fits.error());
    const auto shrink_for = cli::parse_wall_time("--shrink-for", arguments.shrink_for);
    if (!shrink_for) return cli::bad_input(shrink_for.error());
    if (const auto done = check_arguments(arguments); !done) return cli::bad_input(done.error());
    std::vector<std::string> sets = arguments.sets;
    if (!arguments.lease.empty()) {
        if (const auto span = cli::parse_span("--lease", arguments.lease); !span)
            return cli::bad_input(span.error());
        sets.push_back("lease.ttl=" + arguments.lease);
    }
    auto prepared = prepare({arguments.services, arguments.faults, sets, arguments.waiters});
    if (!prepared) return cli::bad_input(prepared.error());
    cli::OutputFile markdown("--markdown", arguments.markdown);
    cli::OutputFile json("--json", arguments.json);
    cli::OutputFile html("--html", arguments.html);
    cli::OutputFile plot("--plot", arguments.plot);
    if (const auto checked = cli::check_outputs({&markdown, &json, &html, &plot}); !checked)
        return cli::bad_input(checked.error());
    Comparison& comparison = prepared.value();
    comparison.without_config = arguments.reproduce_without_config;

    harness::ExplorePlan plan;
    plan.first_seed = arguments.first_seed;
    plan.seeds = arguments.seeds;
    plan.jobs = cli::jobs_of(arguments.jobs);
    cli::Progress progress("compare");
    run(comparison, plan, [&](const harness::ExploreProgress& p) { progress.show(p); });
    progress.finish();

    if (markdown) markdown.write(markdown_text(comparison, command_text(arguments)));
    if (json) json.write(comparison_json(comparison, {cli::version_number(), harness::build_id()}));
    if (html)
        html.write(
            comparison_page(comparison, stories_beside(arguments, comparison, shrink_for.value())));
    if (plot) plot.write(queues_plot(comparison));
    const bool prints_table = !markdown.is_standard_output() && !json.is_standard_output() &&
                              !html.is_standard_output() && !plot.is_standard_output();
    const bool whole = cli::close_outputs({&markdown, &json, &html, &plot});
    // Whoever names services wants to know more about them.
    const bool verbose =
        arguments.verbose || (!arguments.services.empty() && !arguments.faults.empty());
    const text::Printing how = text::printing_for(STDOUT_FILENO, verbose);
    if (prints_table)
        fmt::print("{}", comparison.only_queues() ? queues_text(comparison, how)
                                                  : table_text(comparison, how));
    const ExitCode code = exit_code(verdict_of(comparison));
    return !whole && code == ExitCode::AsExpected ? ExitCode::Undecided : code;
}

}  // namespace lockstep::compare::command
