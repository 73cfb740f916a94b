#include "harness/run.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/demands/warnings.hpp"
#include "harness/engine/debugger.hpp"
#include "harness/explore/determinism.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/explore/failing_control.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/settle.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/explore/supervisor.hpp"
#include "harness/history/writer.hpp"
#include "harness/report/export_json.hpp"
#include "harness/services.hpp"
#include "harness/verdict/promises.hpp"
#include "harness/verdict/result_lines.hpp"
#include "harness/verdict/run_text.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "properties/facts/excuses.hpp"
#include "properties/locks/grant_ends.hpp"
#include "scenarios/format/resolve.hpp"
#include "support/text/program_word.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/output.hpp"
#include "tools/repro/cause_finder.hpp"
#include "tools/repro/command/commands.hpp"
#include "tools/repro/command/contrast.hpp"
#include "tools/repro/command/injection_lines.hpp"
#include "tools/repro/command/run_exports.hpp"
#include "tools/repro/command/run_story.hpp"
#include "tools/repro/every_fault.hpp"
#include "tools/repro/explain/chronicle.hpp"
#include "tools/repro/explain/failure_report.hpp"
#include "tools/repro/fingerprint.hpp"
#include "tools/repro/narrator.hpp"
#include "tools/repro/story/story.hpp"
#include "tools/repro/timeline/timeline.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unistd.h>
#include <utility>

