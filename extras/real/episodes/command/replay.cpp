#include "extras/real/episodes/command/replay.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/episodes/command/telling.hpp"
#include "extras/real/sandbox/world.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/explore/stop_signals.hpp"
#include "tools/cli/input.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::real::episodes {
namespace {

namespace fs = std::filesystem;
using real::labelled;
using real::Repro;

constexpr std::size_t replayed_lines = 12;

struct OpenRepro {
    Repro& repro;
    Workers workers = {};
    /// The user's folder, if the commands run in another one.
    fs::path origin = {};
    std::optional<WorkFolder> work = {};
};

/// A copy of the project must test its own files. So the folder of the repro counts only if this
/// one lacks them, or if the repro names none.
bool runs_elsewhere(const Repro& repro) {
    std::error_code unknown;
    if (!fs::is_directory(repro.folder, unknown) || fs::equivalent(repro.folder, ".", unknown))
        return false;
    return std::ranges::none_of(repro.programs.hashes, [&](const auto& program) {
        return program.first.starts_with("./") && fs::exists(program.first, unknown);
    });
}

/// Reads the repro, changes to its folder, and prints its commands. Runs none of them.
Result<OpenRepro> open_repro(const std::string& path, Repro& repro) {
    if (const auto done = repro.read(path); !done) return done.error();
    OpenRepro open{repro};
    std::error_code error;
    if (runs_elsewhere(open.repro)) {
        open.origin = fs::current_path(error);
        fs::current_path(open.repro.folder, error);
        if (error) return Error{"live.folder: " + error.message(), path, open.repro.options_line};
    }
    if (const auto done = repro.prepare(path); !done) return done.error();
    if (const std::string why = sandbox::why_unavailable(); !why.empty()) return cli::error_of(why);
    auto work = open.workers.make_folder();
    if (!work) return work.error();
    open.work.emplace(std::move(work).value());
    const Setup& setup = repro.setup();
    const Secrets secrets = setup.secrets();
    fmt::print(
        "Running these commands in {}\n{}{}{}", text::printable(fs::current_path(error).string()),
        labelled("server", secrets.hidden_in_command(setup.server_program + setup.server_command)),
        labelled("ready", secrets.hidden_in_command(setup.server_ready)), repro.words().clients);
    std::fflush(stdout);
    return open;
}

/// Plays the episode. If that is not the recorded run, the programs may also have another lease by
/// now. So it then surveys them, and plays again.
Result<Played> play_repro(OpenRepro& open, const std::string& stem) {
    Repro& repro = open.repro;
    const Error interrupted = cli::error_of("interrupted");
    std::optional<Played> first;
    if (!repro.edited && changed_files(repro.programs).empty()) {
        first = repro.play(open.workers, {stem});
        if (!first) return interrupted;
        if (first->failed() && first->result.kind == repro.kind &&
            digest_text(first->result.digest) == repro.digest)
            return *first;
    }
    const Result<bool> has_changed = repro.survey(open.workers);
    if (!has_changed) return has_changed.error();
    auto played = repro.play(open.workers, {stem});
    if (!played) return interrupted;
    if (played->timed_out) return *played;
    if (!played->has_verdict()) return cli::error_of(played->result.error);
    if (!has_changed.value()) {
        if (first) played->repeats = is_same_run(*first, *played);
    } else if (first) {
        // The same programs have given another survey, so they may not repeat at all.
        if (const auto again = repro.play(open.workers, {}))
            played->repeats = is_same_run(*again, *played);
    }
    return *played;
}

/// True if the run has failed, but with an excuse. Its verdict names the excuse.
bool is_set_aside(const Played& played) {
    return played.has_verdict() && played.result.verdict.outcome == Outcome::NotTested;
}

harness::ExitCode print_verdict(const Repro& repro, const Played& played,
                                const text::Paint& paint) {
    using text::Tone;
    const EpisodeResult& result = played.result;
    const std::string kind = text::printable(repro.kind);
    const std::string text = text::printable(result.verdict.text);
    const bool is_known = repro.expects(result.kind);
    if (played.failed() && (result.kind == repro.kind || !is_known)) {
        fmt::print("{}  {}: {}\n{}",
                   paint(Tone::Bad, result.kind == repro.kind ? "FAILS AGAIN" : "FAILS OTHERWISE"),
                   result.kind, text, labelled("details", result.verdict.details));
        if (result.kind != repro.kind)
            fmt::print("  the failure of the repro, {}, did not occur\n", kind);
        return harness::ExitCode::Violated;
    }
    if (is_set_aside(played)) {
        fmt::print("{}  {}\n", paint(Tone::Warn, "INCONCLUSIVE"), text);
        return harness::ExitCode::Inconclusive;
    }
    std::vector<std::string> missed;
    for (const harness::FaultCount& count : result.faults)
        if (count.started < count.planned) missed.push_back(count.kind);
    if (const std::string idle = repro.why_idle(result); !missed.empty() || !idle.empty()) {
        fmt::print("{}  {} did not occur, but {}\n", paint(Tone::Warn, "NO LONGER EXERCISES"), kind,
                   missed.empty() ? text::printable(idle)
                                  : "some faults missed their targets: " + joined(missed));
        return harness::ExitCode::Undecided;
    }
    fmt::print("{}  {} did not occur, and every fault hit its target\n", paint(Tone::Good, "HELD"),
               kind);
    if (result.verdict.outcome == Outcome::Passed)
        fmt::print("{}", labelled("details", result.verdict.details));
    if (is_known) fmt::print("{}", labelled("expected", result.kind + ": " + text));
    if (result.verdict.outcome == Outcome::ServerLimit) fmt::print("{}", labelled("limit", text));
    return harness::ExitCode::AsExpected;
}

void print_sameness(const OpenRepro& open, const EpisodeResult& result, bool repeats) {
    const Repro& repro = open.repro;
    const Programs now = programs_of(repro.setup(), result.inputs);
    const std::vector<std::string> changes = differences(repro.programs, now);
    const std::string digest = digest_text(result.digest);
    fmt::print("{}", labelled("programs", changes.empty() ? "the same as in the repro"
                                                          : joined(changes, "\n")));
    if (digest == repro.digest)
        return fmt::print("  digest {}, the same as in the repro\n", digest);
    std::error_code unknown;
    std::vector<std::string> reasons;
    if (!repeats) reasons.emplace_back("the programs are not deterministic");
    if (repro.edited) reasons.emplace_back("it was edited");
    if (!changes.empty()) reasons.emplace_back("the programs or their files differ");
    if (repro.programs.environment != now.environment)
        reasons.emplace_back("the environment variables differ");
    if (repro.folder != fs::current_path(unknown)) reasons.emplace_back("it ran in another folder");
    if (repro.build != harness::build_id()) reasons.emplace_back("another build wrote it");
    fmt::print("  digest {}; the repro has {}, {}\n", digest, repro.digest,
               reasons.empty() ? "perhaps from another processor or kernel"
                               : "because " + joined(reasons, ", and "));
    fmt::print("{}", labelled("warning", sandbox::warning_of_rdrand()));
}

/// True if the failure is absent from a run that is neither the recorded one nor an edited one.
bool may_have_missed(const OpenRepro& open, const Played& played) {
    const Repro& repro = open.repro;
    const EpisodeResult& result = played.result;
    if (played.failed() && (result.kind == repro.kind || !repro.expects(result.kind))) return false;
    return !repro.edited && digest_text(result.digest) != repro.digest;
}

/// True if no file is known to have changed, so that nothing was repaired.
bool has_same_files(const OpenRepro& open, const EpisodeResult& result) {
    const Repro& repro = open.repro;
    if (!changed_files(repro.programs).empty()) return false;
    const Programs now = programs_of(repro.setup(), result.inputs);
    if (now.others_hash == repro.programs.others_hash) return true;
    // A run that goes another way may read more files, although none has changed.
    std::error_code unknown;
    return now.other_files != repro.programs.other_files &&
           (now.environment != repro.programs.environment ||
            repro.folder != fs::current_path(unknown) || repro.build != harness::build_id());
}

/// Any change of a program shifts its timing, and that alone can hide a failure. So this looks for
/// the failure in similar runs.
harness::ExitCode print_miss(const OpenRepro& open, const Played& first, const text::Paint& paint) {
    const std::string kind = text::printable(open.repro.kind);
    std::string excuse;
    for (std::int64_t run = 1; run <= Repro::variants; ++run) {
        const auto [change, played] = open.repro.play_variant(open.workers, run);
        if (!played) return harness::ExitCode::Undecided;
        throw_if_own_bug(played->result.error);
        if (excuse.empty() && is_set_aside(*played))
            excuse = fmt::format("with {}, {}", change, played->result.verdict.text);
        if (!played->failed() || played->result.kind != open.repro.kind) continue;
        fmt::print("{}  {}, but not in the run above. With {}: {}\n",
                   paint(text::Tone::Bad, "FAILS AGAIN"), kind, change,
                   text::printable(played->result.verdict.text));
        return harness::ExitCode::Violated;
    }
    if (!first.failed() && (is_set_aside(first) || !excuse.empty())) {
        fmt::print("{}  {}\n", paint(text::Tone::Warn, "INCONCLUSIVE"),
                   is_set_aside(first) ? first.result.verdict.text : excuse);
        return harness::ExitCode::Inconclusive;
    }
    if (!has_same_files(open, first.result)) {
        const harness::ExitCode code = print_verdict(open.repro, first, paint);
        fmt::print("  {} other runs did not show it either. {}\n", Repro::variants,
                   open.repro.words().after_repair);
        return code;
    }
    fmt::print(
        "{}  {} did not occur, nor in {} more runs. But no file is known to have changed, so "
        "this other run shows no repair. {}\n",
        paint(text::Tone::Warn, "INCONCLUSIVE"), kind, Repro::variants,
        open.repro.words().after_doubt);
    return harness::ExitCode::Inconclusive;
}

/// Says why the repro has no verdict. Changed programs are the likely reason.
harness::ExitCode without_verdict(const OpenRepro& open, const Result<Played>& played) {
    if (!harness::StopSignals::caught())
        fmt::print("{}", labelled("programs", joined(changed_files(open.repro.programs), "\n")));
    std::fflush(stdout);
    if (!played) return live_error(played.error(), open.repro.words().tool);
    fmt::print(stderr, "{}: the run had no result in time; look for a program that never waits\n",
               open.repro.words().tool);
    return harness::ExitCode::Undecided;
}

}  // namespace

