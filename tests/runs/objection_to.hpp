#pragma once

#include "properties/audit/audit_violation.hpp"

#include <string>

namespace lockstep::audit::tests {

/// Returns the broken promise, or "".
std::string objection_to(auto&& check) {
    try {
        check();
        return "";
    } catch (const AuditViolation& objection) {
        return std::string(objection.kind().name);
    }
}

}  // namespace lockstep::audit::tests
