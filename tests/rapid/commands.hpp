#pragma once

#include "properties/audit/lock_model.hpp"

#include <optional>

namespace lockstep::audit {

/// One log entry as small numbers. The table's state at its turn gives them their meaning.
struct CommandSketch {
    int kind;     ///< 0 to 15; 10 stands for a snapshot, and 11 for an empty entry
    int who;      ///< 0 to 7: a session, counted from the newest
    int seq;      ///< 1 to 6: so few that repeats and crossings are common
    int mark;     ///< mostly 1, or everything would be stale
    int lock;     ///< 1 to 3
    int variant;  ///< 0 to 3: try-only, right or wrong token, right or wrong term
};

/// Returns nothing for a snapshot and for an empty entry.
std::optional<lock::Command> command_of(const CommandSketch& sketch, const LockModel& model,
                                        Term term);

}  // namespace lockstep::audit
