#pragma once

#include "harness/run.hpp"
#include "properties/facts/property.hpp"
#include "scenarios/format/resolve.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace lockstep::repro {

/// One line of the story of a failure.
struct ExplainedStep {
    sim::SimTime at;
    sim::ProcessId process;     ///< 0: the world
    std::string text;           ///< "resumes after 15 s and still believes that it holds job"
    bool decisive = false;      ///< after this step, the violation could not be avoided any more
    std::size_t position = 0;   ///< in Outcome::log
    bool is_trouble = false;    ///< the step tells of a fault or a delay, and not of its effect
    sim::ProcessId actor = {};  ///< if not zero, the step bears this name in place of `process`

    sim::ProcessId who() const { return actor && process ? actor : process; }
};

/// Explains a failure in words. Made from the log of its run, for the report, the timeline page and
/// the repro file.
struct Explanation {
    properties::PropertyId property = {};
    sim::SimTime at;      ///< of the violation
    sim::SimTime begins;  ///< of the first step of the story
    std::string harm;     ///< one sentence: what went wrong between whom, from when to when
    /// What went wrong, and which kind of bug it looks like; may be empty.
    std::string cause;
    std::string looks_like;  ///< the broken assumption, or the kind of bug; may be empty
    std::string fencing;     ///< whether the resource's fencing prevented the harm; may be empty
    std::vector<ExplainedStep> story;  ///< a few steps in order; the violation comes last
    /// Everything that led to the violation: positions in Outcome::log of events and messages, in
    /// ascending order. The violating event comes last. Includes the steps of `story`.
    std::vector<std::size_t> chain;
    /// The processes that are involved. Those that the evidence names come first.
    std::vector<sim::ProcessId> processes;
    std::vector<LockId> locks;
    /// For a run of the adversary, all steps in their full length. `story` has the main ones.
    std::vector<ExplainedStep> whole_story = {};
    std::string versions = {};  ///< which server ran which version; empty without an upgrade
};

/// Explains a run of the simulator.
Explanation tell_events(const harness::Outcome& outcome, const scenario::Resolved& settings,
                        const properties::Violation& violation);

}  // namespace lockstep::repro
