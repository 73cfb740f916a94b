#pragma once

#include "properties/audit/audit_violation.hpp"

/// Like LOCKSTEP_DEMAND, for a promise that no run reports, and that so needs only a name.
#define SMALL_WORLD_DEMAND(name, condition, ...)                                           \
    do {                                                                                   \
        if (condition) break;                                                              \
        static const ::lockstep::kinds::ViolationKind kind{::lockstep::kinds::Own1, name}; \
        throw ::lockstep::audit::AuditViolation(kind, ::fmt::format(__VA_ARGS__));         \
    } while (false)
