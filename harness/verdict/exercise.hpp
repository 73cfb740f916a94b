#pragma once

#include "harness/judge.hpp"
#include "harness/verdict/tally.hpp"

#include <string>

/// Judges whether runs without a violation could have had one.
namespace lockstep::harness {

/// Returns why the runs are inconclusive: in half of them or more, no worker got a lock. Returns ""
/// otherwise, or if the scenario expects a violation of liveness.
std::string why_progress_is_inconclusive(const ExerciseTally& tally, const Demands& demands);

/// Says why no run could have failed, and what to change. Returns "" if any run could.
std::string weakness_text(const ExerciseTally& tally);

/// Names long times without work. Unless a run `violated` a property, also names weak faults.
/// Returns "" if there is nothing to say.
std::string exercise_warning(const ExerciseTally& tally, const Demands& demands, bool violated);

/// True if the scenario intends a violation of liveness.
bool expects_standstill(const Demands& demands);

}  // namespace lockstep::harness
