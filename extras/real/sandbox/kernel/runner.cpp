#include "extras/real/sandbox/kernel/runner.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "extras/real/sandbox/kernel/loops.hpp"
#include "support/posix/process_tree.hpp"

#include <algorithm>
#include <ctime>
#include <fstream>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

namespace lockstep::sandbox {
namespace {

/// A thread that sleeps in the real kernel for so many ticks will not come back.
constexpr int most_sleepy_ticks = 500;
/// A thread that is parked so often in a row, for about 5 simulated seconds, waits for nothing.
constexpr std::uint64_t most_spins = 1'000;
/// Shorter computations are not searched for a loop that counts.
constexpr Duration shortest_counting = milliseconds(100);

Duration processor_time_of(pid_t process) {
    clockid_t clock{};
    timespec used{};
    if (::clock_getcpuclockid(process, &clock) == 0) ::clock_gettime(clock, &used);
    return seconds(used.tv_sec) + nanoseconds(used.tv_nsec);
}

bool sleeps_really(const Tracee& tracee) {
    std::string line;
    std::getline(std::ifstream(tracee.proc("stat")), line);
    return line.contains(") S ");
}

/// Linux takes the handler away if a fault comes while its signal is blocked or ignored.
bool is_unhandled_fault(const Tracee& tracee, const siginfo_t& info) {
    constexpr SignalSet faults = bit_of(SIGSEGV) | bit_of(SIGBUS) | bit_of(SIGFPE) | bit_of(SIGILL);
    if (info.si_code <= 0 || (faults & bit_of(info.si_signo)) == 0) return false;
    std::ifstream status(tracee.proc("status"));
    for (std::string word; status >> word && word != "SigCgt:";) continue;
    SignalSet handled = 0;
    return status >> std::hex >> handled && (handled & bit_of(info.si_signo)) == 0;
}

bool has_followers(const Thread& thread) {
    return thread.tracee.id() == thread.process->real && thread.process->threads.size() > 1;
}

[[noreturn]] void report_spinning(const Thread& thread, const std::string& how) {
    throw Failure(fmt::format(
        "{} spins: its thread {} {}. Simulated time passes only while a program waits or reads a "
        "clock; let the loop sleep, or run it without --simulate",
        thread.process->label(), thread.id, how));
}

/// Counts the ticks for which a thread has slept in the real kernel.
class SleepWatch {
public:
    void tick(const Thread& thread) {
        ticks_ = sleeps_really(thread.tracee) ? ticks_ + 1 : 0;
        if (ticks_ < most_sleepy_ticks) return;
        long number = 0;
        std::ifstream(thread.tracee.proc("syscall")) >> number;
        throw Failure(fmt::format(
            "{} waits in the real system call {} for something outside the simulation, such as a "
            "terminal",
            thread.process->label(), call_name(number)));
    }

private:
    int ticks_ = 0;
};

}  // namespace

Runner::Runner(Kernel& kernel) : kernel_(kernel) {
    posix::adopt_orphans();
}

int Runner::await(const Thread& thread, pid_t real) {
    for (SleepWatch watch;; watch.tick(thread))
        if (const auto status =
                kernel_.reaper.look(thread.tracee.id(), real != 0 || has_followers(thread), real))
            return *status;
}

std::int64_t Runner::call(Thread& thread, long number, const Arguments& arguments) {
    LOCKSTEP_ASSERT(!thread.has_made_real_call, "thread={} call={}", thread.id, number);
    thread.has_made_real_call = true;
    thread.tracee.begin_call(number, arguments);
    if (!is_call_stop(await(thread)))
        throw Failure(thread.process->label() + " was killed from outside; is memory short?");
    return thread.tracee.result_of_call();
}

std::optional<int> Runner::await_own_code(Thread& thread) {
    Tracee& tracee = thread.tracee;
    std::optional<Duration> began;
    Address suspect = 0;
    Duration patience = microseconds(Processor::tick.tv_usec) / 2;
    for (SleepWatch watch;; watch.tick(thread)) {
        if (const auto status = kernel_.reaper.look(tracee.id(), has_followers(thread))) {
            if (event_of(*status) != PTRACE_EVENT_STOP) return status;
            tracee.go_on();  // a late interruption
            continue;
        }
        const Duration now = processor_time_of(thread.process->real);
        if (!began) began = now;
        const Duration used = now - *began;
        if (used > kernel_.options.longest_computation)
            report_spinning(thread, fmt::format("has computed for {} s without a system call",
                                                used.ns / seconds(1).ns));
        if (used < patience) continue;
        patience = patience * 4;
        ::ptrace(PTRACE_INTERRUPT, tracee.id(), nullptr, nullptr);
        const int status = await(thread);
        if (event_of(status) == PTRACE_EVENT_SECCOMP) {
            // The interruption came too late. It must not hit the call.
            tracee.load_registers();
            tracee.restart_call();
        } else if (event_of(status) != PTRACE_EVENT_STOP) {
            return status;
        } else if (const LoopFinding found = find_loop(kernel_.reaper, thread);
                   found.is_loop || found.status) {
            return found.status;
        } else if (used > shortest_counting) {
            const LoopFinding counting = find_counting_loop(kernel_.reaper, thread, suspect);
            if (counting.is_loop || counting.status) return counting.status;
        }
        tracee.go_on();
    }
}

/// Returns the signal to deliver, or zero.
int Runner::pass_signal(Thread& thread, int signal) {
    siginfo_t info{};
    ::ptrace(PTRACE_GETSIGINFO, thread.tracee.id(), nullptr, &info);
    constexpr std::uint64_t cycles_per_ns = 3;
    const std::uint64_t time = thread.process->node->clocks.read(Clock::Monotonic, kernel_.now());
    if (signal == SIGSEGV && info.si_code == SI_KERNEL &&
        imitate_instruction(thread.tracee, cycles_per_ns * time)) {
        // How often a library asks `cpuid` depends on the processor, so that is free.
        if (thread.tracee.get<std::uint8_t>(thread.tracee.registers().rip - 1) != 0xa2)
            kernel_.agenda.advance(call_cost);
        return 0;
    }
    const bool is_from_kernel = signal == SIGCHLD && info.si_code > 0;
    kernel_.explain_signal(*thread.process, info);
    // Whichever thread runs next takes this signal, but Linux would prefer the first.
    if (Thread& first = *thread.process->threads.front();
        is_from_kernel && &first != &thread && (first.tracee.blocked() & bit_of(SIGCHLD)) == 0) {
        kernel_.send_signal(*thread.process, nullptr, info);
        return 0;
    }
    ::ptrace(PTRACE_SETSIGINFO, thread.tracee.id(), nullptr, &info);
    kernel_.record.note(kernel_.now(), thread, Signalled, signal);
    if (Kernel::is_fatal(*thread.process, signal) || is_unhandled_fault(thread.tracee, info))
        kernel_.abandon_mutexes(*thread.process);
    SignalAction& action = thread.process->actions.at(signal);
    if ((action.flags & SA_RESETHAND) != 0) action = {};
    return signal;
}

bool Runner::run(Thread& thread) {
    LOCKSTEP_ASSERT(thread.state == Thread::State::Ready && !thread.process->node->is_paused,
                    "thread={} state={}", thread.id, static_cast<int>(thread.state));
    thread.has_made_real_call = false;
    Tracee& tracee = thread.tracee;
    processor_.prepare(tracee, thread.core);
    const Time began = kernel_.now();
    bool was_parked = thread.spins > 0;
    for (int signal = 0;;) {
        kernel_.page.publish(thread.process->node->clocks, kernel_.now());
        LoopFinding found;
        if (std::exchange(was_parked, false)) found = find_same_loop(kernel_.reaper, thread);
        if (!found.is_loop && !found.status) {
            tracee.go_on(std::exchange(signal, 0));
            found.status = await_own_code(thread);
        }
        kernel_.agenda.advance(kernel_.page.collect());
        if (!found.status) break;
        const int status = *found.status;
        if (!WIFSTOPPED(status)) {
            kernel_.bury(*thread.process, std::pair{tracee.id(), status});
            return false;
        }
        tracee.load_registers();
        if (event_of(status) == PTRACE_EVENT_SECCOMP) {
            thread.spins = 0;
            return true;
        }
        if (event_of(status) == 0) signal = pass_signal(thread, WSTOPSIG(status));
        // A loop that reads only the cycle counter must let others run, too.
        if (signal == 0 && kernel_.now() > began + milliseconds(1).ns) return false;
    }
    if (thread.spins >= most_spins) report_spinning(thread, "waits in a loop that nobody ends");
    kernel_.record.note(kernel_.now(), thread, Spun, 0);
    const Duration pause = microseconds(20 << std::min<std::uint64_t>(thread.spins++, 8));
    kernel_.sleep_until(thread, kernel_.now() + pause.ns);
    return false;
}

}  // namespace lockstep::sandbox
