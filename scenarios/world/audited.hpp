#pragma once

#include "properties/audit/audit_violation.hpp"
#include "properties/facts/ledger.hpp"
#include "scenarios/world/recorder.hpp"

namespace lockstep::world {

/// Calls an audit of AUDIT-1 or HTTP-1, and reports its objection as one of `process`. An objection
/// leaves the audit's state unfinished, so this property's audits are not called again in this run.
template <class Audit>
void audited(Recorder& recorder, properties::PropertyId id, sim::ProcessId process,
             const Audit& audit) {
    if (!recorder.audits(id)) return;
    recorder.page().checked(id);
    try {
        audit();
    } catch (const audit::AuditViolation& objection) {
        recorder.violated(objection.kind(), process, objection.what(), objection.about());
    }
}

/// The same for an early warning that does not need run.audits. It checks too little for the
/// verdict "held", so only an objection counts as a check.
template <class Audit>
void always_audited(Recorder& recorder, properties::PropertyId id, sim::ProcessId process,
                    const Audit& audit) {
    if (recorder.page().is_violated(id)) return;
    try {
        audit();
    } catch (const audit::AuditViolation& objection) {
        LOCKSTEP_ASSERT(objection.kind().is_early_warning, "promise={}", objection.kind().name);
        recorder.page().checked(id);
        recorder.violated(objection.kind(), process, objection.what(), objection.about());
    }
}

}  // namespace lockstep::world
