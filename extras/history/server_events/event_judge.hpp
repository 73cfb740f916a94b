#pragma once

#include "core/base/result.hpp"
#include "properties/facts/property.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::history {

/// What the simulator's safety properties say about the events of real servers.
struct EventVerdict {
    std::uint64_t events = 0;
    std::size_t servers = 0;
    /// Of the properties that servers give evidence for. Times count from the first event.
    std::vector<properties::Report> reports;
    LocalTime first = {};  ///< of the first event

    bool is_violated() const;
    /// False if the properties saw no grant, so that they say nothing about locks.
    bool judges_locks() const;
    /// Lists the violations, the properties that held, and those that were not exercised.
    std::string text() const;
};

/// Merges the files of `lockstepd run --events` by time, and judges them. They must cover all
/// members of one cluster on one machine, from `init` on.
Result<EventVerdict> judge_events(const std::vector<std::string>& paths);

}  // namespace lockstep::history