harness::ExitCode replay_episode(const repro::command::ReplayArguments& arguments, Repro& repro) {
    if (!arguments.sets.empty() || !arguments.events.empty() || !arguments.against.empty())
        return cli::bad_input(
            {"--set, --events and --against are only for scenarios; to change a repro "
             "of real programs, edit a copy",
             arguments.file});
    auto opened = open_repro(arguments.file, repro);
    if (!opened) return cli::bad_input(opened.error());
    OpenRepro& open = opened.value();
    const harness::StopSignals signals;
    const fs::path folder = open.origin / ".lockstep/live";
    std::error_code error;
    fs::create_directories(folder, error);
    const std::string stem =
        error ? "" : (folder / ("replay-" + fs::path(arguments.file).stem().string())).string();
    const auto played = play_repro(open, stem);
    if (!played || played.value().timed_out) return without_verdict(open, played);
    const EpisodeResult& result = played.value().result;
    fmt::print("\n{}", story_text(result.story, replayed_lines));
    const text::Paint paint = text::paint_for(STDOUT_FILENO);
    const harness::ExitCode code = may_have_missed(open, played.value())
                                       ? print_miss(open, played.value(), paint)
                                       : print_verdict(open.repro, played.value(), paint);
    fmt::print("{}{}", labelled("lacking", joined(result.lacks, "\n")), files_text(stem, false));
    const bool repeats = played.value().repeats != false;
    print_sameness(open, result, repeats);
    if (repeats) return code;
    fmt::print("{}", labelled("warning", doubt_about(open.workers, repro)));
    return harness::ExitCode::Inconclusive;
}

