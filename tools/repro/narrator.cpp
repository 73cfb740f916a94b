#include "tools/repro/narrator.hpp"

#include "harness/services.hpp"
#include "tools/repro/every_fault.hpp"
#include "tools/repro/explain/last_steps.hpp"
#include "tools/repro/explain/tell_moves.hpp"

namespace lockstep::harness {

const Narrator& narrator_of(std::string_view service) {
    static constexpr Narrator of_events{tell_events, tell_last_events, add_planned_faults,
                                        "--html why.html", "timeline"};
    static constexpr Narrator of_moves{tell_moves, tell_last_moves, add_faults_of_moves,
                                       "--verbose", "all steps"};
    return engine_of(service).has_fault_plan ? of_events : of_moves;
}

Explanation explain(const Outcome& outcome, const scenario::Resolved& settings,
                    const properties::Violation& violation) {
    return narrator_of(settings.service).explain(outcome, settings, violation);
}

Explanation last_steps(const Outcome& outcome, const scenario::Resolved& settings) {
    if (outcome.log.empty()) return {};
    return narrator_of(settings.service).last_steps(outcome, settings);
}

}  // namespace lockstep::harness
