#pragma once

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "properties/facts/design.hpp"
#include "properties/facts/violation_kind.hpp"

#include <functional>
#include <string>
#include <utility>

/// Audits look inside Lockstep's own core, where events cannot. They may rely on a promise to
/// clients or operators, on a setting, on Raft's invariants and on a reference model. They copy no
/// formula, tuning constant or message of the core, so that every correct change passes. A check
/// that demands today's mechanism names its properties::Rule.
namespace lockstep::audit {

/// Ends one call of an audit. world::audited() turns it into a violation, and the run goes on.
class AuditViolation : public AssertionFailed {
public:
    AuditViolation(const properties::ViolationKind& kind, const std::string& evidence,
                   properties::Mentions about = {})
        : AssertionFailed(evidence), kind_(&kind), about_(std::move(about)) {}

    const properties::ViolationKind& kind() const { return *kind_; }
    const properties::Mentions& about() const { return about_; }

private:
    const properties::ViolationKind* kind_;
    properties::Mentions about_;
};

using properties::cite;

/// Throws an Objection about what `evidence` cites.
[[noreturn, gnu::cold]] inline void object_to(const properties::ViolationKind& kind,
                                              const std::function<std::string()>& evidence) {
    properties::Mentions about;
    const properties::Citing citing(about);
    const std::string text = evidence();
    throw AuditViolation(kind, text, about);
}

}  // namespace lockstep::audit

/// Objects unless `condition` holds. The other arguments are evaluated only for an objection.
#define LOCKSTEP_DEMAND(kind, condition, ...)                                               \
    do {                                                                                    \
        if (!(condition)) [[unlikely]]                                                      \
            ::lockstep::audit::object_to(kind, [&] { return ::fmt::format(__VA_ARGS__); }); \
    } while (false)

/// The same for a kind that names a rule. If that is waived, the audit goes on although `condition`
/// is false.
#define LOCKSTEP_DEMAND_RULE(kind, condition, ...)                                            \
    LOCKSTEP_DEMAND(kind,                                                                     \
                    (condition) || ::lockstep::properties::core_design().waives((kind).rule), \
                    __VA_ARGS__)
