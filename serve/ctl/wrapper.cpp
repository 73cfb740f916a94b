// `lockstepctl lock`. The wrapper talks to the servers, and its guardian runs the job. Each stops
// the job if the other fails.
#include "serve/common/time.hpp"
#include "serve/ctl/commands.hpp"
#include "serve/ctl/guardian.hpp"
#include "serve/ctl/lease.hpp"
#include "serve/ctl/output.hpp"
#include "text/text.hpp"
#include <climits>
#include <fmt/core.h>

#include <array>
#include <csignal>
#include <optional>
#include <string>
#include <unistd.h>

namespace lockstep::ctl {
namespace {

std::string default_client_id() {
    std::array<char, HOST_NAME_MAX + 1> host{};
    checked(gethostname(host.data(), host.size() - 1), "gethostname");
    return fmt::format("{}:{}", host.data(), getpid());
}

LeaseTerms terms_in(const Options& options) {
    if (options.name.empty() || options.command.empty())
        throw Failure(Exit::Usage,
                      fmt::format("{}; expected: lockstepctl lock NAME -- COMMAND...",
                                  options.name.empty() ? "NAME is empty" : "COMMAND is missing"));
    LeaseTerms terms;
    terms.lock = options.name;
    terms.client_id = options.client_id.value_or(default_client_id());
    terms.lease = valid(serve::parse_duration("--lease", options.lease));
    if (options.wait) terms.wait = valid(serve::parse_duration("--wait", *options.wait));
    terms.grace = options.grace ? valid(serve::parse_duration("--grace", *options.grace))
                                : margin_of(terms.lease);
    if (terms.grace > terms.lease / 3)
        throw Failure(Exit::Usage,
                      fmt::format("--grace leaves no time to renew; expected at most a third of "
                                  "the lease, so add --lease {}ms or more",
                                  (terms.grace * 3).ns / million + 1));
    return terms;
}

/// Leaves out the signals that the caller ignores, as nohup does.
sigset_t watched_signals() {
    // If SIGCHLD were ignored, the kernel would discard the exit codes of children.
    checked(std::signal(SIGCHLD, SIG_DFL) == SIG_ERR ? -1 : 0, "signal");
    sigset_t signals;
    sigemptyset(&signals);
    for (const int number :
         {SIGCHLD, SIGPIPE, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2}) {
        struct sigaction action{};
        checked(sigaction(number, nullptr, &action), "sigaction");
        if (action.sa_handler != SIG_IGN) sigaddset(&signals, number);
    }
    return signals;
}

Job job_in(const Options& options, const LeaseTerms& terms) {
    Job job{options.command, terms.lock, terms.grace, {}, options.arguments};
    checked(sigprocmask(SIG_BLOCK, nullptr, &job.blocked_signals), "sigprocmask");
    return job;
}

class Wrapper {
public:
    Wrapper(const Access& access, const LeaseTerms& terms, const Job& job)
        : lock_(terms.lock),
          waker_(watched_signals()),
          guardian_(job, waker_),
          lease_(access, terms, waker_, [this] { return take_signals(); }) {}

    int run() {
        if (!acquire()) {
            lease_.release();
            if (fatal_signal_ != 0) return 128 + fatal_signal_;
            throw Failure(Exit::System, "the process lock-guardian died; the job was not started");
        }
        has_started_ = true;
        guardian_.send({Order::Kind::Start, lease_.schedule(), lease_.token()});
        const Lease::Renewal last = renew_while_job_runs();
        // Nothing is printed before this, because a write to a terminal or pipe can block.
        guardian_.kill_all();
        const std::string trouble = lease_.trouble();
        const bool released = lease_.release();
        const std::optional<Outcome>& outcome = guardian_.outcome();
        if (!outcome && last == Lease::Renewal::Interrupted)
            throw Failure(Exit::System, "the process lock-guardian died, so the job was killed");
        if (!outcome || outcome->ran_out || last == Lease::Renewal::Refused)
            throw Failure(Exit::Lost, fmt::format("lost the lock {}, and stopped the job: {}",
                                                  harness::shell_word(lock_), trouble));
        if (outcome->left_processes) note("stopped the processes that the job had left running");
        if (!released) note("the lock stays taken until its lease ends: " + lease_.trouble());
        return outcome->exit_code;
    }

private:
    bool acquire() {
        try {
            return lease_.acquire();
        } catch (const Failure&) {
            lease_.release();  // a grant that came too late to be used
            throw;
        }
    }

    Lease::Renewal renew_while_job_runs() {
        Lease::Renewal last = lease_.renew();
        for (; last == Lease::Renewal::Renewed; last = lease_.renew())
            guardian_.send({Order::Kind::Extend, lease_.schedule()});
        // After a refusal, another client may already hold the lock, so the job gets no grace.
        if (last != Lease::Renewal::TimedOut) return last;
        while (!take_signals() && serve::boot_time() < lease_.schedule().kill)
            waker_.sleep_until(lease_.schedule().kill);
        return last;
    }

    /// Returns true if the wrapper should stop waiting and renewing.
    bool take_signals() {
        while (const std::optional<Signal> signal = waker_.next_signal()) {
            if (signal->number == SIGCHLD || signal->number == SIGPIPE) continue;
            if (has_started_)
                guardian_.send({Order::Kind::Forward, {}, 0, *signal});
            else
                fatal_signal_ = signal->number;
        }
        return guardian_.has_ended() || fatal_signal_ != 0;
    }

    std::string lock_;
    Waker waker_;
    Guardian guardian_;
    Lease lease_;
    bool has_started_ = false;
    int fatal_signal_ = 0;  ///< came before the job had started
};

}  // namespace

int run_under_lock(const Options& options) {
    const LeaseTerms terms = terms_in(options);
    return Wrapper(access_in(options), terms, job_in(options, terms)).run();
}

}  // namespace lockstep::ctl
