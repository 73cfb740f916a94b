#pragma once

#include "harness/explore/explore.hpp"
#include "scenarios/format/scenario.hpp"
#include "support/text/text.hpp"
#include "tools/repro/explain/explanation.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::repro {

/// A line of `lockstep pinpoint`: how often the run fails if everything random is drawn again from
/// that instant on.
struct FailureChance {
    sim::SimTime from;
    std::uint64_t runs = 0;
    std::uint64_t failed = 0;
};

struct PinpointPlan {
    std::uint64_t points = 40;  ///< number of instants from the start to the violation; at least 2
    std::uint64_t runs = 100;   ///< runs with other random draws, for each instant
    unsigned jobs = 1;          ///< worker processes
};

/// Shows at which instant of a run its failure was decided.
struct Pinpoint {
    properties::Violation violation;
    std::vector<FailureChance> chances;  ///< in order of time
    /// Index in `chances` of the largest rise since the entry before. Absent if no two entries
    /// differ at the 95% confidence level.
    std::optional<std::size_t> jump;
    std::optional<ExplainedStep> happened;  ///< the step of the story at the jump
    Explanation explanation;
    bool interrupted = false;
};

/// Finds the instant at which the failure was decided. Repeats the run up to each of many instants,
/// continues it with other random draws, and counts how often the same property is violated. Then
/// tests more instants where the failure rate rises most.
///
/// Two things change after the instant:
/// * Everything that is drawn during a run is drawn again.
/// * Faults that had not struck yet strike at a random later time, without waiting for their
///   triggers.
///
/// The outcome must be that of (scenario, seed), have a log with messages, and contain the
/// violation. The result does not depend on `jobs`.
Pinpoint pinpoint(const scenario::Scenario& scenario, const harness::Outcome& outcome,
                  const properties::Violation& violation, const PinpointPlan& plan,
                  const std::function<void(const harness::ExploreProgress&)>& on_progress);

/// Returns Wilson's 95% confidence interval for the failure rate: the lower and the upper bound, in
/// per mille.
std::pair<std::uint64_t, std::uint64_t> interval_95(std::uint64_t failed, std::uint64_t runs);

/// Returns a bar chart of the failure rates, and the result in one sentence. Unless it is `whole`,
/// the chart has only the first and the last bar and those around the jump.
std::string pinpoint_text(const Pinpoint& pinpoint, const std::vector<std::string>& process_names,
                          const text::Paint& paint = {}, std::size_t width = 0, bool whole = true);

}  // namespace lockstep::repro
