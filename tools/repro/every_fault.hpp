#pragma once

#include "tools/repro/narrator.hpp"

#include <functional>

/// Explanations that name each fault that the failure needs, in the story and in the cause, even if
/// no event shows what the fault contributed. Such a story may have more than ten steps.
namespace lockstep::repro {

/// Narrator::add_faults for the simulator.
void add_planned_faults(Explanation& told, const harness::Outcome& outcome,
                        const scenario::Resolved& settings, bool is_minimal);

/// Like explain(), for a repro. Set `is_minimal` if shrinking or trial runs have shown that the
/// failure needs every fault. The explanation then says "It needs 2 faults" instead of "It came
/// after 2 faults".
Explanation explain_repro(const harness::Outcome& outcome, const scenario::Resolved& settings,
                          const properties::Violation& violation, bool is_minimal = true);
/// Like explain(), for a run of any scenario. Finds the needed faults by running it again.
Explanation explain_with_faults(const scenario::Scenario& scenario, const harness::Outcome& outcome,
                                const properties::Violation& violation,
                                const std::function<bool()>& stop = nullptr);
/// Like last_steps(), for a repro.
Explanation last_steps_of_repro(const harness::Outcome& outcome, const scenario::Resolved& settings,
                                bool is_minimal);

}  // namespace lockstep::repro
