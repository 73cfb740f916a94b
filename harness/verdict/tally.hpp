#pragma once

#include "harness/judge.hpp"
#include "harness/run.hpp"
#include "harness/verdict/promise_counts.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::harness {

/// A minimum share is checked only in batches with at least this many runs.
inline constexpr std::uint64_t runs_for_a_share = 100;

/// Counts the verdicts of one property over several runs.
struct PropertyTally {
    std::uint64_t held = 0;
    std::uint64_t violated = 0;
    std::uint64_t excused = 0;
    std::uint64_t not_exercised = 0;
    /// Runs that exercised the property and broke no assumption that it needs.
    std::uint64_t judged = 0;
    std::uint64_t checks = 0;      ///< comparisons in all runs
    std::uint64_t violations = 0;  ///< in all runs; a run can have several
    /// Excused runs by the broken assumption or the name of the excuse: "clock-rate(server)".
    std::map<std::string, std::uint64_t> excused_by;
    std::uint64_t shown = 0;      ///< runs for which shows_promise() is true
    std::string first_kind = {};  ///< Violation::kind in the first run that violated it
    std::optional<properties::ExcuseId> not_judged = {};  ///< in the first run with such a reason

    PropertyTally& operator+=(const PropertyTally& other);
};

struct FaultTally {
    std::uint64_t planned = 0;
    std::uint64_t started = 0;
    std::uint64_t missed = 0;
    std::uint64_t runs = 0;  ///< runs in which at least one fault started

    FaultTally& operator+=(const FaultTally& other);
};

struct MarkTally {
    std::uint64_t runs = 0;   ///< runs that reached the mark
    std::uint64_t times = 0;  ///< total count in all runs
    bool required = false;
};

/// A run with an unexpected result.
struct Failure {
    std::uint64_t seed = 0;
    std::uint64_t digest = 0;
    End end = End::Finished;
    std::string end_detail;
    std::vector<properties::Report> violated;  ///< only unexpected violations
};

/// The runs that failed in the same ways.
struct FailureKind {
    std::vector<std::string> names;  ///< fingerprints without causes
    std::uint64_t first_seed = 0;
    std::uint64_t runs = 0;
    std::uint64_t kept = 0;  ///< those in Tally::failures
};

/// A description of what went wrong, and the number of failed runs that it applies to.
struct Harm {
    /// The text for reports, such as "a lease ended early, two holders overlapped".
    std::string words;
    std::uint64_t runs = 0;
};

/// Crashes of one kind that did not repeat when a fresh process ran their seeds.
struct StrayCrash {
    std::string end_detail;  ///< of the first one
    std::uint64_t times = 0;
};

/// The runs that missed one time limit in one way, under settings that may be too tight for it.
struct DoubtfulKind {
    std::string fingerprint;
    properties::ExcuseId excuse = {};
    std::uint64_t first_seed = 0;
    std::uint64_t runs = 0;
};

/// Sums up Outcome::exercise over several runs.
struct ExerciseTally {
    std::uint64_t runs = 0;
    std::uint64_t no_grant = 0;
    std::uint64_t no_work = 0;
    std::uint64_t idle = 0;
    std::uint64_t weak = 0;
    std::uint64_t no_grant_seed = 0;  ///< the first one
    std::uint64_t idle_seed = 0;      ///< of the longest time without work
    /// The longest time without work, and the strongest of the faults that were too weak.
    Exercise extremes;
    std::uint64_t skipped_ticks = 0;       ///< runs with Effect::RunsWithSkippedTicks
    TimeWithoutService longest_skip = {};  ///< the longest time without work in these runs

    void add(const Outcome& outcome);
};

/// The runs in which a listed fault broke one assumption, by what that did to the promises.
struct BreakTally {
    std::uint64_t with_excused_promise = 0;  ///< which the scenario does not expect to be violated
    properties::PromiseId first_promise = {};
    std::uint64_t first_seed = 0;
    /// Of the two main promises.
    std::uint64_t with_one_unjudged = 0;
    std::uint64_t with_both_unjudged = 0;
};

/// The result of review_runs(), which checks that a user's scenario tested what it was meant to.
struct Review {
    std::vector<std::string> warnings;
    /// Maps a kind of fault to the number of times that it fired without any effect. Reports leave
    /// these out of the number of injected faults.
    std::map<std::string, std::uint64_t> without_effect;
    Verdict verdict = {};
    /// The kinds of faults that only the scenario's list has, if the review has judged each entry.
    std::set<std::string> judged_kinds = {};
};

/// The summed results of one scenario's runs. Add the outcomes in the order of their seeds: then
/// the tally is the same for any number of worker processes.
class Tally {
public:
    /// All failures are counted. Details are kept for the first ones of each kind, up to this
    /// number.
    static constexpr std::size_t failures_kept = 100;

    Tally(std::string scenario, Demands demands);
    void add(const Outcome& outcome);
    /// Keeps the details of all later failures, however many there are.
    void keep_all_failures() { kept_of_each_ = UINT64_MAX; }

