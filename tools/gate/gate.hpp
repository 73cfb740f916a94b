#pragma once

#include "harness/report/batch.hpp"
#include "tools/gate/change.hpp"
#include "tools/gate/known.hpp"
#include "tools/gate/minimums.hpp"
#include "tools/gate/probes.hpp"
#include "tools/gate/run_counts.hpp"
#include "tools/repro/fingerprint.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace lockstep::harness {
struct Provenance;
}  // namespace lockstep::harness

/// The results of the CI gate, and what they mean for a change. gate_runs.hpp makes the runs.
namespace lockstep::gate {

/// Where a failure was found. The seeds of the corpus are the same for every change. Fresh seeds
/// are new for each change.
enum class GateStage : std::uint8_t { Corpus, Fresh };
std::string_view to_string(GateStage stage);

enum class Standing : std::uint8_t {
    Blocks,
    PreExisting,  ///< the baseline fails, too
    Known,        ///< known.toml permits the failure
    Expired,      ///< the permission in known.toml has expired: the failure blocks
    Unclear,      ///< only old servers fail, but they share changed code with the new ones
};
/// "blocks", "pre-existing", "known", "known, but expired", "origin unclear"
std::string_view to_string(Standing standing);
inline bool blocks(Standing standing) {
    return standing == Standing::Blocks || standing == Standing::Expired;
}

/// The result of running a failing seed with another build of the program.
struct BaselineAnswer {
    enum class Verdict : std::uint8_t {
        NotAsked,
        Held,
        FailsToo,
        FailsOtherwise,
        CouldNotTell,
        OtherScenario,  ///< the scenario has changed, or the base's is unknown
    };
    Verdict verdict = Verdict::NotAsked;
    std::string detail;  ///< what else the baseline violates, or why there is no answer
};
std::string baseline_words(const BaselineAnswer& answer);
struct GateFailure;
/// Describes whether the old version has this failure too. Returns "" if that was not tested.
std::string baseline_words(const GateFailure& failure);
/// "LIN-1, LOCK-2"
std::string also_text(const GateFailure& failure);

/// Runs that failed for the same reason.
struct GateFailure {
    GateStage stage = GateStage::Corpus;
    std::size_t subject = 0;
    std::uint64_t seed = 0;  ///< the first failing seed
    std::uint64_t runs = 1;
    std::uint64_t of_runs = 0;  ///< all runs of that scenario in that stage
    repro::Fingerprint why;
    /// Other properties that these runs violated. Leaves out expected and known violations.
    /// The listed violations have no GateFailure of their own.
    std::vector<properties::PropertyId> also;
    std::int64_t at_ns = 0;
    std::string evidence;
    std::string harm = {};  ///< empty if the evidence names it
    Standing standing = Standing::Blocks;
    std::string known;   ///< link, owner and expiry date from known.toml, if it lists the failure
    int known_line = 0;  ///< of that entry, if it names no scenarios
    BaselineAnswer baseline;
    std::string again;    ///< the command that reproduces the failure
    std::string repro;    ///< the path of the repro, if one was written
    std::string report;   ///< the failure report, if there is one
    std::string trouble;  ///< why no repro was written
    /// An entry of known.toml for the same property that matches no failure: perhaps a mistyped
    /// one.
    std::string unmatched_known = {};
    /// An upgrade test that fails is repeated with only old servers and with only new servers. This
    /// enum says which of these runs had the failure.
    enum class Versions : std::uint8_t {
        NotMixed,
        Both,  ///< needs old and new servers together, so the change breaks upgrades
        Old,   ///< also fails if all servers are old, so the bug is older than the change
        New,   ///< also fails if all servers are new, so the upgrade is not the cause
    } versions = Versions::NotMixed;
    /// Unless empty, the seed also fails with only old servers, but they run these changed files.
    std::string shared_files = {};
};

/// The result of replaying a repro from the regressions folder.
struct GateRegression {
    enum class Result : std::uint8_t {
        Held,
        Fails,
        FailsOtherwise,
        NoLongerExercises,
        Untrustworthy,
        Interrupted,  ///< a signal came before its result
        TimedOut,
        InDoubt,  ///< `found` has violations that tight settings may explain
    };
    std::string file;
    std::string scenario;
    Result result = Result::Held;
    repro::Fingerprint was;
    std::vector<repro::Fingerprint> found;
    std::vector<std::string> missed;  ///< faults that missed their targets
    std::string evidence;
    Standing standing = Standing::Blocks;
    std::string known;
    std::string again;
    /// The code has changed its run, and no other seed or timing was tried. So `Held` says little.
    bool lacks_search = false;
    bool must_fail = false;  ///< the repro expects its failure, so `Held` means that it failed
};
std::string_view to_string(GateRegression::Result result);
bool failed(const GateRegression& regression);
/// False if the replay has not finished, and so says nothing about the repro.
bool has_result(const GateRegression& regression);

/// A run whose second execution had a different digest.
struct Differing {
    std::size_t subject = 0;
    std::uint64_t seed = 0;
    std::uint64_t first = 0;
    std::uint64_t second = 0;
};

/// The processor time that the runs of one service took.
struct ServiceTime {
    std::string service;
    std::chrono::microseconds time{0};
};

/// The runs with new random faults: those of all swarms, or of one scenario of the adversary.
struct RandomSearch {
    std::string name;
    std::uint64_t runs = 0;
    std::uint64_t least = 0;            ///< with fewer runs, the gate is undecided
    std::chrono::microseconds time{0};  ///< processor time
};

struct GateRuns {
    std::string base;  ///< the text from which the fresh seeds are computed
    std::uint64_t fresh_from = 0;
    std::uint64_t corpus_seeds = 0;
    std::uint64_t fresh_seeds = 0;
    std::uint64_t spared_fresh_runs = 0;  ///< that the plan leaves out, because they are dear
    std::uint64_t min_seeds = 0;          ///< minimum number of fresh seeds for each scenario
    bool pr = false;
    std::vector<GateRegression> regressions;
    std::string regressions_note;  ///< why there are no regressions
    harness::Batch corpus;
    harness::Batch fresh;
    harness::Batch
        further;  ///< the seeds that were added for the demands; their failures count as fresh
    harness::Batch all;  ///< the runs of these three together
    std::vector<GateFailure> failures;
    /// The number of failing runs whose reason was not examined, because there were too many or the
    /// gate was interrupted. If there were too many, they are counted with the first failure of
    /// their kind, scenario and stage.
    std::uint64_t not_looked_at = 0;
    std::vector<Minimum> minimums;
    std::uint64_t sampled = 0;    ///< runs selected for a second execution
    std::uint64_t ran_twice = 0;  ///< runs that were executed a second time
    std::vector<Differing> differing;
    bool interrupted = false;
    std::chrono::milliseconds elapsed{0};
    std::chrono::milliseconds budget{0};
    /// More fresh seeds for each scenario with a swarm. Their runs are a part of `fresh`.
    std::uint64_t swarm_seeds = 0;
    std::vector<std::string> swarm_scenarios = {};
    harness::Exploration swarm = {};
    /// Failing runs that are known failures only if they have a certain cause, which was not found.
    std::uint64_t without_cause = 0;
    std::uint64_t swarm_failed = 0;  ///< runs of `swarm` that were not as expected
    /// Crashes among the second runs that did not repeat. The tallies have those of the first.
    std::vector<harness::StrayCrash> stray_crashes = {};
    std::vector<ServiceTime> service_times = {};  ///< the longest first
    harness::Exploration adversary = {};  ///< like `swarm`, for the scenarios of the adversary
    std::uint64_t adversary_failed = 0;
    std::vector<RandomSearch> searches = {};
    bool stopped_at_failure = false;  ///< the verdict was certain, so no more seeds were started
    std::string subject = {};         ///< what was tested; see subject_text()
    std::vector<RunCounts> run_counts = {};  ///< of the runs of `all`
    /// Where `base` comes from: "--base", the name of a variable, "git", or "nothing".
    std::string base_from = {};
    /// For each scenario, what else its commands need on another machine. May be empty.
    std::vector<std::string> reproduce_needs = {};
    std::vector<std::string> unused_settings = {};  ///< a sentence for each that has no effect
    std::string client = {};  ///< see client_text(); empty for several scenarios
    /// The user has given --rates, so even a short report says what came of them.
    bool has_own_rates = false;
    std::vector<std::string> warnings = {};  ///< for the authors of scenarios and of known.toml
    /// The comparison with an older commit. Its upgrade tests are also counted in `all`, but not in
    /// `corpus` or `fresh`.
    ChangeReport change = {};
    /// The subjects and fingerprints of Tally::doubtful() that known.toml accepts, each with its
    /// entry's text.
    std::map<std::pair<std::size_t, std::string>, std::string> accepted_doubts = {};
    /// Counts the runs of `corpus` and `fresh`. So it leaves out those with the code of the base.
    std::vector<harness::Probe> probes = {};
    std::vector<std::string> design = {};  ///< see design_statements()

