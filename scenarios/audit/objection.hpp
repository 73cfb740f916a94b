#pragma once

#include "core/base/assert.hpp"
#include "core/base/format.hpp"

#include <string>

/// Audits look inside Lockstep's own core, where events cannot. They may rely on a promise to
/// clients or operators, on a setting, on Raft's invariants and on a reference model. They copy no
/// formula, tuning constant or message of the core, so that every correct change passes.
namespace lockstep::audit {

/// Ends one call of an audit. world::audited() turns it into a violation, and the run goes on.
class Objection : public AssertionFailed {
public:
    /// `promise` must be a literal. Users store it as a part of fingerprints, so it never changes.
    Objection(const char* promise, const std::string& evidence)
        : AssertionFailed(evidence), promise_(promise) {}

    const char* promise() const { return promise_; }

private:
    const char* promise_;
};

}  // namespace lockstep::audit

/// Objects unless `condition` holds. The other arguments are evaluated only for an objection.
#define LOCKSTEP_DEMAND(promise, condition, ...)                                     \
    do {                                                                             \
        if (!(condition)) [[unlikely]]                                               \
            throw ::lockstep::audit::Objection(promise, ::fmt::format(__VA_ARGS__)); \
    } while (false)