namespace lockstep::repro::command {
namespace {

using harness::End;
using harness::Outcome;
using harness::Status;
using text::Tone;

constexpr std::size_t claim_columns = 100;

/// Returns the first paragraph of the scenario's story.
std::string first_paragraph(std::string_view story, std::size_t width) {
    const auto end = story.find("\n\n");
    std::string out;
    std::string_view rest = story.substr(0, end);
    while (!rest.empty()) {
        const auto cut = rest.find('\n');
        out += fmt::format("  {}\n", text::wrapped(text::printable(rest.substr(0, cut)), 2, width));
        if (cut == std::string_view::npos) break;
        rest.remove_prefix(cut + 1);
    }
    return out;
}

/// Runs the seed again without a log, as explorations do. The log must not change the run. Returns
/// what differs, or "".
std::string difference_without_log(const scenario::Scenario& scenario, const Outcome& outcome,
                                   const std::optional<sim::SimTime>& until) {
    harness::RunOptions bare;
    bare.checkpoints = true;
    bare.until = until;
    bare.stop = harness::StopSignals::caught;
    const Outcome unlogged = harness::run(scenario, outcome.seed, bare);
    if (unlogged.end == End::OutOfTime || unlogged.digest == outcome.digest) return "";
    return "without the log, the same seed gives another run; " +
           harness::first_difference(unlogged, outcome);
}

/// The command runs a seed several times. Returns a doubt if only a later one of these runs
/// crashes, and "" otherwise.
std::string doubt_about(const harness::SupervisedCrash& crash,
                        const std::optional<sim::SimTime>& until) {
    if (crash.first_run) return "";
    harness::RunOptions bare;
    bare.until = until;
    bare.stop = harness::StopSignals::caught;
    const End alone = harness::run_isolated(*crash.scenario, crash.outcome.seed, bare).end;
    if (alone == End::Crashed || alone == End::OutOfTime) return "";
    return "the seed does not crash in a fresh process, but only after another run. That run may "
           "have damaged memory or left static state behind";
}

std::string last_steps_text(const Outcome& outcome, const scenario::Resolved& settings,
                            const std::vector<std::string>& callers, const text::Paint& paint) {
    if (outcome.end != End::Crashed && outcome.end != End::Stuck) return "";
    const Explanation steps = last_steps(outcome, settings);
    std::string text;
    if (!steps.story.empty())
        text =
            explanation_text(steps, outcome.process_names, paint, text::width_for(STDOUT_FILENO));
    if (!callers.empty())
        text += fmt::format("The function that crashed was called from {}.\n",
                            text::printable(joined(callers)));
    return text.empty() ? "" : text + "\n";
}

/// Returns "" unless the run has broken a promise with an excuse. Prefers the main promises.
std::string excused_promise(const Outcome& outcome) {
    std::string text;
    for (const properties::Report& report : outcome.reports) {
        if (report.verdict != properties::Verdict::Excused || !report.first ||
            report.first->excuse == properties::ExcuseId::LeftOut)
            continue;
        const bool is_main = std::ranges::contains(harness::main_promise_ids(), report.id);
        if (text.empty() || is_main)
            text =
                fmt::format("the promise \"{}\" was broken with an excuse: {}",
                            harness::promise_words(report.id), harness::excuse_text(*report.first));
        if (is_main) break;
    }
    return text;
}

std::string last_line(const harness::OverallVerdict& verdict, const harness::Demands& demands,
                      const Outcome& outcome, const std::string& difference,
                      const text::Printing& how) {
    const text::Paint& paint = how.paint;
    const ExitCode code = exit_code(verdict);
    if (!difference.empty())
        return paint(Tone::Bad,
                     verdict.has_failed() ? "FAILED, and NOT DETERMINISTIC" : "NOT DETERMINISTIC") +
               ": " + difference;
    if (code == ExitCode::Undecided && outcome.end == End::Cut)
        return paint(Tone::Warn, "UNDECIDED: stopped early, without a verdict");
    if (code == ExitCode::Undecided)
        return paint(Tone::Warn, harness::StopSignals::caught()
                                     ? "UNDECIDED: interrupted, without a verdict"
                                     : "UNDECIDED: ended without a verdict");
    const auto intended = harness::judge(demands, outcome).as_intended;
    if (const std::string excused = excused_promise(outcome);
        code == ExitCode::AsExpected && !excused.empty())
        return text::wrapped(
            (intended.empty() ? "PASSED, but "
                              : harness::reproduced_text(intended, outcome) + "; ") +
                excused,
            2, how.width, paint, Tone::Warn);
    if (code == ExitCode::AsExpected && !harness::warning_of(outcome, demands).empty() &&
        intended.empty())
        return paint(Tone::Warn, "PASSED as expected, but see the warning");
    if (code == ExitCode::AsExpected)
        return text::wrapped(
            intended.empty() ? "PASSED, as expected" : harness::reproduced_text(intended, outcome),
            2, how.width, paint, Tone::Good);
    if (code == ExitCode::Inconclusive)
        return paint(Tone::Bad, "INCONCLUSIVE") + ": " +
               joined(verdict.texts(Status::Inconclusive), "; ");
    return paint(Tone::Bad, "FAILED");
}

/// Returns the function that a run calls to ask whether it must stop: the budget is used up, or a
/// signal came.
Result<std::function<bool()>> stop_when(const std::string& budget_text) {
    if (budget_text.empty()) return std::function<bool()>(harness::StopSignals::caught);
    const auto budget = cli::parse_wall_time("--budget", budget_text);
    if (!budget) return budget.error();
    const auto end = std::chrono::steady_clock::now() + budget.value();
    return std::function<bool()>([end] {
        return harness::StopSignals::caught() || std::chrono::steady_clock::now() >= end;
    });
}

/// Parses the simulated time at which the run is cut off: "12.5s", or "12.5" as stories print it.
Result<std::optional<sim::SimTime>> until_of(const std::string& text) {
    if (text.empty()) return std::optional<sim::SimTime>();
    const bool bare = text.find_first_not_of("0123456789.") == std::string::npos;
    const auto span = cli::parse_span("--until", bare ? text + "s" : text);
    if (!span) return span.error();
    return std::optional(sim::SimTime{*span.value()});
}

/// Returns the earliest violation of all properties that are violated without an excuse, or null.
const properties::Violation* first_violation(const Outcome& outcome) {
    const properties::Violation* first = nullptr;
    for (const auto& report : outcome.reports) {
        if (report.verdict != properties::Verdict::Violated || !report.first ||
            report.first->gives_way)
            continue;
        if (first == nullptr || report.first->at < first->at) first = &*report.first;
    }
    return first;
}

/// A repro was written for one failure, even if its run has an earlier violation.
const properties::Violation* violation_to_explain(const scenario::Scenario& scenario,
                                                  const Outcome& outcome) {
    if (scenario.repro)
        if (const auto named = parse_fingerprint(scenario.repro->fingerprint))
            if (violated_at(outcome, *named)) return violation_of(outcome, *named);
    return first_violation(outcome);
}

/// An eviction, or another client's release, ends a lease early by design. What a reader must see
/// then is the harm: two holders.
Explanation explain_harm(const scenario::Scenario& scenario, const Outcome& logged,
                         const properties::Violation& first, const std::function<bool()>& stop) {
    using enum properties::PropertyId;
    const properties::Violation* shown = &first;
    if (first.id == Lock3 && !scenario.repro) {
        const Chronicle log(logged);
        const auto beliefs = std::ranges::find(logged.reports, Belief1, &properties::Report::id);
        if ((kinds::lock3_ended_early.describes(first) ||
             !log.eviction(log.of_ordinal(first.ordinal)).empty()) &&
            beliefs != logged.reports.end() && beliefs->first)
            shown = &*beliefs->first;
    }
    return explain_with_faults(scenario, logged, *shown, stop);
}

/// Returns the cause of the first violation, or std::nullopt if the run has none.
std::optional<Explanation> why_violated(const scenario::Scenario& scenario, const Outcome& outcome,
                                        const harness::RunOptions& options) {
    const properties::Violation* violation = violation_to_explain(scenario, outcome);
    if (violation == nullptr || harness::StopSignals::caught()) return std::nullopt;
    const auto settings = harness::resolve(scenario, outcome.seed);
    if (options.keep_messages) return explain_harm(scenario, outcome, *violation, options.stop);
    harness::RunOptions again = harness::with_messages(options, outcome, violation->at);
    if (outcome.log.empty()) {
        if (violation->ordinal > events_explained) return std::nullopt;
        // What happens soon after a violation can belong to its explanation.
        again.until = std::min(options.until.value_or(sim::SimTime::never()),
                               violation->at + settings.longest_wait());
    }
    const Outcome full = harness::run(scenario, outcome.seed, again);
    return explain_harm(scenario, full, *violation, options.stop);
}

std::string why_text(const std::optional<Explanation>& why, const Outcome& outcome,
                     const text::Printing& how) {
    const text::Paint& paint = how.paint;
    if (const auto* violation = first_violation(outcome);
        !why && violation != nullptr && violation->ordinal > events_explained)
        return fmt::format(
            "The cause is not searched after more than {} events. `{} shrink` looks for a shorter "
            "run that fails.\n\n",
            text::grouped(events_explained), harness::program_name());
    if (!why) return "";
    return fmt::format(
        "{}\n{}\n", paint(Tone::Strong, fmt::format("why {}", properties::code_of(why->property))),
        explanation_text(*why, outcome.process_names, paint, how.width));
}

/// Returns a line for each failure that known.toml could name. Finding the fault class takes
/// several more runs, so it is left out unless `finds_causes`.
std::string fingerprint_lines(const scenario::Scenario& scenario, const Outcome& outcome,
                              const harness::Demands& demands, const harness::RunOptions& options,
                              bool finds_causes) {
    std::vector<Fingerprint> found = repro::fingerprints(outcome);
    // The verdict has the fingerprint of a crash already.
    std::erase_if(found, [&](const auto& one) {
        return one.property ? demands.expects(*one.property) : outcome.end == End::Crashed;
    });
    const auto lines = [&found] {
        std::string out;
        for (const Fingerprint& one : found)
            out += fmt::format("  {:11} {}\n", out.empty() ? "fingerprint" : "", to_string(one));
        return out;
    };
    if (!finds_causes || found.empty()) return lines();
    // With fewer faults, the tested code may crash. That must not replace this run's verdict.
    const auto with_causes = [&] {
        harness::RunOptions limits;
        limits.until = options.until;
        add_causes(found, scenario, outcome.seed, limits);
        return lines();
    };
    return harness::from_child(with_causes, options.stop).value_or(lines());
}

/// Returns the line with the command that a reader most likely needs next, or "".
std::string next_step(const scenario::Scenario& scenario, const Outcome& outcome, ExitCode code,
                      const harness::Repeat& repeat) {
    if (!repeat.until.empty() || code == ExitCode::Undecided) return "";
    std::string command = harness::repeat_command(repeat, outcome.seed);
    const bool failed = code == ExitCode::Violated || first_violation(outcome) != nullptr;
    if (failed && scenario.repro) {
        const Narrator& narrator = narrator_of(scenario.service);
        return fmt::format("  {:11}{} {}\n", narrator.view_label, command, narrator.view_option);
    }
    const std::size_t verb = text::program_word(harness::program_name()).size() + 1;
    command.replace(verb, std::string_view("run").size(), failed ? "shrink" : "explore");
    if (failed) return fmt::format("  shrink     {}\n", command);
    const std::string seed = fmt::format(" --seed {}", outcome.seed);
    return fmt::format("  more runs  {}\n", command.erase(command.find(seed), seed.size()));
}

std::optional<Explanation> steps_to_crash(const Outcome& outcome,
                                          const scenario::Resolved& resolved) {
    if (outcome.end != End::Crashed || outcome.log.empty()) return std::nullopt;
    return last_steps(outcome, resolved);
}

std::optional<std::size_t> decisive_position(const scenario::Scenario& scenario,
                                             const Outcome& logged) {
    auto why = why_violated(scenario, logged, {.keep_log = true, .keep_messages = true});
    if (!why) why = steps_to_crash(logged, harness::resolve(scenario, logged.seed));
    for (const ExplainedStep& step : why.value_or(Explanation()).story)
        if (step.decisive) return step.position;
    return std::nullopt;
}

/// Returns the warnings about the run, formatted for printing. Also corrects `outcome.faults`: a
/// fault that had no effect no longer counts as started.
std::string reviewed(const scenario::Scenario& scenario, const harness::Repeat& repeat,
                     const text::Printing& how, const std::function<bool()>& stop,
                     Outcome& outcome) {
    const harness::Origin origin = origin_of(scenario, repeat, /*is_named=*/true);
    if (outcome.end != End::Finished || origin != harness::Origin::User) return "";
    harness::Tally tally = tally_of_run(outcome, demands_of(scenario, origin));
    const auto try_faults = [&] {
        const harness::FurtherRuns trials{.scenarios = {&scenario, 1},
                                          .workers = {.jobs = 0},
                                          .adds_seeds = false,
                                          .checks = false};
        settle({&tally, 1}, &trials);
        return tally.trials().faults;
    };
    tally.trials().add(
        harness::from_child(try_faults, stop).value_or(std::vector<harness::FaultTrial>()));
    auto without_effect = tally.without_effect();
    for (harness::FaultCount& count : outcome.faults) count.started -= without_effect[count.kind];
    std::string out;
    for (const std::string& warning : author_warnings(scenario, tally, /*has_settled=*/false))
        out += fmt::format("  {}    {}\n", how.paint(Tone::Warn, "warning"),
                           text::wrapped(warning, 13, how.width));
    return out;
}

/// Repeats the run with the messages that its page can show: those around the violation, or else
/// around the first fault. Returns the options of that run.
harness::RunOptions add_messages(const scenario::Scenario& scenario, Outcome& outcome,
                                 harness::RunOptions options) {
    const auto fault = std::ranges::find_if(outcome.log, [](const harness::LoggedEvent& logged) {
        return std::get_if<sim::FaultStarted>(std::get_if<sim::WorldEvent>(&logged.what));
    });
    sim::SimTime focus = fault != outcome.log.end() ? fault->at : sim::SimTime();
    if (outcome.end != End::Finished) focus = sim::SimTime() + outcome.simulated;
    if (const auto* violation = violation_to_explain(scenario, outcome)) focus = violation->at;
    options = harness::with_messages(options, outcome, focus);
    outcome.log = std::vector<harness::LoggedEvent>();
    outcome = harness::run(scenario, outcome.seed, options);
    return options;
}

void write_timelines(const std::string& title, const std::string& command, const Outcome& outcome,
                     const scenario::Resolved& resolved,
                     const std::optional<Explanation>& explanation, Exports& exports) {
    if (cli::OutputFile& html = exports[Export::Html])
        html.write(timeline_html(
            outcome, resolved,
            {title, command, explanation ? explanation : steps_to_crash(outcome, resolved), {}}));
    if (cli::OutputFile& perfetto = exports[Export::Perfetto])
        perfetto_json(outcome, resolved, [&](std::string_view text) { perfetto.write(text); });
}

/// The inputs of the command, loaded and checked.
struct Prepared {
    RunArguments arguments;  ///< with the seed that applies
    scenario::Scenario loaded;
    std::optional<harness::ControlRun> control = {};
    harness::Demands demands = {};
    Claim claim = {};
    std::vector<ContrastRun> contrasts = {};
    harness::RunOptions options = {};

