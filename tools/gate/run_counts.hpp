#pragma once

#include "harness/judge.hpp"
#include "scenarios/format/scenario.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// Sorts the runs of a gate by whose code they tested, and by what they prove. Each run counts
/// exactly once.
namespace lockstep::gate {

/// The code that a scenario tests. A report tells them in this order.
enum class TestedCode : std::uint8_t { Worker, Service, Core, Models };
/// "worker", "service", "core", "models"
std::string_view to_string(TestedCode code);
TestedCode tested_code(const scenario::Scenario& scenario);

/// The runs of one user's worker, of one user's service, of the core, or of all models.
struct RunCounts {
    TestedCode code = TestedCode::Core;
    std::string name = {};     ///< of the worker or the user's service
    std::string subject = {};  ///< see subject_text()

    /// Runs that broke no assumption and violated nothing.
    std::uint64_t sound = 0;
    /// Runs that broke an assumption, and violated only promises that need it.
    std::uint64_t beyond_assumptions = 0;
    /// Runs with a violation that their scenario intends, unless it only follows from no fencing.
    std::uint64_t intended = 0;
    std::uint64_t failed = 0;

    /// Those of `sound` that could have broken each of the two promises, with a fenced store.
    std::uint64_t tested_both = 0;
    std::set<properties::PropertyId> held = {};  ///< main promises that a sound run has shown
    std::set<std::size_t> scenarios = {};        ///< that had a run; places in the gate's plan
    /// The time that a healthy service needs to replace a holder that has stopped renewing. If it
    /// differs between the scenarios, this is the longest time.
    Duration takeover = {};

    std::uint64_t runs() const { return sound + beyond_assumptions + intended + failed; }
};

/// Counts a run of `scenarios[subject]`. Keeps `all` in the order of TestedCode.
void count_run(std::vector<RunCounts>& all, const std::vector<scenario::Scenario>& scenarios,
               std::size_t subject, const harness::Demands& demands,
               const harness::Outcome& outcome);

}  // namespace lockstep::gate
