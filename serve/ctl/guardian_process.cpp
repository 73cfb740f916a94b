// The guardian is the job's parent. It uses no network and prints nothing, so nothing can keep it
// from its deadline.
#include "serve/common/time.hpp"
#include "serve/ctl/failure.hpp"
#include "serve/ctl/guardian_protocol.hpp"
#include "serve/ctl/leftovers.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/own_process.hpp"
#include "serve/ctl/witness.hpp"
#include "support/posix/child.hpp"
#include "support/posix/process_tree.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <fcntl.h>
#include <map>
#include <optional>
#include <string>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::ctl {
namespace {

constexpr Duration between_kills = milliseconds(5);
constexpr Duration between_looks = milliseconds(100);
/// Reading all descriptors of all descendants costs more than a look.
constexpr Duration between_looks_at_pipes = milliseconds(500);
/// A shorter wait for workers is not worth a line, which cron would mail.
constexpr Duration silent_wait = milliseconds(250);
/// What is left may be about to end by itself, so it gets this long before a signal.
constexpr Duration time_for_leftovers = seconds(1);

Names packed(const std::string& text) {
    Names names{};
    text.copy(names.data(), names.size() - 1);
    return names;
}

/// Fails only if the wrapper has died.
bool tell(const posix::Descriptor& wrapper, const Report& report) {
    return send(wrapper.get(), &report, sizeof report, MSG_NOSIGNAL) == sizeof report;
}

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
          session_(getsid(0)),
          job_(start_job(job, start, witness_)) {}

