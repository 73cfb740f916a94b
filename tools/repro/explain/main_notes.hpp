#pragma once

#include "harness/result/outcome.hpp"
#include "tools/repro/explain/explanation.hpp"

#include <vector>

namespace lockstep::repro {

/// One step of a run of the adversary.
struct MoveNote {
    ExplainedStep step;
    world::NoteKind kind = world::NoteKind::Plain;
    const harness::MessageLine* line = nullptr;  ///< in the log
    bool is_needed = false;
};

/// Returns the few steps that matter, in their order. A decisive one is among them. `finding` is
/// what the judge or the assertion has named.
std::vector<ExplainedStep> main_notes(const std::vector<MoveNote>& notes,
                                      const properties::Mentions& finding);

}  // namespace lockstep::repro
