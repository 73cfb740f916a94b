#pragma once

#include "core/base/time.hpp"
#include "support/posix/descriptor.hpp"

#include <csignal>
#include <optional>
#include <sys/types.h>

namespace lockstep::ctl {

struct Signal {
    int number = 0;
    bool from_terminal = false;  ///< then the whole process group has got it, as with Ctrl-C
    pid_t sender = 0;
};

/// Waits for signals and for times on the boot clock. It blocks the signals for the rest of the
/// process's life, so create it before any thread.
class Waker {
public:
    explicit Waker(const sigset_t& signals);

    /// Returns at `time`, when a signal is pending, or when one of the others is readable.
    void sleep_until(LocalTime time, int other = -1, int another = -1) const;
    /// Takes a pending signal.
    std::optional<Signal> next_signal() const;
    /// Readable while a signal is pending.
    int descriptor() const { return signals_.get(); }

private:
    posix::Descriptor signals_;
    posix::Descriptor timer_;
};

}  // namespace lockstep::ctl
