#pragma once

#include "harness/run.hpp"
#include "scenarios/world/recorder.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::own {

using Note = harness::WorkerFailure::Note;
using properties::PropertyId;

/// The notes and verdicts on a user's workers in one run.
class Journal {
public:
    Journal(sim::World& world, world::Recorder& recorder) : world_(world), recorder_(recorder) {}

    sim::SimTime now() const { return world_.now(); }
    const std::string& name(sim::ProcessId process) const { return world_.process(process).name(); }
    /// Adds a line to the story and to the digest. So a worker that computes other values in a
    /// second run of a seed is noticed.
    Note note(sim::ProcessId process, std::string text);

    void checked(PropertyId id) { ++verdicts_[id].checks; }
    /// `harm` says what went wrong. Only the first violation of each property is told.
    void object(std::string kind, std::string harm, harness::WorkerFailure failure);
    void report(harness::Outcome& outcome) const;

private:
    struct Verdict {
        std::uint64_t checks = 0;
        std::uint64_t violations = 0;
        std::optional<properties::Violation> first;
        harness::WorkerFailure failure;
    };

    sim::World& world_;
    world::Recorder& recorder_;
    std::map<PropertyId, Verdict> verdicts_;
};

}  // namespace lockstep::own
