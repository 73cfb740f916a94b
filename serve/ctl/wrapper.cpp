// `lockstepctl lock`. The wrapper talks to the servers, and its guardian runs the job. Each stops
// the job if the other fails. core/holder decides what to ask, and when to give up.
#include "core/base/format.hpp"
#include "core/holder/holder.hpp"
#include "serve/client/callbacks.hpp"
#include "serve/client/courier.hpp"
#include "serve/common/time.hpp"
#include "serve/ctl/commands.hpp"
#include "serve/ctl/guardian.hpp"
#include "serve/ctl/lease.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/own_process.hpp"
#include "serve/ctl/service.hpp"
#include "serve/ctl/waker.hpp"
#include "support/text/text.hpp"

#include <csignal>
#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <unistd.h>
#include <utility>

namespace lockstep::ctl {
namespace {

using holder::Notice;
using holder::Setback;
using Phase = holder::Holder::Phase;

holder::Wish wish_in(const Options& options) {
    if (options.name.empty() || options.command.empty())
        throw Failure(Exit::Usage,
                      fmt::format("{}; expected: lockstepctl lock NAME -- COMMAND...",
                                  options.name.empty() ? "NAME is empty" : "COMMAND is missing"));
    holder::Wish wish{.lock = options.name, .value = options.value};
    if (options.at_least)
        wish.at_least = valid(serve::parse_duration("--at-least", *options.at_least));
    // Machines that waited would run the job one after the other.
    if (options.at_least || options.skip_if_held) wish.wait = Duration{};
    if (options.wait) wish.wait = valid(serve::parse_duration("--wait", *options.wait));
    return wish;
}

holder::Terms terms_in(const Options& options) {
    holder::Terms terms;
    terms.key = serve::random_key();
    terms.lease = valid(serve::parse_duration("--lease", options.lease));
    terms.grace = options.grace ? valid(serve::parse_duration("--grace", *options.grace))
                                : holder::margin_of(terms.lease);
    if (terms.grace > terms.lease / 3)
        throw Failure(Exit::Usage,
                      fmt::format("--grace leaves no time to renew; expected at most a third of "
                                  "the lease, so add --lease {}ms or more",
                                  (terms.grace * 3).ns / million + 1));
    if (!options.renew) return terms;
    terms.renew_every = valid(serve::parse_duration("--renew", *options.renew));
    if (!holder::allows_renewal(terms.renew_every, terms.lease))
        throw Failure(
            Exit::Usage,
            fmt::format("--renew is {}; expected from {} to a third of the lease, which is {}",
                        *options.renew, serve::option_text(holder::most_frequent_renewal),
                        serve::option_text(terms.lease / 3)));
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

Job job_in(const Options& options, const holder::Terms& terms) {
    Job job{options.command, options.name, terms.grace, {}, options.arguments};
    checked(sigprocmask(SIG_BLOCK, nullptr, &job.blocked_signals), "sigprocmask");
    return job;
}

class Wrapper {
public:
    Wrapper(const Options& options, const Access& access, const holder::Terms& terms,
            const holder::Wish& wish, const Job& job)
        : options_(options),
          access_(access),
          client_id_(options.client_id.value_or(serve::default_client_id())),
          waker_(watched_signals()),
          guardian_(job, waker_),
          courier_(client_for(access), access, client_id_),
          holder_(terms, wish, serve::boot_time()) {}

    int run() {
        while (holder_.phase() <= Phase::Stopping) {
            advance(courier_, waker_);
            take_signals();
            const bool must_end = guardian_.has_ended() || fatal_signal_ != 0;
            if (const std::optional<Waiting> waiting = guardian_.take_waiting()) tell(*waiting);
            if (must_end && !has_started_)
                holder_.on_interrupt(serve::boot_time(), effects_);
            else if (follow_notices() || must_end)
                end_job();
        }
        // A signal to the whole group may have ended the workers before we have seen it.
        if (has_started_) take_signals();
        // This thread prints nothing before the job is gone, because a write to a terminal or pipe
        // can block.
        const Reply cause = reply_of(courier_.trouble);
        while (holder_.phase() == Phase::Closing) {
            while (waker_.next_signal()) {
            }
            advance(courier_, waker_);
        }
        printer_.finish();
        if (holder_.phase() == Phase::Keeping) release_later();
        return has_started_ ? result_of_job(cause) : result_without_job(cause);
    }

private:
    void advance(serve::Courier& courier, const Waker& waker) {
        if (courier.step(holder_, effects_)) return;
        if (courier.has_open_calls())
            courier.wait(holder_.wake_at(), waker.descriptor());
        else
            waker.sleep_until(holder_.wake_at());
    }

    void take_signals() {
        while (const std::optional<Signal> signal = waker_.next_signal()) {
            if (signal->number == SIGCHLD || signal->number == SIGPIPE) continue;
            if (has_started_) {
                guardian_.send({Order::Kind::Forward, {}, 0, *signal});
                ++forwarded_;
            } else {
                fatal_signal_ = signal->number;
            }
        }
    }

    void tell(const Waiting& waiting) {
        printer_.add([waiting] {
            note(fmt::format("the job has ended; keeping the lock, and waiting for {}",
                             waiting.workers.data()));
        });
    }

    /// Returns true if the job must be killed.
    bool follow_notices() {
        for (const std::string& warning : courier_.take_warnings())
            if (holder_.phase() == Phase::Asking) note(warning);
        for (const Notice notice : std::exchange(effects_.notices, {})) {
            switch (notice) {
                case Notice::StartJob:
                    has_started_ = true;
                    courier_.trouble = {};
                    guardian_.send({Order::Kind::Start, holder_.schedule(), holder_.token().value});
                    break;
                case Notice::Extended:
                    guardian_.send({Order::Kind::Extend, holder_.schedule()});
                    break;
                case Notice::KillJob:
                    return true;
                case Notice::Queued:
                    // A person would think that we hang. Cron would mail the line for each run.
                    if (isatty(STDERR_FILENO) == 1 && !options_.skip_if_held)
                        note("waiting for the lock; " + how_to_see_holder());
                    break;
                case Notice::ServerHangs:
                    courier_.trouble.reason = "the server hangs, or has no leader";
                    break;
                case Notice::OtherCluster:
                    note(courier_.trouble.text());
                    break;
                case Notice::StillTrying:
                    note(courier_.trouble.text() + "; still trying");
                    break;
            }
        }
        return false;
    }

    void end_job() {
        guardian_.kill_all();
        holder_.on_job_end(serve::boot_time(), effects_);
    }

    /// For etcd, leaves a process behind that gives the lock back when
    /// --at-least is over. If it is killed, the lock stays taken until its lease ends, which is
    /// never earlier.
    void release_later() {
        if (fork() != 0) return;
        try {
            checked(setsid(), "setsid");
            rename_process("lock-keeper", options_.arguments);
            drop_descriptors();
            sigset_t none;
            sigemptyset(&none);
            checked(std::signal(SIGPIPE, SIG_IGN) == SIG_ERR ? -1 : 0, "signal");
            checked(sigprocmask(SIG_SETMASK, &none, nullptr), "sigprocmask");
            const Waker waker(none);
            serve::Courier courier(client_for(access_), access_, client_id_);
            courier.continue_from(courier_);
            while (holder_.phase() != Phase::Done) advance(courier, waker);
            _exit(0);
        } catch (const std::exception&) {
            _exit(static_cast<int>(Exit::System));
        }
    }

    int result_of_job(const Reply& cause) const {
        const std::optional<Outcome>& outcome = guardian_.outcome();
        const bool stopped = !guardian_.was_out_of_reach();
        constexpr const char* unstopped =
            "was not allowed to kill all processes of the job, so they may have run without it";
        if (!outcome && holder_.setback() == Setback::None)
            throw Failure(
                Exit::System,
                stopped ? "the process lock-guardian died, so the job was killed"
                        : fmt::format("the process lock-guardian died; gave up the lock, but {}",
                                      unstopped));
        if (!outcome || outcome->ran_out || holder_.setback() == Setback::RenewalRefused)
            throw Failure(
                Exit::Lost,
                fmt::format("lost the lock {}, and {}: {}", text::shell_word(options_.name),
                            stopped ? "stopped the job" : unstopped, told(cause)));
        if (const std::string daemons = outcome->daemons.data(); !daemons.empty())
            note((stopped ? "stopped the processes that the job had left running as daemons: "
                          : "waited for daemons that the job had left running, and that we were "
                            "not allowed to kill: ") +
                 daemons);
        if (holder_.may_leave_lock())
            note("the lock stays taken until its lease ends: " + courier_.trouble.text());
        // The job's success says nothing about work that a later signal has cut short.
        const bool has_signalled_workers = forwarded_ > outcome->signals_for_job;
        return outcome->exit_code == 0 && has_signalled_workers ? outcome->worker_code
                                                                : outcome->exit_code;
    }

    int result_without_job(const Reply& cause) const {
        if (holder_.may_leave_lock())
            note(
                std::string("could not withdraw the request, so the lock may be taken for ") +
                (holder_.wish().at_least > holder_.terms().lease ? "--at-least: " : "one lease: ") +
                courier_.trouble.text());
        switch (holder_.setback()) {
            case Setback::Busy:
                if (options_.skip_if_held) return 0;
                throw Failure(Exit::Busy, "the lock is held; " + how_to_see_holder());
            case Setback::Unavailable:
                throw Failure(Exit::Unavailable, cause.failure().what());
            case Setback::Rejected:
                throw rejection(cause);
            case Setback::Unsupported:
                throw Failure(Exit::Refused, told(cause));
            case Setback::ClusterChanged:
                throw Failure(Exit::ClusterChanged, serve::cluster_changed_text());
            case Setback::TooSlow:
                throw Failure(
                    Exit::Unavailable,
                    fmt::format("the servers answer too slowly for a lease of {}; raise --lease",
                                text::span_text(holder_.terms().lease)));
            default:
                if (fatal_signal_ != 0) return 128 + fatal_signal_;
                throw Failure(Exit::System,
                              "the process lock-guardian died; the job was not started");
        }
    }

    Failure rejection(const Reply& cause) const {
        const std::optional<LeaseLimits> limits = lease_limits_in(cause.reason);
        if (!limits) return cause.failure();
        const holder::Terms& terms = holder_.terms();
        const bool at_least = cause.reason.starts_with("atLeastMs");
        const std::string typed =
            at_least ? "--at-least " + options_.at_least.value_or("") : "--lease " + options_.lease;
        const std::string advice =
            terms.lease < limits->shortest
                ? "at least " + serve::option_text(limits->shortest)
                : fmt::format(
                      "at most {}; choose a shorter time, or raise --lease-max of "
                      "`lockstepd run`",
                      serve::option_text(limits->longest));
        return {Exit::Usage,
                fmt::format("{}: the server refuses {}; expected {}", cause.server, typed, advice)};
    }

    static std::string told(const Reply& reply) {
        return reply.server.empty() ? "this process did not run in time"
                                    : reply.server + ": " + reply.reason;
    }

    std::string how_to_see_holder() const {
        return fmt::format("to see its holder, type: lockstepctl {} {}",
                           access_.etcd ? "watch --once" : "locks",
                           text::shell_word(options_.name));
    }

    const Options& options_;
    Access access_;
    std::string client_id_;
    Waker waker_;
    Guardian guardian_;
    serve::Courier courier_;
    holder::Holder holder_;
    holder::Effects effects_;
    serve::Callbacks printer_;
    bool has_started_ = false;
    std::uint64_t forwarded_ = 0;  ///< signals
    int fatal_signal_ = 0;         ///< came before the job had started
};

}  // namespace

int run_under_lock(const Options& options) {
    const holder::Wish wish = wish_in(options);
    holder::Terms terms = terms_in(options);
    const Access access = access_in(options);
    terms.servers = access.servers.size();
    terms.timeout = access.timeout;
    terms.servers_keep_time = !access.etcd;
    terms.addresses = serve::addresses_to_follow(access, options.fixed_servers);
    if (const char* const outer = secure_getenv("LOCKSTEP_LOCK");
        outer != nullptr && outer == wish.lock && wish.wait != Duration())
        note(
            "this process runs in a job under the same lock; locks are not re-entrant, so it may "
            "wait for itself");
    return Wrapper(options, access, terms, wish, job_in(options, terms)).run();
}

}  // namespace lockstep::ctl