    const std::string& scenario() const { return scenario_; }
    const Demands& demands() const { return demands_; }
    std::uint64_t runs() const { return runs_; }
    std::uint64_t failed() const { return failed_; }
    std::uint64_t as_expected() const { return runs_ - failed_; }
    std::uint64_t steps() const { return steps_; }
    /// The total simulated time. Leaves out the `adversary-*` tests, whose clocks jump ahead and
    /// would inflate the total.
    Duration simulated() const { return simulated_; }
    std::uint64_t intended_runs() const { return intended_runs_; }
    /// Returns a hash over the digests of all runs, in the order in which they were added.
    std::uint64_t digest() const { return digest_; }
    std::uint64_t marks_required() const;
    std::uint64_t marks_reached() const;  ///< the required marks that were reached
    const std::map<std::string, MarkTally>& marks() const { return marks_; }
    const std::map<std::string, FaultTally>& faults() const { return faults_; }
    /// Faults that hit a process with the role.
    const std::map<std::string, std::uint64_t>& roles() const { return roles_; }
    const TriggerCount& triggers() const { return triggers_; }
    const std::array<PropertyTally, properties::property_count>& properties() const {
        return properties_;
    }
    const std::vector<Failure>& failures() const { return failures_; }
    /// In the order of their first seeds.
    const std::vector<FailureKind>& kinds() const { return kinds_; }
    /// The failed runs, grouped by what went wrong. Each run is in exactly one group.
    const std::vector<Harm>& harms() const { return harms_; }
    const std::vector<StrayCrash>& stray_crashes() const { return stray_crashes_; }
    const std::vector<DoubtfulKind>& doubtful() const { return doubtful_; }
    const ExerciseTally& exercise() const { return exercise_; }
    const Figures& figures() const { return figures_; }
    bool has_adversary() const { return has_adversary_; }
    const Effects& effects() const { return effects_; }
    /// For each [[fault]] of the scenario, the runs that planned it and those in which it fired.
    const std::vector<FaultCount>& written_faults() const { return written_faults_; }
    /// `id` must be among counted_promises.
    const PromiseCounts& promise(properties::PromiseId id) const {
        return promises_.at(static_cast<std::size_t>(id));
    }

    const std::map<sim::Assumption, BreakTally>& listed_breaks() const { return listed_breaks_; }

    /// The (seed, digest) pairs of the first 100 finished runs in which a fault fired, and of the
    /// first 100 for each listed fault.
    /// idle_faults() repeats these runs to find faults that had no effect.
    const std::vector<std::pair<std::uint64_t, std::uint64_t>>& sample() const { return sample_; }
    const Review& review() const { return review_; }
    void set_review(Review review) { review_ = std::move(review); }

private:
    void add_failure(Failure failure);
    void add_listed_break(sim::Assumption assumption, const Outcome& outcome);
    void add_stray_crash(const std::string& end_detail);
    void add_doubtful(const properties::Violation& violation, std::uint64_t seed);

    std::string scenario_;
    Demands demands_;
    std::uint64_t runs_ = 0;
    std::uint64_t failed_ = 0;
    std::uint64_t intended_runs_ = 0;
    std::uint64_t steps_ = 0;
    Duration simulated_;
    std::uint64_t digest_ = 0;
    std::map<std::string, MarkTally> marks_;
    std::map<std::string, FaultTally> faults_;
    std::map<std::string, std::uint64_t> roles_;
    TriggerCount triggers_;
    std::array<PropertyTally, properties::property_count> properties_{};
    std::vector<Failure> failures_;
    std::vector<FailureKind> kinds_;
    std::uint64_t kept_of_each_ = failures_kept;
    std::vector<StrayCrash> stray_crashes_;
    ExerciseTally exercise_;
    Figures figures_;
    bool has_adversary_ = false;
    Effects effects_;
    std::vector<FaultCount> written_faults_;
    std::array<PromiseCounts, counted_promises.size()> promises_{};
    std::vector<Harm> harms_;
    std::vector<std::pair<std::uint64_t, std::uint64_t>> sample_;
    Review review_;
    std::map<sim::Assumption, BreakTally> listed_breaks_;
    std::vector<DoubtfulKind> doubtful_;
};

/// "clock-rate(server)"
std::string need_text(const properties::Need& need);
/// "clocks ran outside the declared bound"
std::string broken_text(const properties::Need& need);
/// The same two texts for a violation with any excuse.
std::string excuse_name(const properties::Violation& violation);
std::string excuse_text(const properties::Violation& violation);
/// Says which limit the runs missed, which settings may be too tight, and what to do.
std::string doubt_text(const DoubtfulKind& kind, const Tally& tally);

/// With fewer runs or planned faults than this, an event may be missing by chance.
inline constexpr std::uint64_t enough_to_see = 20;

}  // namespace lockstep::harness