    /// Returns the number of scenarios without the upgrade tests, which come last in `all.tallies`.
    std::size_t own_scenarios() const { return (change.upgrades ? corpus : all).tallies.size(); }
};

struct GateReport : GateRuns {
    harness::Settled settled;  ///< of the gate's own scenarios in `all`
};

/// Failures that block, runs that are missing, and doubts such as differing digests or missed
/// minimums.
harness::OverallVerdict verdict_of(const GateReport& report);
/// True for a gate of the default scenarios that has done its required runs. Only such a gate says
/// that the search cannot reach a probe.
bool judges_probes(const GateReport& report);
/// Names the demands that were not checked, and the minimums of events that are too rare for so
/// few runs.
std::vector<std::string> unchecked_demands(const GateReport& report);

/// Returns the first fresh seed: 48 bits of the XXH3 hash of the text. 48 bits are short enough to
/// type, and every JSON reader can store them exactly.
std::uint64_t seed_of(std::string_view base);

/// Decides which failures block. A known failure passes until it expires. A failure that the
/// baseline has, too, in an unchanged scenario, passes if a fresh seed found it and the gate checks
/// a pull request (`pr`).
void set_standings(GateReport& report, const std::vector<KnownFailure>& all_known, Day today);

/// Returns the report for a terminal. Only a verbose one has the stages, and more than one story.
std::string gate_result_text(const GateReport& report, const text::Printing& how);
/// Returns the report as Markdown, for $GITHUB_STEP_SUMMARY and similar.
std::string gate_markdown(const GateReport& report);
/// Returns lines that GitHub Actions shows as annotations: "::error title=...::...".
std::string gate_annotations(const GateReport& report);
std::string gate_junit(const GateReport& report);
std::string gate_json(const GateReport& report, const harness::Provenance& provenance);

}  // namespace lockstep::gate
