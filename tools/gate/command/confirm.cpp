#include "core/base/format.hpp"
#include "harness/explore/explore.hpp"
#include "harness/services.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/progress.hpp"
#include "tools/gate/command/commands.hpp"
#include "tools/gate/odds.hpp"
#include "tools/repro/repro.hpp"

#include <string>

namespace lockstep::gate::command {
namespace {

using harness::Outcome;
using harness::Status;

constexpr double doubt = 0.05;

/// The worker decides this, because it needs names that the parent does not get.
enum class SeedResult : std::uint8_t { Held, Again, Otherwise, Missed, Doubtful, Excused };

struct Confirmed {
    std::uint64_t runs = 0;
    std::uint64_t again = 0;      ///< failed for the same reason
    std::uint64_t otherwise = 0;  ///< failed for another reason
    /// No failure, but a fault missed its target: such a run proves nothing.
    std::uint64_t missed = 0;
    std::uint64_t doubtful = 0;  ///< missed a time limit, under settings that may be too tight
    std::uint64_t excused = 0;   ///< had the failure, but after an assumption was broken
    bool unfinished = false;
};

SeedResult judged(repro::Repro repro, std::uint64_t seed) {
    repro.seed = seed;
    const repro::Replay replayed = repro::replay(repro);
    using Result = repro::Replay::Result;
    switch (replayed.result) {
        case Result::FailsAgain:
            return SeedResult::Again;
        case Result::FailsOtherwise:
            return SeedResult::Otherwise;
        case Result::NoLongerExercises:
            return SeedResult::Missed;
        case Result::InDoubt:
            return SeedResult::Doubtful;
        case Result::Held:
            break;
    }
    return repro::failed_at(replayed.outcome, repro.fingerprint, true) ? SeedResult::Excused
                                                                       : SeedResult::Held;
}

/// For a run that has ended its worker.
SeedResult judged_crash(const repro::Repro& repro, const Outcome& crash) {
    return repro::covers(repro.fingerprint, repro::fingerprints(crash).front())
               ? SeedResult::Again
               : SeedResult::Otherwise;
}

void count(SeedResult result, Confirmed& all) {
    ++all.runs;
    if (result == SeedResult::Again) ++all.again;
    if (result == SeedResult::Otherwise) ++all.otherwise;
    if (result == SeedResult::Missed) ++all.missed;
    if (result == SeedResult::Doubtful) ++all.doubtful;
    if (result == SeedResult::Excused) ++all.excused;
}

/// Counts the repro's own seed only if `own` is true.
Confirmed run_seeds(const repro::Repro& repro, std::uint64_t first, std::uint64_t seeds,
                    unsigned jobs, bool own) {
    harness::ExplorePlan plan;
    plan.first_seed = first;
    plan.seeds = seeds;
    plan.jobs = jobs;
    Confirmed all;
    cli::Progress progress("confirm");
    const auto exploration = harness::run_jobs<SeedResult>(
        plan, [&](std::size_t, std::uint64_t seed) { return judged(repro, seed); },
        [&](std::size_t, const harness::JobResult<SeedResult>& result) {
            if (own || result.run.seed != repro.seed)
                count(result.value ? *result.value : judged_crash(repro, result.run), all);
        },
        [&](const harness::ExploreProgress& p) { progress.show(p); });
    all.unfinished = exploration.interrupted || !exploration.given_up.empty();
    return all;
}

std::string why_not_counted(const repro::Repro& repro) {
    return repro.needs_grant ? "a fault hit nobody or no client got the lock"
                             : "a fault hit nobody";
}

std::string own_text(const repro::Repro& repro, const Confirmed& own) {
    if (own.runs == 0) return "gave no result";
    if (own.again > 0) return "fails for this reason";
    if (own.otherwise > 0) return "fails for another reason";
    if (own.excused > 0) return "has the failure, but with an excuse";
    if (own.doubtful > 0) return "is inconclusive";
    return own.missed > 0 ? "does not fail, but " + why_not_counted(repro) : "does not fail";
}

void print(const repro::Repro& repro, const Confirmed& own, const Confirmed& others,
           const ConfirmArguments& arguments) {
    const std::uint64_t seeds = arguments.seeds;
    fmt::print("{}\n", repro::to_string(repro.fingerprint));
    fmt::print("before: failed with seed {}, as the repro says (program {})\n",
               repro.digest_seed.value_or(repro.seed),
               repro.build.empty() ? "unknown" : repro.build);
    if (!arguments.sets.empty()) fmt::print("tried:  {}\n", cli::sets_text(arguments.sets));
    fmt::print("now:    seed {} {}\n", repro.seed, own_text(repro, own));
    if (others.runs == 0) return;
    fmt::print("        {} of {} other seeds fail for this reason\n", text::grouped(others.again),
               text::grouped(others.runs));
    if (others.otherwise > 0)
        fmt::print("        {} fail for another reason\n", text::grouped(others.otherwise));
    if (others.missed > 0)
        fmt::print("        {} do not fail, but {}: these runs do not count\n",
                   text::grouped(others.missed), why_not_counted(repro));
    if (others.excused > 0)
        fmt::print("        {} have the failure, but with an excuse\n",
                   text::grouped(others.excused));
    const std::uint64_t telling = others.runs - others.missed;
    if (others.doubtful > 0)
        fmt::print("        {} are inconclusive\n", text::grouped(others.doubtful));
    else if (others.excused > 0)
        fmt::print("        the failure rate is unknown\n");
    else if (telling > 0)
        fmt::print("        the failure rate is at most {:.3g}%, with 95% confidence\n",
                   rate_at_most(others.again, telling, doubt) * 100);
    else
        fmt::print("        the failure rate is unknown; {}\n",
                   arguments.sets.empty() ? "edit the repro so that its faults hit somebody"
                                          : "`replay` with the same --set says what is missing");
    if (others.runs < seeds)
        fmt::print("undecided: only {} of {} runs gave a result\n", text::grouped(others.runs),
                   text::grouped(seeds));
}

/// Each text is a last line for the command.
harness::OverallVerdict verdict_of(const Confirmed& own, const Confirmed& others) {
    harness::OverallVerdict verdict;
    verdict.add(Status::Passed, "PASSED");
    if (own.again + own.otherwise + others.again + others.otherwise > 0)
        verdict.add(
            Status::Failed,
            "FAILED. `replay` tells why, and `explore` with this file finds the other seeds.");
    if (own.doubtful + others.doubtful > 0)
        verdict.add(
            Status::Inconclusive,
            "INCONCLUSIVE: a time limit was missed, but the settings may be too tight for it. "
            "`explore` with this file names them.");
    if (own.excused + others.excused > 0)
        verdict.add(Status::Inconclusive,
                    "INCONCLUSIVE: the failure still occurs, and is only excused. `explore` with "
                    "this file names the excuse; change the setting or the fault behind it.");
    if (own.unfinished || others.unfinished || others.runs <= others.missed)
        verdict.add(Status::Undecided, "UNDECIDED");
    return verdict;
}

}  // namespace

ExitCode confirm(const ConfirmArguments& arguments) {
    if (const auto fits = cli::check_seeds(1, arguments.seeds); !fits)
        return cli::bad_input(fits.error());
    const auto loaded = repro::load_repro(arguments.repro, arguments.sets);
    if (!loaded) return cli::bad_input(loaded.error());
    const repro::Repro& repro = loaded.value();
    cli::warn_of_unused({&repro.scenario, 1}, arguments.sets);
    const auto jobs = cli::jobs_of(arguments.jobs);
    // Do not count the repro's own seed: it was chosen because it fails, so it would distort the
    // rate.
    const bool among = repro.seed >= 1 && repro.seed <= arguments.seeds;
    const Confirmed own = run_seeds(repro, repro.seed, 1, 1, true);
    Confirmed others;
    if (!own.unfinished)
        others = run_seeds(repro, 1, arguments.seeds + (among ? 1 : 0), jobs, false);
    print(repro, own, others, arguments);
    const harness::OverallVerdict verdict = verdict_of(own, others);
    const Status status = verdict.status();
    if (!arguments.sets.empty() && (status == Status::Passed || status == Status::Undecided))
        fmt::print("These runs have only the repro's faults. Also try the original scenario{}\n",
                   repro.original
                       ? ": " + repro::original_command(*repro.original, "gate", arguments.sets)
                       : ".");
    fmt::print("{}\n", verdict.texts(status).front());
    return exit_code(verdict);
}

}  // namespace lockstep::gate::command
