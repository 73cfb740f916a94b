#pragma once

#include "core/base/result.hpp"
#include "harness/result/overall_verdict.hpp"
#include "harness/run.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::harness {

/// What a scenario demands of its runs. Its conditions on values are already evaluated.
struct Demands {
    /// The scenario intends to violate these properties.
    std::vector<properties::PropertyId> violated;
    /// At least one run of a batch must reach each of them.
    std::vector<std::string> required_marks;
    /// For each property, the minimum share of a batch's runs that must judge it. A run judges a
    /// property if it exercised the property and broke no assumption that the property needs.
    std::vector<std::pair<properties::PropertyId, Ppm>> minimum_share;
    std::vector<std::string> not_required;  ///< scenario::Scenario::not_required
    /// At least one run of a batch must exercise each of them, and no run may break it.
    std::vector<properties::PropertyId> held = {};
    /// All that many runs must meet together (harness/demands/table.hpp).
    std::vector<Demand> list = {};
    std::vector<std::string> not_checked = {};  ///< what `list` leaves out, and why
    bool compares_faults = false;  ///< runs are repeated without a fault, to see its effect

    bool expects(properties::PropertyId id) const;
};

/// Checks that the properties and marks that the scenario names exist.
scenario::Checked check_names(const scenario::Scenario& scenario);

/// Returns what the scenario states, which is enough to judge one run. The error names a property
/// or mark that does not exist.
Result<Demands> demands_of(const scenario::Scenario& scenario, std::uint64_t seed);

/// Compares one run with the demands. Excused and not exercised properties count as expected, and
/// so does a violation that the scenario intends to show.
struct Judgement {
    bool ended_badly = false;  ///< the run got stuck, crashed or was stopped early
    std::vector<properties::PropertyId> unexpected;
    std::vector<properties::PropertyId> as_intended;  ///< violated as the scenario intends

    bool as_expected() const { return !ended_badly && unexpected.empty(); }
};
Judgement judge(const Demands& demands, const Outcome& outcome);

/// Returns a noun for a violation of the property: "lost update", "violation of LOCK-1".
std::string failure_name(properties::PropertyId id);
/// The same for this Violation::kind: a call that took effect twice is no lost update.
std::string failure_name(properties::PropertyId id, std::string_view kind);
/// The same for a violation of this run, even if it did not occur.
std::string failure_name(properties::PropertyId id, const Outcome& outcome);
/// Tells the two kinds of FENCE-2 violation apart. Returns true if a call took effect twice, and
/// false if an update was lost.
bool ran_job_twice(const Outcome& outcome);
/// "lost update reproduced, as this scenario intends"
std::string reproduced_text(const std::vector<properties::PropertyId>& violated,
                            const Outcome& outcome);

}  // namespace lockstep::harness
