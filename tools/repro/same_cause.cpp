#include "tools/repro/same_cause.hpp"

#include "harness/services.hpp"
#include "tools/repro/narrator.hpp"

namespace lockstep::repro {
namespace {

/// For the adversary and for audits, the kind of violation is all that decides the cause.
bool can_have_suspect(const scenario::Scenario& scenario, const Fingerprint& why) {
    return why.property && properties::judged_by_events(*why.property) &&
           harness::engine_of(scenario.service).has_fault_plan;
}

}  // namespace

std::string suspect_in(const scenario::Scenario& scenario, const harness::Outcome& logged,
                       const Fingerprint& why) {
    const properties::Violation* found = violation_of(logged, why);
    if (found == nullptr || !can_have_suspect(scenario, why)) return "";
    // An excuse would take the place of the cause, and it names times that any change moves.
    properties::Violation violation = *found;
    violation.excused_by.reset();
    violation.excuse.reset();
    return explain(logged, harness::resolve(scenario, logged.seed), violation).looks_like;
}

std::string suspect_of(const scenario::Scenario& scenario, std::uint64_t seed,
                       const Fingerprint& why, sim::SimTime at, harness::RunOptions options) {
    if (!can_have_suspect(scenario, why)) return "";
    options.keep_log = options.keep_messages = true;
    options.until = at + milliseconds(1);
    harness::Outcome logged = harness::run(scenario, seed, options);
    // Some violations are found only at the end of the run.
    if (logged.end == harness::End::Cut && !violated_at(logged, why, true)) {
        options.until = harness::RunOptions().until;
        logged = harness::run(scenario, seed, options);
    }
    return suspect_in(scenario, logged, why);
}

}  // namespace lockstep::repro
