#pragma once

#include "core/base/result.hpp"
#include "harness/run.hpp"
#include "scenarios/format/scenario.hpp"
#include "tools/testing/common/evidence.hpp"
#include "tools/testing/common/plan.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::tools::testing {

/// A test as the simulator runs it, and what its runs in this process have shown.
struct Job {
    std::shared_ptr<const Plan> plan;
    /// The names of the matchers. Without any, runs report all violations.
    std::vector<std::string> demands{};
    Pace pace{};
    Evidence evidence{};
    /// A second run would make the test framework report the assertion again.
    std::string story_of_assertion{};
};

/// Returns the mark that a run reaches when it exercises the promise of this name.
std::string mark_of_promise(std::string_view name);

/// None of these may be violated, and the first must have been exercised. Empty for other names.
std::vector<properties::PropertyId> properties_behind(std::string_view name);
/// True if this violation fails one of these matchers. `is_expected`: by the scenario.
bool is_demanded(const std::vector<std::string>& names, properties::PropertyId id,
                 std::string_view kind, const Evidence& evidence, bool is_expected = false);

/// Returns what these matchers demand of the simulated service. demand_evidence() has the rest.
std::vector<harness::Demand> demands_of_matchers(const std::vector<std::string>& names);
/// Fills in RunResult::raised and shown.
void demand_evidence(const Plan& plan, Evidence evidence, const std::vector<std::string>& names,
                     bool has_random_faults, harness::RunResult& result);

/// While this object lives, the harness can run the job's workers.
class KnownPlan {
public:
    explicit KnownPlan(std::shared_ptr<Job> job);
    ~KnownPlan();
    KnownPlan(const KnownPlan&) = delete;
    KnownPlan& operator=(const KnownPlan&) = delete;

    /// Also measures the job's pace, and prints `last_words` if the workers crash in that.
    Result<scenario::Scenario> load(const std::string& last_words) const;

private:
    std::shared_ptr<Job> job_;
};

}  // namespace lockstep::tools::testing
