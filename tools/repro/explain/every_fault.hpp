#pragma once

#include "tools/repro/explain/explanation.hpp"

/// Explanations of a repro. Its failure needs each of its faults, so they tell each fault, even if
/// no event shows what it contributed.
namespace lockstep::harness {

/// Like explain(). The story may have more than ten steps.
Explanation explain_repro(const Outcome& outcome, const scenario::Resolved& settings,
                          const properties::Violation& violation);
/// Like last_steps().
Explanation last_steps_of_repro(const Outcome& outcome, const scenario::Resolved& settings);

}  // namespace lockstep::harness
