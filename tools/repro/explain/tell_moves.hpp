#pragma once

#include "tools/repro/explain/explanation.hpp"

#include <string>

/// Explains runs of the adversary, whose log consists of notes.
namespace lockstep::harness {

Explanation tell_moves(const Outcome& outcome, const properties::Violation& violation);
/// For a run that crashed or got stuck.
Explanation tell_last_moves(const Outcome& outcome);

/// Returns a sentence about the faults among the moves of a repro, or "". Set `is_minimal` if the
/// failure is gone without any one move.
std::string faults_of_moves(const Outcome& outcome, const scenario::Resolved& settings,
                            bool is_minimal);

}  // namespace lockstep::harness
