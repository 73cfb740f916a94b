#pragma once

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "properties/facts/design.hpp"
#include "properties/facts/violation_kind.hpp"

#include <string>

/// Audits look inside Lockstep's own core, where events cannot. They may rely on a promise to
/// clients or operators, on a setting, on Raft's invariants and on a reference model. They copy no
/// formula, tuning constant or message of the core, so that every correct change passes. A check
/// that demands today's mechanism names its properties::Rule.
namespace lockstep::audit {

/// Ends one call of an audit. world::audited() turns it into a violation, and the run goes on.
class Objection : public AssertionFailed {
public:
    Objection(const properties::ViolationKind& kind, const std::string& evidence)
        : AssertionFailed(evidence), kind_(&kind) {}

    const properties::ViolationKind& kind() const { return *kind_; }

private:
    const properties::ViolationKind* kind_;
};

}  // namespace lockstep::audit

/// Objects unless `condition` holds, or the kind is a waived rule. The other arguments are
/// evaluated only for an objection.
#define LOCKSTEP_DEMAND(kind, condition, ...)                                         \
    do {                                                                              \
        if (!(condition)) [[unlikely]]                                                \
            if (!::lockstep::properties::core_design().waives((kind).rule))           \
                throw ::lockstep::audit::Objection(kind, ::fmt::format(__VA_ARGS__)); \
    } while (false)
