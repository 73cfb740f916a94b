#include "core/base/format.hpp"
#include "harness/explore/crash_log.hpp"
#include "harness/explore/failing_control.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/report/export_json.hpp"
#include "harness/services.hpp"
#include "harness/services/unused_settings.hpp"
#include "harness/verdict/tally.hpp"
#include "scenarios/format/fault_file.hpp"
#include "support/text/paths.hpp"
#include "support/text/program_word.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/output.hpp"
#include "tools/repro/command/commands.hpp"
#include "tools/repro/every_fault.hpp"
#include "tools/repro/explain/failure_report.hpp"
#include "tools/repro/narrator.hpp"
#include "tools/repro/never_passes.hpp"
#include "tools/repro/original_trial.hpp"
#include "tools/repro/repro.hpp"
#include "tools/repro/story/story.hpp"

#include <cstdio>
#include <unistd.h>

namespace lockstep::repro::command {
namespace {

using harness::Status;
using text::Paint;
using text::Tone;

/// Returns the scenario of the run that gave the result.
const scenario::Scenario& scenario_of(const Repro& repro, const Replay& replay) {
    return replay.retimed ? *replay.retimed : repro.scenario;
}

bool is_own_run(const Repro& repro, const Replay& replay) {
    return replay.outcome.seed == repro.seed && !replay.retimed;
}

std::string why_text(const Repro& repro, const Replay& replay, const Fingerprint& why,
                     const Paint& paint, bool verbose) {
    const auto* violation = violation_of(replay.outcome, why);
    const auto settings = harness::resolve(scenario_of(repro, replay), replay.outcome.seed);
    const auto text_of = [&](Explanation explanation) {
        if (verbose) tell_whole_story(explanation);
        return explanation_text(explanation, replay.outcome.process_names, paint,
                                text::width_for(STDOUT_FILENO));
    };
    if (violation != nullptr)
        return text_of(explain_with_faults(scenario_of(repro, replay), replay.outcome, *violation));
    const auto steps = last_steps_of_repro(replay.outcome, settings, false);
    return fmt::format("{}  {}\n", steps.story.empty() ? "" : text_of(steps),
                       replay.outcome.end_detail);
}

void print_story(const scenario::Scenario& scenario, const harness::Outcome& outcome,
                 const Paint& paint) {
    StoryOptions story;
    story.is_short = true;
    story.paint = paint;
    story.width = text::width_for(STDOUT_FILENO);
    fmt::print("{}\n", tell_story(outcome, harness::resolve(scenario, outcome.seed).plan, story));
}

void print_result(const Repro& repro, const Replay& replay, const Paint& paint, bool verbose) {
    const std::string was = to_string(repro.fingerprint);
    switch (replay.result) {
        case Replay::Result::FailsAgain:
            fmt::print("{}", why_text(repro, replay, repro.fingerprint, paint, verbose));
            fmt::print("{}  {}\n", paint(Tone::Bad, "FAILS AGAIN"), was);
            return;
        case Replay::Result::FailsOtherwise:
            fmt::print("{}", why_text(repro, replay, replay.found.front(), paint, verbose));
            fmt::print("{}  {}\n", paint(Tone::Bad, "FAILS OTHERWISE"),
                       to_string(replay.found.front()));
            fmt::print("  the failure of the repro, {}, did not occur\n", was);
            return;
        case Replay::Result::Held:
            if (failed_at(replay.outcome, repro.fingerprint, true))
                return fmt::print(
                    "{}{}  {} occurred, but only after {}\n",
                    why_text(repro, replay, repro.fingerprint, paint, verbose),
                    paint(Tone::Warn, "EXCUSED"), was,
                    harness::excuse_text(*violation_of(replay.outcome, repro.fingerprint)));
            fmt::print("{}  {} did not occur, and every fault hit its target\n",
                       paint(Tone::Good, "HELD"), was);
            return;
        case Replay::Result::InDoubt:
            fmt::print("{}{}  {}\n",
                       why_text(repro, replay, replay.doubtful.front(), paint, verbose),
                       paint(Tone::Bad, "INCONCLUSIVE"), first_doubt_text(replay.outcome));
            return;
        case Replay::Result::NoLongerExercises:
            fmt::print("{}  {} did not occur, but {}\n", paint(Tone::Warn, "NO LONGER EXERCISES"),
                       was,
                       repro.needs_grant && replay.outcome.exercise.no_grant
                           ? "no client got the lock"
                           : "some faults missed their targets:");
            for (const auto& label : replay.missed)
                fmt::print("  missed: {}\n", text::printable(label));
            return;
    }
}

/// True if the code has changed, and the repro's own run holds, as do its neighbours.
bool is_mended(const Repro& repro, const Replay& replay) {
    return replay.result == Replay::Result::Held && is_own_run(repro, replay) &&
           replay.other_seeds > 0;
}

void print_seeds(const Repro& repro, const Replay& replay, bool with_sets) {
    if (const auto drawn = drawn_in_another_epoch(repro))
        fmt::print("  {} was drawn in plan epoch {}; the same seed may now draw another value\n",
                   text::printable(*drawn), repro.plan_epoch);
    if (replay.other_seeds == 0) return;
    const char* writer = of_another_release(repro) ? "release" : "build";
    const std::string tried = text::counted(replay.other_seeds, "other seed") + " and " +
                              text::counted(replay.other_timings, "nearby timing");
    const std::string run =
        fmt::format("seed {}{}", replay.outcome.seed, replay.retimed ? " with shifted times" : "");
    if (with_sets)
        return fmt::print(
            "  another {} wrote this repro, so {} were tried, too; the result is that of {}\n",
            writer, tried, run);
    if (is_mended(repro, replay)) {
        const std::uint64_t weak = replay.other_seeds - replay.others_held;
        return fmt::print(
            "  a different program recorded the failure; also tried {}: none shows it{}\n", tried,
            weak == 0 ? "" : fmt::format(" ({} of the seeds missed a fault)", text::grouped(weak)));
    }
    fmt::print("  another {} wrote this repro, and its seed {} no longer shows the failure\n",
               writer, repro.seed);
    if (replay.result == Replay::Result::FailsAgain)
        return fmt::print("  tried {}: {} shows it{}\n", tried, run,
                          why_it_never_passes(repro, replay.outcome).empty()
                              ? fmt::format("; `{} accept` keeps that run", harness::program_name())
                              : "");
    fmt::print(
        "  tried {}: none shows it, and {} of the seeds hold with all faults; `{} confirm --seeds "
        "N` tries more\n",
        tried, text::grouped(replay.others_held), harness::program_name());
    if (!is_own_run(repro, replay)) fmt::print("  the result above is that of {}\n", run);
}

void print_digest(const Repro& repro, const Replay& replay, const Paint& paint) {
    fmt::print("  digest {:016x}", replay.outcome.digest);
    if (replay.untrustworthy)
        fmt::print(
            ", {} {:016x}, which this same program wrote into the repro: NOT DETERMINISTIC\n",
            paint(Tone::Bad, "not"), repro.digest);
    else if (replay.same_digest)
        fmt::print(", the same as in the repro{}\n",
                   replay.same_build ? "" : fmt::format(" (from another build, {})", repro.build));
    else
        fmt::print("; the repro has {:016x}, because {}\n", repro.digest,
                   replay.edited               ? "it was edited"
                   : of_another_release(repro) ? "another release wrote it"
                                               : "another build wrote it");
}

/// The settings have ended the failure of the repro. Says what they do to the original scenario.
Status print_original(const ReplayArguments& arguments, const Repro& repro) {
    using enum OriginalTrial::Result;
    const std::string sets = cli::sets_text(arguments.sets);
    const auto trial = try_original(repro, arguments.sets, harness::StopSignals::caught);
    if (!repro.original || trial.result == NotTried) {
        fmt::print(
            "  with {0}, this repro holds; without that, it fails again\n"
            "  this says nothing about the original scenario: {1}\n"
            "  try more seeds: {2} confirm {3} {0}\n",
            sets, text::printable(trial.text), text::program_word(harness::program_name()),
            text::shell_path(arguments.file));
        return harness::StopSignals::caught() ? Status::Undecided : Status::Passed;
    }
    if (trial.result == Fails) {
        fmt::print(
            "{}  with {}, only this repro holds; the original scenario has this failure: {}\n"
            "  see it: {} --seed {}\n",
            text::paint_for(STDOUT_FILENO)(Tone::Bad, "STILL FAILS"), sets, trial.text,
            original_command(*repro.original, "run", arguments.sets), trial.seed);
        return Status::Failed;
    }
    fmt::print(
        "  {} prevents it here and in {} run{} of the original scenario; without that, both fail\n"
        "  try more seeds: {}\n",
        sets, trial.runs, trial.runs == 1 ? "" : "s",
        original_command(*repro.original, "explore", arguments.sets));
    return Status::Passed;
}

/// The repro has held with `arguments.sets`. Says whether it fails without them. The result is
/// undecided if only a run fails that was not tried with them.
Status print_control(const ReplayArguments& arguments, const Repro& stored, const Replay& replay) {
    const std::string sets = cli::sets_text(arguments.sets);
    harness::RunOptions options;
    options.stop = harness::StopSignals::caught;
    const Replay before = replay_any_seed(stored, options);
    if (before.outcome.end == harness::End::OutOfTime) return Status::Passed;
    if (before.result != Replay::Result::FailsAgain) {
        fmt::print("  it does not occur without {} either\n", sets);
        return Status::Passed;
    }
    if (!is_own_run(stored, before) && replay.other_seeds == 0) {
        const bool can_be_kept = why_it_never_passes(stored, before.outcome).empty();
        fmt::print(
            "  this very run does not fail without {} either, but a nearby one does; `{} {}\n",
            sets, harness::program_name(),
            can_be_kept ? "accept` the repro, and try again" : "confirm` tries more seeds");
        return Status::Undecided;
    }
    return print_original(arguments, stored);
}

/// The repro still fails with the settings. They may yet mend the original scenario: if three
/// servers were shrunk to two, for example, the same cut now destroys the majority.
void print_unmended(const ReplayArguments& arguments, const Repro& repro, bool fails_again) {
    using enum OriginalTrial::Result;
    const std::string sets = cli::sets_text(arguments.sets);
    if (fails_again)
        fmt::print("  {} does not prevent it in this repro\n", sets);
    else
        fmt::print("  with {}, the run has this other failure\n", sets);
    if (!repro.original) return;
    const auto trial = try_original(repro, arguments.sets, harness::StopSignals::caught);
    if (trial.result == NotTried)
        fmt::print("  this says nothing about the original scenario: {}\n",
                   text::printable(trial.text));
    else if (trial.result == Fails)
        fmt::print("  the original scenario fails with it, too (seed {}): {}\n", trial.seed,
                   trial.text);
    else
        fmt::print(
            "  but the original scenario passes {} run{} with it: shrinking may have changed the "
            "cause\n"
            "  try more seeds: {}\n",
            trial.runs, trial.runs == 1 ? "" : "s",
            original_command(*repro.original, "explore", arguments.sets));
}

bool sets_unused_key(const Repro& repro, const std::vector<std::string>& sets) {
    for (const harness::UnusedSetting& unused : harness::unused_settings(repro.scenario, sets))
        for (const std::string& set : sets)
            if (set.starts_with(unused.key + "=")) return true;
    return false;
}

/// Says what --set achieved. Returns what the further runs have shown.
Status print_repair(const ReplayArguments& arguments, const Repro& tried, const Replay& replay) {
    using enum Replay::Result;
    const std::string sets = cli::sets_text(arguments.sets);
    const auto stored = load_repro(arguments.file);
    if (!stored) return Status::Passed;
    if (stored.value().scenario == tried.scenario)
        fmt::print("  {} changes nothing: the repro already has these values\n", sets);
    else if (replay.result != Held && sets_unused_key(tried, arguments.sets))
        fmt::print("  this run does not show whether {} is a repair; see the warning\n", sets);
    else if (replay.result == FailsAgain || replay.result == FailsOtherwise)
        print_unmended(arguments, tried, replay.result == FailsAgain);
    else if (replay.result == NoLongerExercises || replay.result == InDoubt)
        fmt::print("  so this run does not show whether {} is a repair\n", sets);
    else
        return print_control(arguments, stored.value(), replay);
    return Status::Passed;
}

void print_next_step(const ReplayArguments& arguments, const Repro& repro, const Replay& replay) {
    const std::string program = text::program_word(harness::program_name());
    const std::string file = text::shell_path(arguments.file);
    if (replay.result == Replay::Result::Held)
        fmt::print("  one seed can hold by luck; try more: {} confirm {}\n", program, file);
    else if (replay.result != Replay::Result::NoLongerExercises)
        fmt::print("  replay it again after a fix, or see it: {} run {} {}\n", program, file,
                   narrator_of(repro.scenario.service).view_option);
}

/// Prints where the events first differ from those of another run. Returns an error if the other
/// run's events cannot be read.
Result<bool> compare(const ReplayArguments& arguments, const Repro& repro, const Replay& replay) {
    if (arguments.against.empty()) return true;
    const auto difference = compare_events(replay.outcome, repro.scenario, arguments.against);
    if (!difference) return difference.error();
    if (!difference.value()) {
        fmt::print("  the events are the same as in {}\n", text::printable(arguments.against));
        return true;
    }
    const auto& first = *difference.value();
    fmt::print("  first difference, {}:{}\n    there  {}\n    here   {}\n",
               text::printable(arguments.against), first.line,
               first.theirs.empty() ? "no more events" : text::printable(first.theirs),
               first.ours.empty() ? "no more events" : text::printable(first.ours));
    return true;
}

}  // namespace

ExitCode replay(const ReplayArguments& arguments) {
    const auto loaded = load_repro(arguments.file, arguments.sets);
    if (!loaded) return cli::bad_input(loaded.error());
    const Repro& repro = loaded.value();
    cli::OutputFile events("--events", arguments.events);
    if (const auto checked = cli::check_outputs({&events}, {arguments.against}); !checked)
        return cli::bad_input(checked.error());
    cli::warn_of_unused({&repro.scenario, 1}, arguments.sets,
                        events.is_standard_output() ? stderr : stdout);
    const harness::StopSignals signals;
    harness::RunOptions options;
    options.keep_log = true;
    options.keep_messages = true;
    options.stop = harness::StopSignals::caught;
    // Events of two builds can only be compared if both ran the same seed.
    const bool wants_events = !arguments.events.empty() || !arguments.against.empty();
    Replay replay = replay_any_seed(repro, options);
    const bool fatal = harness::is_fatal(replay.outcome.end_detail);
    if (fatal)
        replay.outcome =
            harness::with_crash_log(scenario_of(repro, replay), replay.outcome, options);
    Replay own;
    if (wants_events)
        own = fatal && is_own_run(repro, replay) ? replay : repro::replay(repro, options);
    if (replay.outcome.end == harness::End::OutOfTime || own.outcome.end == harness::End::OutOfTime)
        return ExitCode::Undecided;
    harness::OverallVerdict verdict = verdict_of(replay);
    if (events) {
        harness::event_lines(own.outcome,
                             harness::resolve(scenario_of(repro, own), repro.seed).plan,
                             [&](std::string_view line) {
                                 events.write(line);
                                 events.write("\n");
                             });
        if (!cli::close_outputs({&events}))
            verdict.add(harness::Status::Undecided, "a report was not written");
        if (events.is_standard_output()) return exit_code(verdict);
    }
    const Paint paint = text::paint_for(STDOUT_FILENO);
    if (replay.outcome.end == harness::End::Crashed)
        print_story(scenario_of(repro, replay), replay.outcome, paint);
    print_result(repro, replay, paint, arguments.verbose);
    if (!replay.left_out.empty())
        fmt::print("  {}\n", harness::control_text({{}, {}, replay.left_out}));
    if (!arguments.sets.empty()) verdict.add(print_repair(arguments, repro, replay), "the repair");
    print_seeds(repro, replay, !arguments.sets.empty());
    if (wants_events && !is_own_run(repro, replay))
        fmt::print("  the events are those of the repro's own seed, {}\n", repro.seed);
    if (!fatal && is_own_run(repro, replay) && (arguments.sets.empty() || !replay.edited) &&
        (arguments.verbose || replay.edited || !is_mended(repro, replay)))
        print_digest(repro, replay, paint);
    if (arguments.sets.empty() && is_own_run(repro, replay) && replay.other_seeds == 0)
        print_next_step(arguments, repro, replay);
    if (const auto compared = compare(arguments, repro, own); !compared)
        return cli::bad_input(compared.error());
    return exit_code(verdict);
}

}  // namespace lockstep::repro::command
