#pragma once

#include "harness/engine/crash_trap.hpp"
#include "harness/run.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::harness {

/// A run that ended the supervised process.
struct SupervisedCrash {
    /// The scenario that the child gave to run(). Valid here if it existed before the fork.
    const scenario::Scenario* scenario = nullptr;
    Outcome outcome;         ///< without a log, names and reports
    bool first_run = false;  ///< no earlier run can have damaged the process
    std::vector<std::string> callers;
};

/// Lets a command that calls run() directly survive a crash of the tested code.
class Supervisor {
public:
    /// Forks. The child gets std::nullopt and continues as the program. The parent waits, and
    /// passes SIGINT and SIGTERM on. It returns only if a run has ended the child before this
    /// object was destroyed there. Otherwise it ends as the child did.
    ///
    /// Does not fork under a debugger, which must stop at the crash, or if the system has no room
    /// for a process.
    std::optional<SupervisedCrash> fork_and_wait();

private:
    std::unique_ptr<CrashTrap> trap_;
};

}  // namespace lockstep::harness
