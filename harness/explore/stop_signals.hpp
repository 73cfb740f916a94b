#pragma once

#include <csignal>

namespace lockstep::harness {

/// Catches SIGINT and SIGTERM while it lives, and remembers whether a signal came. Objects can be
/// nested: the inner object also sees signals that came before it was created.
class StopSignals {
public:
    StopSignals();
    ~StopSignals();
    StopSignals(const StopSignals&) = delete;
    StopSignals& operator=(const StopSignals&) = delete;

    /// Returns true if a signal came since the outermost object was created. Returns false if no
    /// object exists.
    static bool caught();
    /// For a process that gets each signal from the terminal and again from its parent. After the
    /// first signal, the handlers then stay, so that the second cannot end the process.
    static void expect_echoes();

private:
    struct sigaction old_int_{};
    struct sigaction old_term_{};
};

}  // namespace lockstep::harness
