#pragma once

#include "scenarios/world/note_kind.hpp"
#include "tools/repro/explain/explanation.hpp"

#include <string>
#include <vector>

namespace lockstep::harness {

/// One step of a run of the adversary.
struct MoveNote {
    ExplainedStep step;
    world::NoteKind kind = world::NoteKind::Plain;
};

/// Returns the few steps that matter, in their order. A decisive one is among them.
/// `finding` is what the judge has said.
std::vector<ExplainedStep> main_notes(const std::vector<MoveNote>& notes, const Outcome& outcome,
                                      const std::string& finding);

}  // namespace lockstep::harness
