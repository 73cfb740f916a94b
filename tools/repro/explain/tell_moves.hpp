#pragma once

#include "tools/repro/explain/explanation.hpp"

/// Explains runs of the adversary, whose log consists of notes.
namespace lockstep::repro {

Explanation tell_moves(const harness::Outcome& outcome, const scenario::Resolved& settings,
                       const properties::Violation& violation);
/// For a run that crashed or got stuck.
Explanation tell_last_moves(const harness::Outcome& outcome, const scenario::Resolved& settings);

/// Adds a sentence about the faults among the moves of a repro. Set `is_minimal` if the
/// failure is gone without any one move.
void add_faults_of_moves(Explanation& told, const harness::Outcome& outcome,
                         const scenario::Resolved& settings, bool is_minimal);

}  // namespace lockstep::repro
