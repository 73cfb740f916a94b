#pragma once

#include "scenarios/audit/objection.hpp"
#include "scenarios/world/recorder.hpp"

namespace lockstep::world {

/// Calls `audit`, and reports its objection as one of `process`. An objection leaves the audit's
/// state unfinished, so this judge's audits are not called again in this run.
template <class Audit>
void audited(Recorder& recorder, Judge judge, sim::ProcessId process, const Audit& audit) {
    if (recorder.findings(judge).violations > 0) return;
    recorder.checked(judge);
    try {
        audit();
    } catch (const audit::Objection& objection) {
        recorder.object(judge, process, objection.promise(), objection.what());
    }
}

}  // namespace lockstep::world
