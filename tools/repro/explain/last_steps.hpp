#pragma once

#include "tools/repro/explain/explanation.hpp"
#include "tools/repro/explain/phrases.hpp"

#include <string>
#include <vector>

namespace lockstep::repro {

inline constexpr const char* history_words =
    "The state may have gone wrong earlier, so the story shows what happened before to the lock, "
    "session or entry that the assertion names.";

/// For a run of the simulator that crashed or got stuck. Its log must not be empty.
Explanation tell_last_events(const harness::Outcome& outcome, const scenario::Resolved& settings);

/// Returns the places before `end` that tell best what the process did last, the latest first.
/// Without a process, returns those of all processes.
std::vector<Place> last_places(const Chronicle& log, sim::ProcessId process, Place end);

/// Returns a sentence about what the process received or finished at this time, before `end`.
/// Returns "" if the log does not tell.
std::string last_input(const Chronicle& log, const Phrases& words, sim::ProcessId process,
                       sim::SimTime at, Place end);

}  // namespace lockstep::repro
