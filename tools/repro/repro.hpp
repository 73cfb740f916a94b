#pragma once

#include "core/base/result.hpp"
#include "harness/result/overall_verdict.hpp"
#include "harness/run.hpp"
#include "scenarios/format/scenario.hpp"
#include "tools/repro/fingerprint.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::repro {

/// The run that was shrunk to a repro.
struct OriginalRun {
    std::string scenario;  ///< its name or path, as the user typed it
    std::vector<std::string> sets;
    std::uint64_t seed = 1;
};
std::optional<OriginalRun> original_of(const scenario::ReproNote& note);
/// Returns a command such as "lockstep gate mine.toml --set a=1", with `sets` after the run's own.
std::string original_command(const OriginalRun& run, const std::string& verb,
                             const std::vector<std::string>& sets);

/// A failure that can be reproduced. It has a scenario with its fault plan written out (see
/// scenario::pinned), and the table [repro], which has the seed, the kind of failure and the digest
/// (docs/repro.md). Users may edit the file by hand. Then only the digest no longer applies.
struct Repro {
    scenario::Scenario scenario;  ///< including `scenario.repro`
    std::uint64_t seed = 1;
    std::uint32_t plan_epoch = 0;
    Fingerprint fingerprint;
    std::uint64_t digest = 0;
    std::uint64_t content = 0;  ///< repro_content() of the scenario that has this digest
    std::string build;          ///< build_id() of the program that computed the digest
    std::string version;        ///< version of the program that wrote the file
    /// The seed that has this digest. Absent: `seed`.
    std::optional<std::uint64_t> digest_seed = std::nullopt;
    /// A run in which no client gets a lock does not count as held. Such a repair is none.
    bool needs_grant = false;
    std::optional<OriginalRun> original = std::nullopt;  ///< versions up to 0.6.0 did not store it
};

/// Returns a hash of all values that influence a run. Name, story and [repro] do not.
std::uint64_t repro_content(const scenario::Scenario& scenario);
/// Returns the version of this program.
std::string own_version();

/// Makes a repro from a failing run. The fault plan of `pinned` must be written out already.
Repro make_repro(const scenario::Scenario& pinned, const harness::Outcome& outcome,
                 const Fingerprint& why);
/// Returns the repro as the text of a file. The story is a comment at its top.
std::string to_toml(const Repro& repro);
/// Reads a repro file. Returns an error if the file is not valid, has no [repro], or was written by
/// a newer version.
Result<Repro> load_repro(const std::string& path);
/// Reads a repro file and applies `sets` (KEY=VALUE), to try a repair. The result counts as edited.
/// If the repro has no quiet period, its run is made longer, so that a delayed failure shows.
Result<Repro> load_repro(const std::string& path, const std::vector<std::string>& sets);
/// Reads the text of a new repro back, and replays it in a child process. Returns why it does not
/// give the same run and the same failure, or an empty string if it does or if `stop` came first.
std::string replay_doubt(const Repro& repro, const std::function<bool()>& stop = nullptr);

/// True if another release wrote the repro. Its seed may then give another run than it did.
bool of_another_release(const Repro& repro);
/// Returns the first setting that the seed decides, if the repro is of another plan epoch. The seed
/// then gives this setting another value than it did.
std::optional<std::string> drawn_in_another_epoch(const Repro& repro);

/// True if the repro is kept to show a violation, which its [[expect]] names. All other repros must
/// no longer fail.
bool is_intended(const Repro& repro);

/// What happened when a repro was run again.
struct Replay {
    enum class Result : std::uint8_t {
        FailsAgain,      ///< with the same fingerprint
        FailsOtherwise,  ///< with other violations, which are in `found`
        Held,            ///< no violation, and every fault found its target
        /// No violation, but a fault missed its target or its trigger. Or see Repro::needs_grant.
        NoLongerExercises,
        InDoubt,  ///< no failure, but the violations in `doubtful` make the run inconclusive
    };
    Result result = Result::Held;
    harness::Outcome outcome;
    std::vector<Fingerprint> found;
    bool same_build = false;
    bool same_digest = false;
    bool edited = false;              ///< a value or the seed has changed since the digest
    std::vector<std::string> missed;  ///< labels of the faults that missed, if nothing was violated
    /// The same build computed another digest from an unchanged repro. So the harness is not
    /// deterministic, and its results cannot be trusted.
    bool untrustworthy = false;
    /// How many other seeds replay_any_seed() has tried. `outcome.seed` is the seed of the result.
    std::uint64_t other_seeds = 0;
    std::uint64_t others_held = 0;  ///< those of them in which all faults hit and nothing failed
    /// How many runs it has tried with the faults, operations or moves at slightly other times.
    std::uint64_t other_timings = 0;
    /// The scenario of `outcome`, if the result comes from such a run, or from a control run.
    std::optional<scenario::Scenario> retimed = std::nullopt;
    std::vector<Fingerprint> doubtful = {};  ///< see doubtful_fingerprints()
    std::vector<std::string> left_out = {};  ///< the faults that a control run lacks
};
harness::Status status_of(Replay::Result result);
harness::OverallVerdict verdict_of(const Replay& replay);
/// Returns all_fingerprints(). After a bad end, leaves out the violations that [[expect]] names,
/// so that a run which crashes never counts as intended.
std::vector<Fingerprint> failures_in_replay(const Repro& repro, const harness::Outcome& outcome);
/// Runs a repro again. Ignores violations that [[expect]] names, except those of the property in
/// the repro's own fingerprint.
Replay replay(const Repro& repro, const harness::RunOptions& options = {});
/// Like replay(). But if the code has changed the run, and its seed no longer shows the failure,
/// tries other seeds and nearby timings until one does. The facts about the digest are always those
/// of the repro's own run.
Replay replay_any_seed(const Repro& repro, const harness::RunOptions& options = {});

/// The first difference between the events of a run and those of another run.
struct EventDifference {
    std::uint64_t line = 0;  ///< line number in the file
    std::string ours;        ///< empty if our run has no more events
    std::string theirs;      ///< empty if the file has no more events
};
/// Compares a run with a file that `lockstep run --events` wrote. Returns the first event that
/// differs, or std::nullopt if all are the same. Ignores messages and notes. `outcome` must have a
/// log. It is an error if the file has no events, or events of another scenario.
Result<std::optional<EventDifference>> compare_events(const harness::Outcome& outcome,
                                                      const scenario::Scenario& scenario,
                                                      const std::string& path);

}  // namespace lockstep::repro
