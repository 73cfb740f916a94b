#include "tools/gate/gate.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/catalogue.hpp"
#include "harness/explore/failing_control.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "harness/services/unused_settings.hpp"
#include "harness/verdict/result_lines.hpp"
#include "harness/workers/own_worker.hpp"
#include "properties/facts/design.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/world/upgrade_plan.hpp"
#include "support/text/program_word.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/progress.hpp"
#include "tools/gate/base_scenario.hpp"
#include "tools/gate/baseline.hpp"
#include "tools/gate/changed_code.hpp"
#include "tools/gate/checkout.hpp"
#include "tools/gate/command/commands.hpp"
#include "tools/gate/command/gate_files.hpp"
#include "tools/gate/comparison.hpp"
#include "tools/gate/design_statements.hpp"
#include "tools/gate/failure_files.hpp"
#include "tools/gate/gate_runs.hpp"
#include "tools/gate/gate_totals.hpp"
#include "tools/gate/mixed_runs.hpp"
#include "tools/gate/promise_risks.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <iterator>
#include <map>
#include <unistd.h>
#include <utility>

namespace lockstep::gate::command {
namespace {

namespace fs = std::filesystem;
using GateTime = std::chrono::steady_clock::time_point;

/// Shrinks at most this many failures, because a broken build can have hundreds. The baseline runs
/// up to twice as many.
constexpr std::size_t looked_into = 8;
/// Most scenarios of the catalogue list their faults, so each seed shows nearly the same.
constexpr std::uint64_t catalogue_corpus = 2;
constexpr std::uint64_t catalogue_seeds = 10;
constexpr std::uint64_t usual_adversary_seeds = 10'000;
constexpr std::uint64_t usual_mixed_runs = 2'000;
constexpr std::uint64_t few_mixed_runs = 200;
/// A gate that ends sooner needs no lines about its progress.
constexpr std::chrono::seconds silent_for{5};
constexpr const char* default_known = "known.toml";

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

/// Returns the current date (UTC). Nothing else in the program reads the date.
Day today() {
    const std::time_t now = std::time(nullptr);
    std::tm date{};
    ::gmtime_r(&now, &date);
    return (date.tm_year + 1900) * 10'000 + (date.tm_mon + 1) * 100 + date.tm_mday;
}

/// The text from which the fresh seeds are computed.
struct SeedBase {
    std::string text;
    std::string from;  ///< see GateReport::base_from
};

SeedBase base_of(const GateArguments& arguments) {
    if (!arguments.base.empty()) return {arguments.base, "--base"};
    for (const char* commit : {"GITHUB_SHA", "CI_COMMIT_SHA"})
        if (auto value = variable(commit); !value.empty()) return {value, commit};
    if (auto commit = commit_of("."); !commit.empty()) return {commit, "git"};
    return {"lockstep", "nothing"};
}

/// Another machine has the same checkout, but in another place. So this makes the path of a
/// scenario file in the checkout relative. Returns what else a command with that file needs.
std::string make_portable(harness::Repeat& repeat) {
    if (cli::path_of(repeat.scenario).empty()) return "";
    std::error_code code;
    const fs::path here = fs::current_path(code);
    const fs::path given = here / repeat.scenario;
    const fs::path file = fs::weakly_canonical(given.parent_path(), code) / given.filename();
    const auto checkout = checkout_of(".");
    const fs::path inside = file.lexically_relative(checkout.value_or(here));
    if (code || inside.empty() || *inside.begin() == "..")
        return fmt::format("on another machine, `reproduce` needs a copy of {}", repeat.scenario);
    if (fs::path(repeat.scenario).is_absolute()) {
        repeat.scenario = file.lexically_relative(here).string();
        if (cli::path_of(repeat.scenario).empty()) repeat.scenario.insert(0, "./");
    }
    if (!checkout || *checkout == here) return "";
    return fmt::format("type `reproduce` in the folder {} of the checkout",
                       here.lexically_relative(*checkout).string());
}

/// Adds to `needs` if commands name this program by a path that only this machine may have.
std::string with_place_of_program(const std::string& needs) {
    const std::string word = text::program_word(harness::program_name());
    if (!word.starts_with('/') && !word.starts_with("'/")) return needs;
    return fmt::format("{}{}on another machine, replace {} by your copy of the same version", needs,
                       needs.empty() ? "" : "; ", word);
}

/// Parses "2%", "0.5%" or "0". Returns millionths.
Result<std::uint64_t> share_of(const std::string& text) {
    Ppm share;
    if ((text != "0" && !scenario::parse(text, share)) || share.value < 0 || share.value > million)
        return Error{fmt::format("--twice: found '{}'; expected a share from 0% to 100%", text),
                     {}};
    return static_cast<std::uint64_t>(share.value);
}

Result<std::vector<Rate>> rates_of(const GateArguments& arguments) {
    if (arguments.rates.empty()) {
        // The catalogue's rates are valid only for the service `raft` and for unchanged scenarios
        // of the catalogue. They name the scenarios as the catalogue does.
        const auto is_path = [](const std::string& name) { return !cli::path_of(name).empty(); };
        if (!harness::tests_only_lockstep() || !arguments.sets.empty() ||
            std::ranges::any_of(cli::or_catalogue(arguments.scenarios), is_path))
            return std::vector<Rate>();
        return parse_rates(catalogue_rates(), "the rates of the catalogue");
    }
    const auto text = cli::read_file("--rates", arguments.rates);
    if (!text) return text.error();
    return parse_rates(text.value(), arguments.rates);
}

std::uint64_t number_or(const std::string& given, std::uint64_t otherwise) {
    return given.empty() ? otherwise : std::strtoull(given.c_str(), nullptr, 10);
}

/// False if the user has chosen the number of seeds. The gate then adds no random search by itself.
bool has_usual_seeds(const GateArguments& arguments) {
    return !arguments.seeds_given && arguments.seeds == GateArguments().seeds;
}

std::vector<std::string> names_of_default_gate(const GateArguments& arguments) {
    std::vector<std::string> names = cli::or_catalogue({});
    if (number_or(arguments.adversary_seeds, has_usual_seeds(arguments) ? 1 : 0) > 0)
        for (const harness::CatalogueFile& file : harness::embedded_files("adversaries"))
            names.emplace_back(file.name);
    return names;
}

void choose_seeds(const GateArguments& arguments, GatePlan& plan) {
    const bool usual = has_usual_seeds(arguments);
    const bool few = usual && arguments.scenarios.empty() && harness::own_workers().empty();
    const bool usual_corpus = !arguments.corpus_given && arguments.corpus == GateArguments().corpus;
    plan.corpus = few && usual_corpus ? catalogue_corpus : arguments.corpus;
    plan.seeds =
        few ? std::clamp(number_or(arguments.min_seeds, 0), catalogue_seeds, arguments.seeds)
            : arguments.seeds;
    plan.min_seeds = number_or(arguments.min_seeds, (plan.seeds + 9) / 10);
    plan.swarm_seeds = number_or(arguments.swarm_seeds, usual ? usual_swarm_seeds(plan) : 0);
    plan.adversary_seeds = number_or(arguments.adversary_seeds, usual ? usual_adversary_seeds : 0);
    plan.min_random_runs =
        number_or(arguments.min_random_runs, usual ? usual_random_runs(plan) : 0);
}

Result<GatePlan> plan_of(const GateArguments& arguments) {
    GatePlan plan;
    plan.whole_catalogue =
        arguments.scenarios.empty() && arguments.sets.empty() && harness::tests_only_lockstep();
    plan.has_names = !arguments.scenarios.empty();
    const std::vector<std::string> names =
        plan.whole_catalogue ? names_of_default_gate(arguments) : arguments.scenarios;
    auto scenarios =
        cli::load_scenarios({names, arguments.sets, arguments.scenarios_from, arguments.sets_from});
    if (!scenarios) return scenarios.error();
    plan.scenarios = std::move(scenarios).value();
    for (const auto& name : cli::names_of(names, plan.scenarios))
        plan.repeats.push_back({name, arguments.sets, arguments.reproduce_without_config});
    choose_seeds(arguments, plan);
    if (plan.min_seeds > plan.seeds)
        return Error{fmt::format("--min-seeds: found {}; expected at most {}, as --seeds",
                                 plan.min_seeds, plan.seeds),
                     {}};
    for (const std::uint64_t seeds :
         {plan.corpus, plan.seeds, plan.swarm_seeds, plan.adversary_seeds})
        if (seeds > 0)
            if (const auto fits = cli::check_seeds(1, seeds); !fits) return fits.error();
    if (plan.corpus + plan.seeds == 0)
        return Error{"--seeds, --corpus: both are 0; expected at least one seed", {}};
    const auto budget = cli::parse_wall_time("--budget", arguments.budget);
    if (!budget) return budget.error();
    plan.budget = budget.value();
    const auto share = share_of(arguments.twice);
    if (!share) return share.error();
    plan.twice_ppm = share.value();
    plan.jobs = cli::jobs_of(arguments.jobs);
    plan.pr = arguments.pr;
    return plan;
}

/// Returns the path of an option, or else those of its default that exist, the nearest first.
std::vector<std::string> given_or_found(const std::string& given, const char* by_default) {
    if (!given.empty()) return {given};
    std::vector<std::string> found;
    for (const fs::path& path : paths_up_to_top(by_default))
        if (std::error_code code; fs::exists(path, code)) found.push_back(path.string());
    return found;
}

/// Everything that is read before the first run starts.
struct Inputs {
    GatePlan plan;
    std::vector<KnownFailure> known;
    std::vector<RegressionFile> regressions;
    std::string regressions_note;
    std::chrono::milliseconds shrink_for{0};
    std::string base_from;
    std::vector<std::string> reproduce_needs;
};

Result<Inputs> read_inputs(const GateArguments& arguments) {
    Inputs in;
    auto plan = plan_of(arguments);
    if (!plan) return plan.error();
    in.plan = std::move(plan).value();
    const SeedBase base = base_of(arguments);
    in.plan.base = base.text;
    in.base_from = base.from;
    for (harness::Repeat& repeat : in.plan.repeats)
        in.reproduce_needs.push_back(with_place_of_program(make_portable(repeat)));
    auto rates = rates_of(arguments);
    if (!rates) return rates.error();
    in.plan.rates = std::move(rates).value();
    if (const auto files = given_or_found(arguments.known, default_known); !files.empty()) {
        auto known = load_known(files.front());
        if (!known) return known.error();
        in.known = std::move(known).value();
    }
    if (world::linked_base().empty() && number_or(arguments.mixed_runs, 0) > 0)
        return Error{
            "--mixed-runs: this program has no core of another commit; type: script/gate BASE "
            "--mixed-runs " +
                arguments.mixed_runs,
            {}};
    in.plan.every_failure_blocks =
        known_of_base(in.known, "").empty() && (!arguments.pr || arguments.baseline.empty());
    in.plan.causes_decide = std::ranges::any_of(
        in.known, [](const KnownFailure& known) { return known.fingerprint.cause.has_value(); });
    // A folder of regressions must not hide one that is further up.
    const auto folders = given_or_found(arguments.regressions, default_regressions);
    in.regressions_note = folders.empty() ? fmt::format("none: there is no {}", default_regressions)
                                          : fmt::format("none in {}", joined(folders));
    for (const std::string& folder : folders) {
        auto files = load_regressions(folder);
        if (!files) return files.error();
        std::ranges::move(files.value(), std::back_inserter(in.regressions));
    }
    const auto shrink_for = cli::parse_wall_time("--shrink-for", arguments.shrink_for);
    if (!shrink_for) return shrink_for.error();
    in.shrink_for = shrink_for.value();
    std::error_code code;
    if (!arguments.baseline.empty() && (::access(arguments.baseline.c_str(), X_OK) != 0 ||
                                        fs::is_directory(arguments.baseline, code)))
        return Error{"--baseline: expected a program that can be executed", arguments.baseline};
    if (!arguments.baseline_dir.empty() && !fs::is_directory(arguments.baseline_dir, code))
        return Error{"--baseline-dir: expected a folder with the base's checkout",
                     arguments.baseline_dir};
    return in;
}

/// Prints what the gate does with a failure after all runs have finished.
void say(const std::string& what, const std::string& scenario, const GateFailure& failure) {
    fmt::print(stderr, "gate: {} {} seed {}\n", what, text::printable(scenario), failure.seed);
}

bool out_of_budget(const GatePlan& plan, GateTime begin) {
    return plan.budget.count() > 0 && std::chrono::steady_clock::now() >= begin + plan.budget;
}

/// Shortens a time limit to what is left of the budget. Zero means "no limit".
std::chrono::milliseconds within_budget(std::chrono::milliseconds limit, const GatePlan& plan,
                                        GateTime begin) {
    const auto left = time_left(plan, begin);
    return left.count() == 0 || limit.count() == 0 ? limit + left : std::min(limit, left);
}

/// Says of each failure that could be pre-existing whether its scenario rules that out.
void compare_scenarios(const GateArguments& arguments, const GatePlan& plan, GateReport& report) {
    using enum BaselineAnswer::Verdict;
    const bool has_typed_sets = !arguments.sets.empty() && arguments.sets_from.file.empty();
    const BaseScenarios base{arguments.baseline, arguments.baseline_dir, arguments.sets,
                             has_typed_sets ? "" : arguments.settings};
    std::map<std::size_t, std::string> reasons;
    for (GateFailure& failure : report.failures) {
        const bool is_mixed = failure.versions != GateFailure::Versions::NotMixed;
        if (is_mixed ? failure.baseline.verdict != FailsToo : arguments.baseline.empty()) continue;
        const std::size_t subject = failure.subject;
        if (!reasons.contains(subject))
            reasons[subject] =
                why_not_of_base(plan.scenarios[subject], plan.repeats[subject].scenario, base);
        if (!reasons[subject].empty()) failure.baseline = {OtherScenario, reasons[subject]};
    }
}

void ask_baseline(const GateArguments& arguments, const GatePlan& plan, GateTime begin,
                  GateReport& report) {
    if (arguments.baseline.empty()) return;
    // Ask about each distinct failure first, so that a frequent one cannot use up the questions.
    std::vector<std::pair<std::size_t, GateFailure*>> turns;
    for (auto& failure : report.failures) {
        if (failure.versions != GateFailure::Versions::NotMixed ||
            failure.baseline.verdict != BaselineAnswer::Verdict::NotAsked)
            continue;
        const auto same = [&](const auto& turn) { return turn.second->why == failure.why; };
        turns.emplace_back(static_cast<std::size_t>(std::ranges::count_if(turns, same)), &failure);
    }
    std::ranges::stable_sort(turns, {}, [](const auto& turn) { return turn.first; });
    std::size_t asked = 0;
    for (const auto& turn : turns) {
        GateFailure& failure = *turn.second;
        if (asked++ == 2 * looked_into || harness::StopSignals::caught()) break;
        if (out_of_budget(plan, begin)) {
            failure.baseline = {BaselineAnswer::Verdict::CouldNotTell,
                                "no time was left; increase --budget"};
            continue;
        }
        const auto control = harness::control_with(failure.why.property,
                                                   plan.scenarios[failure.subject], failure.seed);
        const auto& scenario = control ? control->scenario : plan.scenarios[failure.subject];
        BaselineQuestion question;
        question.program = arguments.baseline;
        question.name = plan.repeats[failure.subject].scenario;
        question.file = write_scenario(scenario, arguments.out);
        question.seed = failure.seed;
        question.why = failure.why;
        question.also = failure.also;
        question.patience = within_budget(question.patience, plan, begin);
        say("running the baseline with", question.name, failure);
        if (control) question.name.clear();  // its own scenario of that name has the excuse
        failure.baseline = gate::ask_baseline(question);
    }
}

void write_repros(const GateArguments& arguments, const Inputs& in, GateTime begin,
                  GateReport& report) {
    ReproOptions options;
    options.directory = arguments.out;
    options.stop = harness::StopSignals::caught;
    options.verbose = arguments.verbose;
    std::size_t written = 0;
    for (const DistinctFailure& distinct : distinct_failures(report)) {
        GateFailure& failure = report.failures[distinct.shown];
        if (!blocks(failure.standing) || harness::StopSignals::caught()) continue;
        // Each failure gets a repro, if need be without shrinking.
        options.shrink =
            !arguments.no_shrink && written++ < looked_into && !out_of_budget(in.plan, begin);
        options.shrink_for = within_budget(in.shrink_for, in.plan, begin);
        const auto& name = in.plan.repeats[failure.subject].scenario;
        say(options.shrink ? "shrinking" : "explaining", name, failure);
        write_failure(scenario_of(in.plan, failure), name, options, failure);
        for (GateFailure& other : report.failures)
            if (other.why == failure.why && blocks(other.standing)) other.repro = failure.repro;
    }
}

/// Tests upgrades by running old and new servers together. Returns std::nullopt if no old version
/// is linked into this program.
Result<std::optional<MixedRuns>> run_upgrades(const GateArguments& arguments, const GatePlan& plan,
                                              const std::vector<KnownFailure>& known,
                                              GateTime begin, const GateProgress& show) {
    if (world::linked_base().empty()) return std::optional<MixedRuns>();
    const bool is_whole = has_usual_seeds(arguments) && arguments.scenarios.empty();
    auto mixed = run_mixed(
        plan, number_or(arguments.mixed_runs, is_whole ? usual_mixed_runs : few_mixed_runs), known,
        begin, show);
    if (!mixed) return mixed.error();
    return std::optional(std::move(mixed).value());
}

void name_subject(const GatePlan& plan, GateReport& report) {
    const auto tested = harness::those_that_ran(plan.scenarios, report.all.tallies);
    report.subject = harness::subject_text(tested);
    report.design = design_statements(tested, properties::core_design());
    const auto is_users = [](const RunCounts& counts) {
        return counts.code == TestedCode::Worker || counts.code == TestedCode::Service;
    };
    if (!tested.empty() && std::ranges::none_of(report.run_counts, is_users))
        report.subject += " (not your code)";
    if (tested.size() == 1) report.client = harness::client_text(tested.front());
}

/// Replays the regressions, and then judges whether the runs tested enough.
void conclude(const Inputs& in, GateReport& report) {
    report.regressions = replay_regressions(
        in.regressions, !verdict_of(report).has_failed(), [](const RegressionFile& file) {
            fmt::print(stderr,
                       "gate: the regression {} now runs differently, so other seeds are tried\n",
                       text::printable(file.path));
        });
    report.interrupted = report.interrupted || harness::StopSignals::caught();
    set_standings(report, in.known, today());
    report.minimums = minimums(report.all, in.plan.rates);
    add_minimums_of_promises(report);
    if (report.change.changed && (report.stopped_at_failure ||
                                  !verdict_of(report).texts(harness::Status::Undecided).empty()))
        forget_never_ran(*report.change.changed);
}

void note_inputs(const GateArguments& arguments, const Inputs& in, GateReport& report) {
    report.regressions_note = in.regressions_note;
    report.has_own_rates = !arguments.rates.empty();
    report.base_from = in.base_from;
    report.unused_settings = harness::unused_warnings(in.plan.scenarios, arguments.sets);
    report.reproduce_needs = in.reproduce_needs;
}

}  // namespace

ExitCode gate(const GateArguments& arguments) {
    const auto begin = std::chrono::steady_clock::now();
    auto read = read_inputs(arguments);
    if (!read) return cli::bad_input(read.error());
    Inputs& in = read.value();
    auto files = GateFiles::open(arguments);
    if (!files) return cli::bad_input(files.error());
    const bool is_quiet =
        arguments.json == "-" || arguments.junit == "-" || arguments.summary == "-";
    cli::warn_of_unused(in.plan.scenarios, arguments.sets, is_quiet ? stderr : stdout);
    const harness::StopSignals signals;
    // The report says this, too. But a job that CI kills has no report.
    const std::string seeds = "gate: the seeds are " + seeds_sentence(in.plan.base, in.base_from);
    bool told_seeds = false;

    cli::Progress progress("gate");
    const auto show = [&](const std::string& stage, const harness::ExploreProgress& p) {
        // The stages that run new seeds share one count.
        const bool has_own_count = stage == "second runs" || stage == "causes" ||
                                   stage == "mixed runs" || stage == "comparing with the baseline";
        if (!arguments.verbose && std::chrono::steady_clock::now() < begin + silent_for) return;
        if (!std::exchange(told_seeds, true)) fmt::print(stderr, "{}\n", text::printable(seeds));
        progress.enter(has_own_count ? stage : "running " + stage + "; in total");
        progress.show(p);
    };
    // known.toml lists failures that are tolerated until a given date. Remove the expired entries
    // first. Otherwise a tolerated failure could hide an expired failure in the same run.
    auto known_still = in.known;
    std::erase_if(known_still, [](const KnownFailure& known) { return known.expires < today(); });
    watch_changed_code();
    std::optional<Comparison> compared;
    if (!arguments.baseline.empty())
        compared = compare_with_baseline(in.plan, !arguments.scenarios.empty(), arguments.baseline,
                                         arguments.out, show);
    auto mixed = run_upgrades(arguments, in.plan, known_still, begin, show);
    if (!mixed) return cli::bad_input(mixed.error());
    in.plan.has_failed = mixed.value() && mixed.value()->blocks;
    GateReport report = run_corpus_and_fresh(in.plan, begin, show);
    progress.finish();
    note_inputs(arguments, in, report);
    report.interrupted = report.interrupted || harness::StopSignals::caught();
    find_reasons(in.plan, known_of_base(known_still, ""), report, show);
    progress.finish();
    report.change.changed = changed_code();
    report.change.compared = std::move(compared);
    mark_new_probes(report.probes, new_probes());
    if (mixed.value()) add_mixed_runs(*std::move(mixed).value(), in.plan, report);
    compare_scenarios(arguments, in.plan, report);
    ask_baseline(arguments, in.plan, begin, report);
    name_subject(in.plan, report);
    set_standings(report, in.known, today());
    // A bug can make the search around each regression take minutes. So it comes last, and only if
    // it can still change the verdict.
    if (!in.regressions.empty() && !report.interrupted && told_seeds)
        fmt::print(stderr, "gate: replaying the regressions ({})\n", in.regressions.size());
    conclude(in, report);
    write_repros(arguments, in, begin, report);
    report.elapsed = harness::time_since(begin);
    return files.value().write(report);
}

}  // namespace lockstep::gate::command