    const scenario::Scenario& scenario() const { return control ? control->scenario : loaded; }
    harness::Repeat repeat() const {
        return {arguments.scenario, arguments.sets, arguments.reproduce_without_config,
                arguments.until};
    }
};

Result<Prepared> prepare(const RunArguments& given) {
    const std::vector<std::string> names{given.scenario};
    auto loaded = cli::load_scenario(given.scenario, {names, given.sets, {}, given.sets_from});
    if (!loaded) return loaded.error();
    Prepared in{given, *std::move(loaded)};
    const std::uint64_t seed = in.arguments.seed =
        cli::seed_for(in.loaded, given.seed, given.seed_given);
    const auto stop = stop_when(given.budget);
    if (!stop) return stop.error();
    in.options.stop = *stop;
    in.control = harness::failing_control(in.loaded, seed, *stop);
    const auto demands = harness::demands_of(in.scenario(), seed);
    if (!demands) return demands.error();
    in.demands = *demands;
    const auto claim = claim_of(given.scenario);
    if (!claim) return claim.error();
    in.claim = *claim;
    // The labels of a claim are true only for its own settings.
    const bool is_as_written = given.sets.empty() && given.until.empty();
    auto contrasts = load_contrasts(is_as_written ? in.claim : Claim(), given.scenario);
    if (!contrasts) return contrasts.error();
    in.contrasts = *std::move(contrasts);
    const auto until = until_of(given.until);
    if (!until) return until.error();
    in.options.until = *until;
    return in;
}

/// The run, and what further runs of its seed have shown.
struct Simulated {
    ToldRun told;
    std::optional<Explanation> why = {};
    harness::OverallVerdict verdict = {};
    std::string contrast = {};
    std::string difference = {};  ///< why the run may not be reproducible
    std::string fingerprints = {};
};

/// Makes all runs, before any result is printed, because each of them may crash. In that case it is
/// called again, in the supervising process, with the `crash`.
Result<Simulated> simulate(const Prepared& in, Exports& exports, const StoryOptions& story,
                           const std::optional<harness::SupervisedCrash>& crash) {
    const scenario::Scenario& scenario = in.scenario();
    const bool quiet = exports.take_standard_output();
    harness::RunOptions options = in.options;
    options.keep_log = true;
    options.keep_messages = in.arguments.verbose || exports[Export::Perfetto];
    options.checkpoints = true;
    LogNeed need = LogNeed::None;
    if (options.keep_messages || exports[Export::Events] || exports[Export::History])
        need = LogNeed::Whole;
    if (exports[Export::Html]) need = LogNeed::ForPage;
    if (need != LogNeed::None && !in.arguments.budget.empty()) need = LogNeed::WithinBudget;
    if (crash) {
        options.stop = harness::StopSignals::caught;  // the budget may be used up by now
        // The last messages belong to the story of a crash, but to --events only if verbose.
        if (!exports[Export::Events] || exports[Export::Html]) options.keep_messages = true;
    }
    auto told =
        crash ? Result<ToldRun>(tell_until_crash(scenario, crash->outcome, options, story, need))
              : run_with_story(scenario, in.arguments.seed, options, story, need);
    if (!told) return told.error();
    Simulated run{*std::move(told)};
    Outcome& outcome = run.told.outcome;
    if (exports[Export::Html] && !options.keep_messages && outcome.end != End::OutOfTime)
        options = add_messages(scenario, outcome, options);
    if (outcome.end == End::OutOfTime)
        outcome.end_detail +=
            harness::StopSignals::caught() ? ", by a signal" : ", when the budget was used up";
    if ((!quiet || exports[Export::Html]) &&
        (!crash || (options.keep_messages && !outcome.log.empty())))
        run.why = why_violated(scenario, outcome, options);
    if (!quiet && !crash)
        run.contrast =
            contrast_text(in.claim, in.contrasts, in.arguments.seed, options.stop, story.width);
    // A crash that a fresh process does not repeat is no failure of this seed.
    if (crash) run.difference = doubt_about(*crash, options.until);
    if (run.difference.empty()) run.verdict = harness::verdict_of(outcome, in.demands);
    if (!crash && run.verdict.status() != Status::Undecided)
        run.difference = difference_without_log(scenario, outcome, options.until);
    if (!run.difference.empty())
        run.verdict.add(Status::Inconclusive, run.difference);
    else if (!quiet && run.verdict.has_failed())
        run.fingerprints =
            fingerprint_lines(scenario, outcome, in.demands, options, run.why && !crash);
    return run;
}

/// Returns false if a file is incomplete.
bool write_files(const Prepared& in, const Simulated& run, const scenario::Resolved& resolved,
                 Exports& exports) {
    const Outcome& outcome = run.told.outcome;
    if (cli::OutputFile& events = exports[Export::Events])
        harness::event_lines(outcome, resolved.plan, [&](std::string_view line) {
            events.write(line);
            events.write("\n");
        });
    if (cli::OutputFile& json = exports[Export::Json])
        json.write(harness::outcome_json(outcome, in.demands, in.repeat(),
                                         {cli::version_number(), harness::build_id()}));
    if (cli::OutputFile& history = exports[Export::History])
        history.write(history::history_of(outcome, resolved));
    write_timelines(in.scenario().name, harness::repeat_command(in.repeat(), in.arguments.seed),
                    outcome, resolved, run.why, exports);
    return exports.close();
}

void print_heading(const Prepared& in, const text::Printing& how, bool quiet) {
    cli::warn_of_unused({&in.loaded, 1}, in.arguments.sets, quiet ? stderr : stdout);
    if (!quiet)
        fmt::print(
            "{}  seed {}{}\n{}", how.paint(Tone::Strong, in.scenario().name), in.arguments.seed,
            in.arguments.verbose ? fmt::format(", plan epoch {}", scenario::plan_epoch) : "",
            how.paint(Tone::Faint,
                      first_paragraph(in.scenario().story, in.contrasts.empty() ? 0 : how.width)));
    if (in.control)
        fmt::print(quiet ? stderr : stdout, "  note       {}\n",
                   text::wrapped(control_text(*in.control), 13, how.width));
}

void print_result(const Prepared& in, Simulated& run, const scenario::Resolved& resolved,
                  const std::optional<harness::SupervisedCrash>& crash, const text::Printing& how) {
    const RunArguments& arguments = in.arguments;
    const scenario::Scenario& scenario = in.scenario();
    Outcome& outcome = run.told.outcome;
    if (arguments.verbose)
        for (const auto& line : outcome.resolved_lines) fmt::print("  drawn: {}\n", line);
    else if (const std::size_t drawn = outcome.resolved_lines.size(); drawn > 0)
        fmt::print(
            "  drawn from the seed: {} {}\n", drawn,
            drawn == 1 ? "value (--verbose shows it)" : "values and faults (--verbose lists them)");
    const std::string cause =
        why_text(run.why, outcome, how) +
        last_steps_text(outcome, resolved, crash ? crash->callers : std::vector<std::string>(),
                        how.paint);
    const harness::Repeat repeat = in.repeat();
    const std::string warnings =
        in.control ? ""
                   : reviewed(scenario, repeat, how,
                              crash ? harness::StopSignals::caught : in.options.stop, outcome);
    // The explanation is a better short story.
    const bool hides_story =
        run.told.story.empty() || (run.why && !arguments.verbose && !arguments.story);
    fmt::print(
        "\n{}{}{}{}  reproduce  {}\n{}  {}\n", hides_story ? "" : run.told.story + "\n", cause,
        harness::verdict_text(outcome, in.demands, how, harness::subject_and_client({&scenario, 1}),
                              in.contrasts.empty()),
        warnings + pin_lines(outcome, resolved, how.width) + run.fingerprints,
        harness::repeat_command(repeat, arguments.seed),
        arguments.html.empty() ? next_step(scenario, outcome, exit_code(run.verdict), repeat) : "",
        last_line(run.verdict, in.demands, outcome, run.difference, how));
}

}  // namespace

ExitCode run(const RunArguments& given) {
    const auto prepared = prepare(given);
    if (!prepared) return cli::bad_input(prepared.error());
    const Prepared& in = *prepared;
    if (!given.break_at.empty())
        if (const auto wrong = harness::stop_in_debugger(
                in.scenario(), in.arguments.seed, given.break_at, {},
                std::bind_front(decisive_position, std::cref(in.scenario()))))
            return cli::bad_input({"--break: " + *wrong, {}});
    const harness::StopSignals signals;
    auto exports = Exports::open(in.arguments);
    if (!exports) return cli::bad_input(exports.error());
    const bool quiet = exports->take_standard_output();
    text::Printing how = text::printing_for(STDOUT_FILENO, given.verbose);
    // The output of a claim is often pasted into a document.
    if (!in.contrasts.empty() && how.width == 0) how.width = claim_columns;
    print_heading(in, how, quiet);

    StoryOptions story;
    story.verbose = given.verbose;
    story.is_short = !given.verbose && !given.story;
    story.paint = how.paint;
    story.width = how.width;
    harness::Supervisor supervisor;
    const auto crash = supervisor.fork_and_wait();
    auto simulated = simulate(in, *exports, story, crash);
    if (!simulated) return cli::bad_input(simulated.error());

    const auto resolved = harness::resolve(in.scenario(), in.arguments.seed);
    const bool whole = write_files(in, *simulated, resolved, *exports);
    if (!whole) simulated->verdict.add(Status::Undecided, "a file was not written");
    // An interruption also stops the second run. Then nobody knows whether the log changed the run.
    if (harness::StopSignals::caught()) {
        simulated->verdict.add(Status::Undecided, "interrupted");
        if (quiet) fmt::print(stderr, "{}: interrupted\n", harness::program_name());
    }
    if (!quiet) print_result(in, *simulated, resolved, crash, how);
    if (!quiet && whole && !given.html.empty())
        fmt::print("  timeline   {}\n", text::printable(given.html));
    fmt::print("{}", simulated->contrast);
    return exit_code(simulated->verdict);
}

}  // namespace lockstep::repro::command
