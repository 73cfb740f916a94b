#pragma once

#include "core/base/in_seconds.hpp"
#include "core/base/time.hpp"
#include "properties/audit/audit_violation.hpp"

namespace lockstep::kinds {
inline const ViolationKind backup_covers_leases{
    Http1,
    "backup-covers-leases",
    {.looks_like = "a backup whose quiet time leaves out a lease or the lock delay",
     .harm = harms::restore,
     .is_early_warning = true}};
inline const ViolationKind restore_is_quiet{
    Http1,
    "restore-is-quiet",
    {.looks_like = "a restored cluster that does not keep all of its quiet time",
     .harm = harms::restore,
     .is_early_warning = true}};
}  // namespace lockstep::kinds

namespace lockstep::audit {

/// A restored cluster grants nothing for the time that its backup names. So that time must cover
/// each lease that is held or allowed while the backup is taken, and the lock delay after it.
inline void check_backup_covers(Duration named, Duration lease, Duration lock_delay) {
    LOCKSTEP_DEMAND(kinds::backup_covers_leases, named >= lease + lock_delay,
                    "a backup says that locks stay taken for at most {}, although a lease of {} "
                    "is held or allowed, and the lock delay is {}",
                    span_in_seconds(named), span_in_seconds(lease), span_in_seconds(lock_delay));
}

/// Unless the operator chooses the quiet time, a restore must take it from the backup.
inline void check_quiet_time(Duration quiet, Duration named) {
    LOCKSTEP_DEMAND(kinds::restore_is_quiet, quiet >= named,
                    "it plans a quiet time of {}, but its backup names {}", span_in_seconds(quiet),
                    span_in_seconds(named));
}

}  // namespace lockstep::audit