    Outcome until_all_are_gone() {
        while (true) {
            while (waker_.next_signal()) {
            }
            take_orders();
            while (const std::optional<Signal> signal = witness_.next_unseen())
                pass_on(signal->number, Whom::Group);
            if (!reap()) return outcome_;
            const LocalTime next_look = follow_leftovers();
            waker_.sleep_until(std::min(next_look, enforce()), wrapper_.get(),
                               witness_.descriptor());
        }
    }

private:
    /// The wrapper's process group, or all other groups.
    enum class Whom : std::uint8_t { Group, Others };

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
            } else {
                forward(order.signal);
            }
        }
    }

    void forward(const Signal& signal) {
        if (job_ != 0) {
            ++outcome_.signals_for_job;
            owed_.try_emplace(signal.number, false);
        }
        pass_on(signal.number, Whom::Others);
        if (job_ != 0 && getpgid(job_) != group_) return;
        if (!signal.from_terminal && !witness_.ask(signal)) pass_on(signal.number, Whom::Group);
    }

    /// While the job runs, it decides what its children get. Then the workers take its place.
    void pass_on(int signal, Whom whom) {
        if (job_ == 0) {
            outcome_.signals_for_job = 0;
            leftovers_.look(witness_.process());
        }
        for (const pid_t process : job_ != 0 ? std::vector{job_} : leftovers_.workers()) {
            if ((getpgid(process) == group_) != (whom == Whom::Group)) continue;
            static_cast<void>(kill(process, signal));  // fails for another user's process
            if (process == job_)
                owed_[signal] = true;
            else if (signal == SIGTERM)  // a stopped worker would keep the lock for ever
                static_cast<void>(kill(process, SIGCONT));
        }
    }

    /// Returns false if no descendant is left.
    bool reap() {
        while (true) {
            siginfo_t child{};
            // The child stays for a moment, so that its session can be read.
            if (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT | __WALL) != 0) {
                if (errno != ECHILD) checked(-1, "waitid");
                return false;
            }
            if (child.si_pid == 0) return true;
            on_end(child.si_pid, child.si_status + (child.si_code == CLD_EXITED ? 0 : 128));
            checked(waitpid(child.si_pid, nullptr, __WALL), "waitpid");
            witness_.on_reaped(child.si_pid);
        }
    }

    void on_end(pid_t child, int code) {
        const LocalTime now = serve::boot_time();
        if (child == job_) {
            leftovers_.add_session(session_);
            leftovers_.add_session(getsid(job_));
            job_ = 0;
            job_ended_ = now;
            outcome_.exit_code = code;
            // The job may have handled any other signal long ago, such as a SIGHUP to reload.
            std::erase_if(owed_, [code](const auto& entry) {
                return entry.first != SIGTERM && 128 + entry.first != code;
            });
        } else if (child == witness_.process() || !leftovers_.is_in_session(child)) {
            return;
        } else if (code != 0 && has_seen_workers_) {
            outcome_.worker_code = code;
        }
        if (now >= schedule_.terminate) outcome_.ran_out = true;
    }

    /// Waits for the workers that have outlived the job. Returns the time of the next look.
    LocalTime follow_leftovers() {
        if (job_ != 0) return LocalTime::never();
        if (kill_at_) {
            witness_.dismiss();
            return LocalTime::never();
        }
        const LocalTime now = serve::boot_time();
        if (!has_told_ && now >= job_ended_ + silent_wait) tell_whom_we_wait_for();
        if (now >= next_look_at_pipes_) stop_blocking_daemons(now);
        leftovers_.glance(witness_.process());
        if (!leftovers_.may_have_workers()) {
            witness_.dismiss();
            stop_daemons_at_ = std::min(stop_daemons_at_, now + time_for_leftovers);
            return now + between_looks;
        }
        stop_daemons_at_ = LocalTime::never();
        if (!leftovers_.workers().empty()) has_seen_workers_ = true;
        if (now >= job_ended_ + time_for_leftovers) {
            for (const auto& [signal, group_lacks_it] : std::exchange(owed_, {})) {
                pass_on(signal, Whom::Others);
                if (group_lacks_it) pass_on(signal, Whom::Group);
            }
        }
        return now + between_looks;
    }

    /// These daemons cannot wait for the workers' end, because the workers wait for theirs.
    void stop_blocking_daemons(LocalTime now) {
        leftovers_.look(witness_.process());
        const std::vector<pid_t> daemons = leftovers_.blocking_daemons();
        next_look_at_pipes_ = daemons.empty() ? now + between_looks_at_pipes : now;
        if (daemons.empty()) blocked_since_.reset();
        if (!daemons.empty() && !blocked_since_) blocked_since_ = now;
        if (!blocked_since_ || now < *blocked_since_ + time_for_leftovers) return;
        name_as_stopped(daemons);
        for (const pid_t daemon : daemons) {
            const auto [entry, is_new] = kill_daemon_at_.try_emplace(daemon, now + grace_);
            if (is_new)
                for (const int signal : {SIGTERM, SIGCONT}) static_cast<void>(kill(daemon, signal));
            else if (now >= entry->second)
                static_cast<void>(kill(daemon, SIGKILL));
        }
    }

    void name_as_stopped(std::vector<pid_t> daemons) {
        std::erase_if(daemons, [this](pid_t daemon) { return kill_daemon_at_.contains(daemon); });
        std::string names = outcome_.daemons.data();
        if (!names.empty() && !daemons.empty()) names += ", ";
        outcome_.daemons = packed(names + names_of(daemons));
    }

    void tell_whom_we_wait_for() {
        leftovers_.look(witness_.process());
        if (leftovers_.workers().empty()) return;
        has_told_ = true;
        // The wrapper does not watch its end of the socket.
        if (tell(wrapper_, Waiting{packed(names_of(leftovers_.workers()))}))
            static_cast<void>(kill(getppid(), SIGCHLD));
    }

    /// Sends the signals that are due. Returns the time of the next ones.
    LocalTime enforce() {
        const LocalTime now = serve::boot_time();
        const LocalTime terminate = std::min({stop_at_, stop_daemons_at_, schedule_.terminate});
        if (!kill_at_) {
            if (now < terminate) return terminate;
            if (job_ != 0 || leftovers_.may_have_workers())
                outcome_.ran_out = true;
            else
                name_as_stopped(leftovers_.daemons());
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
    pid_t group_;    ///< of the wrapper
    pid_t session_;  ///< of the wrapper
    pid_t job_;      ///< 0 once it has ended
    LocalTime job_ended_;
    Leftovers leftovers_;
    /// The signals that came while the job ran, and whether the wrapper's group has missed each.
    /// The workers get those that have asked the job to end.
    std::map<int, bool> owed_;
    bool has_seen_workers_ = false;
    bool has_told_ = false;
    LocalTime stop_at_ = LocalTime::never();  ///< when the wrapper died
    LocalTime stop_daemons_at_ = LocalTime::never();
    LocalTime next_look_at_pipes_;
    std::optional<LocalTime> blocked_since_;
    std::map<pid_t, LocalTime> kill_daemon_at_;  ///< the blocking daemons that have had SIGTERM
    std::optional<LocalTime> kill_at_;           ///< once it is set, no renewal saves the job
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
    tell(wrapper, Watch(job, wrapper, waker, start).until_all_are_gone());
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
