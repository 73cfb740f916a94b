#pragma once

#include "harness/run.hpp"
#include "sim/fault.hpp"
#include "support/text/text.hpp"

#include <string>

namespace lockstep::repro {

struct StoryOptions {
    /// Also shows every event and message, below the lines of the story.
    bool verbose = false;
    /// How many ordinary lines to show before and after an important one.
    std::size_t context = 2;
    text::Paint paint;
    /// Wraps lines at this column. 0: no wrapping.
    std::size_t width = 0;
    /// Tells only the dozen events that lead to the point of the run; see short_story().
    bool is_short = false;
};

/// Returns the story of a run. Each line has the simulated time, the process, and what happened.
/// Shows important events (faults, elections, lost leases, refused and late writes, violations) and
/// some lines around them. Only counts the other events. `plan` is the run's fault plan.
std::string tell_story(const harness::Outcome& outcome, const sim::FaultPlan& plan,
                       const StoryOptions& options = {});

}  // namespace lockstep::repro