harness::ExitCode shrink_episode(const repro::command::ShrinkArguments& arguments,
                                 const std::shared_ptr<Repro>& repro) {
    if (arguments.seed_given || !arguments.property.empty() ||
        (!arguments.sets.empty() && arguments.sets_from.file.empty()))
        return cli::bad_input(
            {"--seed, --property and --set are only for scenarios; to change a repro "
             "of real programs, edit a copy",
             arguments.scenario});
    const auto budget = cli::parse_wall_time("--for", arguments.span);
    if (!budget) return cli::bad_input(budget.error());
    if (!arguments.out.empty() && fs::exists(arguments.out))
        return cli::bad_input(
            {"--out: this file already exists; remove it, or name another", arguments.out});
    auto opened = open_repro(arguments.scenario, *repro);
    if (!opened) return cli::bad_input(opened.error());
    OpenRepro& open = opened.value();
    const fs::path out =
        open.origin / (arguments.out.empty() ? ".lockstep/repros/" : arguments.out);
    if (const auto checked = repro::check_repro_place(out.parent_path(), out.filename()); !checked)
        return cli::bad_input(checked.error());
    const harness::StopSignals signals;
    const auto played = play_repro(open, "");
    if (!played || played.value().timed_out) return without_verdict(open, played);
    if (!played.value().failed())
        return cli::bad_input(
            {fmt::format("this repro no longer fails. {}", repro->words().after_doubt),
             arguments.scenario});
    const std::uint64_t seed = repro->words().seed;
    Finding finding{played.value().result.kind, {seed}, false, seed, repro, played.value()};
    open.workers.jobs = cli::jobs_of(0);
    work_out(finding, open.workers, budget.value(),
             {out.has_parent_path() ? out.parent_path().string() : ".", out.filename().string()});
    fmt::print("\n{}", finding_text(finding, text::printing_for(STDOUT_FILENO, false)));
    if (harness::StopSignals::caught()) return harness::ExitCode::Undecided;
    return finding.doubt.empty() ? harness::ExitCode::AsExpected : harness::ExitCode::Inconclusive;
}

}  // namespace lockstep::real::episodes
