#pragma once

#include "tools/repro/explain/explanation.hpp"

#include <string_view>

namespace lockstep::repro {

/// Puts the failures of one Engine into words. The simulator's log has events, and the adversary's
/// has notes.
struct Narrator {
    Explanation (*explain)(const harness::Outcome&, const scenario::Resolved&,
                           const properties::Violation&);
    Explanation (*last_steps)(const harness::Outcome&, const scenario::Resolved&);
    /// Names each fault of a repro. Set `is_minimal` if the failure needs all of them.
    void (*add_faults)(Explanation&, const harness::Outcome&, const scenario::Resolved&,
                       bool is_minimal);
    /// The option of `run` that shows the whole run, and a label for it.
    std::string_view view_option;
    std::string_view view_label;
};

const Narrator& narrator_of(std::string_view service);

/// The outcome must have a log with messages. `violation` must be the first violation of one of its
/// reports.
Explanation explain(const harness::Outcome& outcome, const scenario::Resolved& settings,
                    const properties::Violation& violation);
/// Tells what happened last in a run that crashed or got stuck. The result has no property.
/// Its story is empty if the outcome has no log.
Explanation last_steps(const harness::Outcome& outcome, const scenario::Resolved& settings);

}  // namespace lockstep::repro
