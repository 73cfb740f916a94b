#pragma once

#include "scenarios/audit/objection.hpp"
#include "scenarios/world/early_warnings.hpp"
#include "scenarios/world/recorder.hpp"

namespace lockstep::world {

/// Calls `audit`, and reports its objection as one of `process`. An objection leaves the audit's
/// state unfinished, so this judge's audits are not called again in this run.
template <class Audit>
void audited(Recorder& recorder, Judge judge, sim::ProcessId process, const Audit& audit) {
    if (has_final_objection(recorder, judge)) return;
    recorder.checked(judge);
    try {
        audit();
    } catch (const audit::Objection& objection) {
        recorder.object(judge, process, objection.promise(), objection.what());
    }
}

/// The same for an audit that does not need run.audits. It checks too little for the verdict
/// "held", so only an objection counts as a check.
template <class Audit>
void always_audited(Recorder& recorder, Judge judge, sim::ProcessId process, const Audit& audit) {
    if (recorder.findings(judge).violations > 0) return;
    try {
        audit();
    } catch (const audit::Objection& objection) {
        LOCKSTEP_ASSERT(is_early_warning(objection.promise()), "promise={}", objection.promise());
        recorder.checked(judge);
        recorder.object(judge, process, objection.promise(), objection.what());
    }
}

}  // namespace lockstep::world
