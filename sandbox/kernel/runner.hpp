#pragma once

#include "sandbox/kernel/kernel.hpp"

#include <csignal>
#include <cstdint>
#include <optional>
#include <sched.h>
#include <sys/time.h>

namespace lockstep::sandbox {

/// Lets one real thread run, and watches it. Real time decides only when it looks, and never what
/// a guest sees.
class Runner {
public:
    explicit Runner(Kernel& kernel);
    ~Runner();
    Runner(const Runner&) = delete;
    Runner& operator=(const Runner&) = delete;

    /// Returns true at the entry of the thread's next call, and false if its process has ended, or
    /// if it was parked in a loop.
    bool run(Thread& thread);
    /// Waits for the next stop of a thread that is in the real kernel. Throws Failure if it stays
    /// there. `real` is its id, if that changes meanwhile.
    int await(const Thread& thread, pid_t real = 0);
    /// Makes a call for a thread at the entry of another, and returns the result. One may be made
    /// for each entry.
    std::int64_t call(Thread& thread, long number, const Arguments& arguments);

private:
    /// Returns a status, or nothing for a thread that is parked.
    std::optional<int> await_own_code(Thread& thread);
    bool imitate_instruction(Thread& thread);
    int pass_signal(Thread& thread, int signal);
    void choose_core();

    Kernel& kernel_;
    struct sigaction former_action_{};
    itimerval former_timer_{};
    cpu_set_t all_cores_{};
    int core_ = -1;
    std::uint64_t ticks_ = 0;
};

}  // namespace lockstep::sandbox
