// The guardian is the job's parent. It uses no network and prints nothing, so nothing can keep it
// from its deadline.
#include "serve/common/time.hpp"
#include "serve/ctl/failure.hpp"
#include "serve/ctl/guardian_protocol.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/own_process.hpp"
#include "serve/ctl/witness.hpp"
#include "support/posix/child.hpp"
#include "support/posix/process_tree.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <exception>
#include <fcntl.h>
#include <optional>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

namespace lockstep::ctl {
namespace {

constexpr Duration between_kills = milliseconds(5);
constexpr Duration time_for_leftovers = seconds(1);

[[noreturn]] void become_job(const Job& job, const Order& start, int gate) {
    char go = 0;
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || read(gate, &go, 1) != 1 ||
        setenv("LOCKSTEP_FENCING_TOKEN", std::to_string(start.token).c_str(), 1) != 0 ||
        setenv("LOCKSTEP_LOCK", job.lock.c_str(), 1) != 0 ||
        sigprocmask(SIG_SETMASK, &job.blocked_signals, nullptr) != 0)
        _exit(static_cast<int>(Exit::System));
    // This process may have been paused since the grant.
    if (serve::boot_time() >= start.schedule.terminate) _exit(static_cast<int>(Exit::Lost));
    const int reason = posix::execute(job.command);
    note(serve::system_failure("cannot run " + job.command.front(), reason).message);
    _exit(reason == ENOENT ? 127 : 126);
}

/// The job stays in the wrapper's process group, and so keeps the terminal. The guardian leaves
/// that group and its session before the job runs, so a signal to either spares it.
pid_t start_job(const Job& job, const Order& start, Witness& witness) {
    std::array<int, 2> ends{};
    checked(pipe2(ends.data(), O_CLOEXEC), "pipe");
    const posix::Descriptor gate(ends[0]);
    posix::Descriptor opener(ends[1]);
    const pid_t child = checked(fork(), "fork");
    if (child == 0) {
        opener.close();
        become_job(job, start, gate.get());
    }
    witness.start(job.arguments);
    checked(setsid(), "setsid");
    checked(write(opener.get(), "!", 1), "write");
    return child;
}

class Watch {
public:
    Watch(const Job& job, posix::Descriptor& wrapper, const Waker& waker, const Order& start)
        : wrapper_(wrapper),
          waker_(waker),
          grace_(job.grace),
          schedule_(start.schedule),
          group_(getpgrp()),
          job_(start_job(job, start, witness_)) {}

    Outcome until_all_are_gone() {
        while (true) {
            while (waker_.next_signal()) {
            }
            take_orders();
            while (const std::optional<Signal> signal = witness_.next_unseen()) pass_on(*signal);
            if (!reap()) return outcome_;
            waker_.sleep_until(enforce(), wrapper_.get(), witness_.descriptor());
        }
    }

private:
    void take_orders() {
        while (wrapper_) {
            Order order;
            const ssize_t size = recv(wrapper_.get(), &order, sizeof order, MSG_DONTWAIT);
            if (size < 0 && errno == EAGAIN) return;
            if (size != sizeof order) {  // the wrapper has died
                wrapper_.close();
                stop_at_ = serve::boot_time();
            } else if (order.kind == Order::Kind::Extend) {
                schedule_ = order.schedule;
            } else if (job_ != 0) {
                const bool may_have_it = getpgid(job_) == group_;
                if (!may_have_it || (!order.signal.from_terminal && !witness_.ask(order.signal)))
                    pass_on(order.signal);
            }
        }
    }

    void pass_on(const Signal& signal) const {
        if (job_ != 0)
            static_cast<void>(kill(job_, signal.number));  // fails for another user's job
    }

    /// Returns false if no descendant is left.
    bool reap() {
        int status = 0;
        pid_t child = 0;
        while ((child = waitpid(-1, &status, WNOHANG | __WALL)) > 0) {
            witness_.on_reaped(child);
            if (child != job_) continue;
            witness_.dismiss();
            job_ = 0;
            outcome_.exit_code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
            const LocalTime now = serve::boot_time();
            if (now >= schedule_.terminate) outcome_.ran_out = true;
            // What is left may be about to end, such as the `tee` of a process substitution.
            stop_at_ = std::min(stop_at_, now + time_for_leftovers);
        }
        if (child < 0 && errno != ECHILD) checked(-1, "waitpid");
        return child == 0;
    }

    /// Sends the signals that are due. Returns the time of the next ones.
    LocalTime enforce() {
        const LocalTime now = serve::boot_time();
        const LocalTime terminate = std::min(stop_at_, schedule_.terminate);
        if (!kill_at_) {
            if (now < terminate) return terminate;
            (job_ != 0 ? outcome_.ran_out : outcome_.left_processes) = true;
            kill_at_ = std::min(now + grace_, schedule_.kill);
            if (now < *kill_at_) {
                posix::signal_descendants(SIGTERM, {}, job_);
                // A stopped process cannot handle SIGTERM.
                posix::signal_descendants(SIGCONT, {}, job_);
            }
        }
        if (now < *kill_at_) return *kill_at_;
        if (posix::signal_descendants(SIGKILL, {}, job_).out_of_reach) outcome_.out_of_reach = true;
        // A process that cannot be killed must not keep the guardian busy.
        return now + std::clamp(now - *kill_at_, between_kills, seconds(1));
    }

    posix::Descriptor& wrapper_;
    const Waker& waker_;
    Duration grace_;
    holder::Schedule schedule_;
    Witness witness_;
    pid_t group_;                             ///< of the wrapper
    pid_t job_;                               ///< 0 once it has ended
    LocalTime stop_at_ = LocalTime::never();  ///< for reasons other than the lease
    std::optional<LocalTime> kill_at_;        ///< once it is set, no renewal saves the job
    Outcome outcome_;
};

void guard(const Job& job, posix::Descriptor& wrapper) {
    sigset_t all;
    sigfillset(&all);
    const Waker waker(all);
    // A `pkill` or `pkill -f` of the wrapper or of the job must spare the guardian.
    rename_process("lock-guardian", job.arguments);
    become_reaper();
    Order start;
    if (recv(wrapper.get(), &start, sizeof start, 0) != sizeof start) return;
    const Outcome outcome = Watch(job, wrapper, waker, start).until_all_are_gone();
    // This fails only if the wrapper has died.
    static_cast<void>(send(wrapper.get(), &outcome, sizeof outcome, MSG_NOSIGNAL));
}

}  // namespace

void run_guardian(const Job& job, posix::Descriptor wrapper) {
    try {
        guard(job, wrapper);
        _exit(0);
    } catch (const std::exception& error) {
        posix::signal_descendants(SIGKILL);
        note(error.what());
        _exit(static_cast<int>(Exit::System));
    }
}

}  // namespace lockstep::ctl
