#include "harness/explore/supervisor.hpp"

#include "core/base/format.hpp"
#include "harness/engine/debugger.hpp"
#include "harness/explore/crash_place.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/judge.hpp"
#include "harness/services.hpp"

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

namespace lockstep::harness {
namespace {

// NOLINTBEGIN(cppcoreguidelines-avoid-non-const-global-variables): for the signal handler
volatile std::sig_atomic_t supervised_child = 0;
volatile std::sig_atomic_t passed_signal = 0;
// NOLINTEND(cppcoreguidelines-avoid-non-const-global-variables)

void pass_signal_on(int signal) {
    passed_signal = signal;
    ::kill(supervised_child, signal);
}

/// Waits for the child to exit, without reaping it. If the child is still simulating about 1.5 s
/// after SIGINT or SIGTERM, kills the child and exits.
///
/// The kill is needed if the simulated code is in an endless loop. The child checks for signals
/// only when simulated time advances by a second, which never happens in such a loop.
void await_end(pid_t child, const CrashRecord& record) {
    constexpr int looks_before_kill = 150;
    constexpr useconds_t between_looks = 10'000;
    for (int looks = 0; looks < looks_before_kill;) {
        siginfo_t ended{};
        const int options = WEXITED | WNOWAIT | (passed_signal != 0 ? WNOHANG : 0);
        if (::waitid(P_PID, static_cast<id_t>(child), &ended, options) < 0 && errno != EINTR)
            return;
        if (ended.si_pid == child) return;
        ::usleep(between_looks);
        looks = record.running ? looks + 1 : 0;
    }
    ::kill(child, SIGKILL);
    ::waitpid(child, nullptr, 0);
    fmt::print(stderr, "{}: interrupted; the run did not stop by itself, and was killed\n",
               program_name());
    std::_Exit(static_cast<int>(ExitCode::Undecided));
}

/// Returns the child's status. SIGINT and SIGTERM must be blocked; `mask` unblocks them.
int wait_for_child(pid_t child, const sigset_t& mask, const CrashRecord& record) {
    supervised_child = child;
    passed_signal = 0;
    struct sigaction pass{};
    pass.sa_handler = pass_signal_on;
    sigemptyset(&pass.sa_mask);
    struct sigaction old_int{};
    struct sigaction old_term{};
    ::sigaction(SIGINT, &pass, &old_int);
    ::sigaction(SIGTERM, &pass, &old_term);
    ::sigprocmask(SIG_SETMASK, &mask, nullptr);
    // The child's number must stay taken for as long as the handler may use it.
    await_end(child, record);
    ::sigaction(SIGINT, &old_int, nullptr);
    ::sigaction(SIGTERM, &old_term, nullptr);
    int status = 0;
    ::waitpid(child, &status, 0);
    return status;
}

[[noreturn]] void end_like(int status) {
    if (WIFEXITED(status)) std::_Exit(WEXITSTATUS(status));
    const rlimit no_core{0, 0};  // the child's core dump must not be overwritten
    ::setrlimit(RLIMIT_CORE, &no_core);
    ::signal(WTERMSIG(status), SIG_DFL);
    ::raise(WTERMSIG(status));
    std::_Exit(128 + WTERMSIG(status));
}

}  // namespace

std::optional<SupervisedCrash> Supervisor::fork_and_wait() {
    if (is_debugged()) return std::nullopt;
    trap_ = std::make_unique<CrashTrap>();
    std::fflush(nullptr);
    ::signal(SIGCHLD, SIG_DFL);  // if it is ignored, children leave no status
    sigset_t stops;
    sigset_t mask;
    sigemptyset(&stops);
    sigaddset(&stops, SIGINT);
    sigaddset(&stops, SIGTERM);
    ::sigprocmask(SIG_BLOCK, &stops, &mask);
    const pid_t child = ::fork();
    if (child == 0) {
        ::prctl(PR_SET_PDEATHSIG, SIGKILL);
        StopSignals::expect_echoes();
        trap_->arm();
    }
    if (child <= 0) {
        ::sigprocmask(SIG_SETMASK, &mask, nullptr);
        return std::nullopt;
    }
    const CrashRecord& record = trap_->record();
    const int status = wait_for_child(child, mask, record);
    throw_if_out_of_memory(status, record);
    // Memory that a run has damaged can also end the process after the run.
    if (record.scenario == nullptr || (!record.running && !record.caught)) end_like(status);
    if (passed_signal != 0) ::raise(passed_signal);
    SupervisedCrash crash{static_cast<const scenario::Scenario*>(record.scenario),
                          fatal_outcome(status, record), record.runs == 1,
                          crash_place(record).callers};
    crash.outcome.seed = record.seed;
    return crash;
}

}  // namespace lockstep::harness
