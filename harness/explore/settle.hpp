#pragma once

#include "harness/demands/table.hpp"
#include "harness/explore/explore.hpp"
#include "harness/result/overall_verdict.hpp"

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace lockstep::harness {

/// How settle() may make runs.
struct FurtherRuns {
    std::span<const scenario::Scenario> scenarios;  ///< one for each tally
    /// Its jobs and its watchdog. Without any job, the runs are made in this process.
    ExplorePlan workers = {};
    std::optional<std::chrono::steady_clock::time_point> deadline = {};
    /// Otherwise runs are only repeated, to see the effects of their faults.
    bool adds_seeds = true;
    bool checks = true;  ///< otherwise a fault gets only the few trials that a warning is worth
    bool warns = true;   ///< otherwise faults without a demand get none
    std::string obstacle = {};  ///< unless it is empty, no run is made, and demands stay open
    /// True once a failure has decided the verdict.
    std::function<bool()> has_failed = {};
    std::function<Outcome(std::uint64_t seed)> run = {};  ///< in place of checked_run()
    std::function<void(std::size_t subject, const Outcome&)> on_run = {};  ///< of a further seed
    /// If the tally's runs had other settings than the scenario, this returns the scenario of such
    /// a run (see try_without()). Further seeds are then counted apart, and only for the demands.
    std::function<scenario::Scenario(const RunWithFaults&)> variant = {};
};

struct SettledDemand {
    /// A demand is open if the runs had to end before it was met, or had all its further seeds.
    enum class State : std::uint8_t { Met, Unmet, Open };
    Demand demand;
    State state = State::Open;
    std::uint64_t runs = 0;  ///< that meet it
    std::string lack = {};   ///< unless it is met
};

/// Whether the tests of some scenarios took place. Many runs have no verdict without it, and only
/// settle() can make one.
class Settled {
public:
    /// Adds the unmet demands, and then the open ones, unless the verdict has failed anyway.
    void add_to(OverallVerdict& verdict) const;
    const std::string& name(std::size_t subject) const { return scenarios_.at(subject).name; }
    std::span<const SettledDemand> demands(std::size_t subject) const;
    /// The texts of the unmet demands.
    std::vector<std::string> inconclusive_reasons(std::size_t subject) const;
    /// Names the open demands, and those that were left out.
    std::vector<std::string> not_checked(std::size_t subject) const;

    struct OfScenario {
        std::string name;
        bool has_runs = false;
        std::vector<SettledDemand> demands = {};
        std::vector<std::string> not_checked = {};
        std::string obstacle = {};  ///< why demands are open
    };

private:
    explicit Settled(std::vector<OfScenario> scenarios) : scenarios_(std::move(scenarios)) {}
    friend Settled settle(std::span<Tally> tallies, const FurtherRuns* further);

    std::vector<OfScenario> scenarios_;
};

/// Repeats runs to see the effects of faults. While a demand is unmet, adds fixed seeds to its
/// tally, up to `most_further_seeds`. With a null pointer, the tallies count as they are.
Settled settle(std::span<Tally> tallies, const FurtherRuns* further);

/// True if a fault must have an effect, and has fired, but too few runs were repeated without it.
bool lacks_trials(const Demand& demand, const Tally& tally);

}  // namespace lockstep::harness
