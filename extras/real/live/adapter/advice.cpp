// Each text says what the trace or a control trial has shown. It names a repair only if the
// evidence leaves no other.
#include "extras/real/live/adapter/advice.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace lockstep::real::live {
namespace {

std::string for_late_holder(Cause cause, const Setup& setup, const Blame& blame) {
    if (setup.is_wrapper)
        return std::string(
                   "The job ran on without the lock. The wrapper must stop it as soon as ") +
               (setup.servers() == 0       ? "the file is no longer its own."
                : setup.lives_in_session() ? "its session breaks."
                                           : "no renewal was answered for most of a TTL.");
    if (setup.servers() == 0) return "The holder went on after another client had taken its file.";
    if (setup.lives_in_session())
        return "This lock ends with its session. Ask that session before each write, or stop as "
               "soon as it breaks.";
    if (!setup.renews) return "Stop by your own clock: one TTL after the acquire was sent.";
    if (cause == Cause::Deaf)
        return "The holder went on, although it could reach the server and had lost the lock.";
    if (setup.runs_on("ZooKeeper"))
        return "Stop at SUSPENDED, not only at LOST: a client that reaches no server does not hear "
               "that its session has expired.";
    const bool counts_votes =
        blame.topic == Topic::Cluster && setup.teamwork() == Teamwork::Independent;
    return std::string(
               "The holder outlasted its lease. Stop by your own clock: one TTL after the last "
               "successful renewal was sent. In a check, read that clock last.") +
           (counts_votes ? " A renewal counts only if a majority of all servers has confirmed it."
                         : "");
}

std::string for_unrenewed(const Setup& setup, const Blame& blame) {
    if (!setup.renews) return "Stop before the lease is over: one TTL after the acquire was sent.";
    return blame.needs_fault ? "After the fault, a new grant lasted for only one lease."
                             : "A grant lasted for only one lease. If it is not meant to be "
                               "renewed, add --no-renewal.";
}

/// For the causes whose text is the same for each kind of lock.
constexpr auto fixed_advice = std::to_array<std::pair<Cause, const char*>>({
    {Cause::NoMessage, "The client answered in place of the server. Each acquire must reach it."},
    {Cause::NoExclusion, "The first holder shut nobody out, without any fault."},
    {Cause::Race,
     "No lease ended between the two grants, so one client acted on what it had seen earlier. Look "
     "at the lock and take it in one atomic step."},
    {Cause::LateGrant,
     "An acquire stalled for so long that its entry could expire, and then reported a grant."},
    {Cause::FailedRequest,
     "A request of an acquire failed or got no answer, and two grants followed."},
    {Cause::LateRelease,
     "A late release or renewal arrived while the next client held the lock. Compare the owner and "
     "change the lock in one atomic step."},
    {Cause::WaiterLeft, "A waiter left just before the second grant."},
    {Cause::ForeignChange,
     "The holder lost the lock when another client was disturbed or gave up."},
    {Cause::CountsWait, "The lock was lost soon after a long wait."},
    {Cause::Orphan,
     "The job outlived its wrapper. Make it die with the wrapper, for example with `setpriv "
     "--pdeathsig TERM {job}`."},
    {Cause::FreedAtShutDown,
     "The work went on after SIGTERM, without the lock. End the work first, and release only "
     "then."},
    {Cause::ShortFault, "The fault left time for another renewal."},
    {Cause::NotFreed,
     "A release must free the lock at the server. --max-idle sets how long that may take."},
    {Cause::MissedRelease, "The waiter slept beside a free lock."},
    {Cause::LossAfterRelease,
     "Nothing was lost: the holder had released the lock. Report no loss once a release has "
     "begun."},
    {Cause::NoAnswer, "The call never returned."},
    {Cause::ServerForgot,
     "The server lost in its restart what it had granted. It must store each grant, renewal and "
     "token before it answers."},
    {Cause::ServerDown, "The server must start from the files that a kill leaves behind."},
    {Cause::EndlessWait,
     "The lock is free, but this client waits for something that does not come."},
    {Cause::LockTaken,
     "The lock is taken, although no client believes that it holds it. If your lease is that long, "
     "raise --patience."},
    {Cause::WaiterBlocks,
     "The lock was free some time after the waiters had died. If your lease is that long, raise "
     "--patience."},
    {Cause::KeptAlive,
     "A running client keeps an entry alive that it does not use. If your lease is only that long, "
     "raise --patience."},
    {Cause::Immortal, "If your lease is meant to be that long, raise --patience."},
    {Cause::RenewalAtRelease,
     "A release between two renewals passes. So a renewal that is under way outlives the release."},
    {Cause::GrantAtTimeout,
     "The same delay does no harm earlier in a wait. So an acquire that runs out of time drops the "
     "grant or the wake-up that is on its way."},
    {Cause::WallClock,
     "It passes with the right time. Never compare the wall clocks of two machines, and keep the "
     "holder's deadline on a monotonic clock."},
    {Cause::TimeZones,
     "It passes if all clients use UTC. Store and compare times in UTC, not in local time. If all "
     "your machines use UTC, put TZ=UTC before your command."},
    {Cause::ProcessIds,
     "It passes if the clients have different process IDs, but containers often have equal ones. "
     "Name each owner by a random value."},
    {Cause::HostNames,
     "It passes if all clients have one host name, so it fails only between different hosts or "
     "containers. If your lock is for the processes of one machine, test it without --simulate."},
});

/// Empty if the cause is not known.
std::string for_cause(Cause cause, const Setup& setup, const Blame& blame) {
    if (cause == Cause::Unrenewed) return for_unrenewed(setup, blame);
    if (cause == Cause::NoDeadline || cause == Cause::Deaf)
        return for_late_holder(cause, setup, blame);
    if (cause == Cause::UsedClient)
        return blame.needs_fault ? "The lock is free, but the fault has broken this client."
                                 : "The lock is free, and no fault is needed: this client fails "
                                   "because it was used before.";
    for (const auto& [one, text] : fixed_advice)
        if (one == cause) return text;
    return "";
}

std::string for_missed_fault(const Situation& situation, const Setup& setup) {
    const std::string text = "This is not a pass. ";
    if (situation.needs == Needs::Clock && !setup.is_simulated)
        return text + "With --simulate, wrong clocks need no libfaketime.";
    if (const std::string_view name = situation.name;
        !setup.renews && (name == "waiter-killed" || name == "waiter-expired"))
        return text + "This situation needs a holder that renews. Try waiter-gives-up.";
    if (std::string_view(situation.name) == "grant-meets-timeout")
        return text + "This situation needs an acquire that gives up cleanly after LOCK_WAIT_MS.";
    if (setup.lives_in_session()) return text + "The log shows what each client did.";
    return text + "The test assumes a lease that ends within --patience" +
           (setup.server == nullptr ? " (else add --no-lease)" : "") +
           (setup.renews ? ", and a holder that renews (else add --no-renewal)." : ".");
}

}  // namespace

std::string advice_for(const Verdict& verdict, const Setup& setup, const Blame& blame) {
    const Outcome outcome = verdict.outcome;
    if (outcome == Outcome::ServerLimit)
        return "This is not the library's fault. Let the store check a version or a fencing "
               "token, or use a server without this limit.";
    if (outcome < Outcome::DidNotHit) return "";
    // While a server is away, a refusal does not show that the lock is taken.
    constexpr std::array unserved{Cause::EndlessWait, Cause::Unknown,   Cause::NoAnswer,
                                  Cause::UsedClient,  Cause::LockTaken, Cause::Immortal};
    if (outcome == Outcome::Stuck && blame.topic == Topic::Cluster &&
        std::ranges::contains(unserved, verdict.cause))
        return std::string("The client stopped working when one server was away. It must go on ") +
               (setup.teamwork() == Teamwork::Failover ? "with the primary that the sentinels name."
                                                       : "with the majority that is left.");
    if (outcome == Outcome::TwoHolders && !blame.needs_fault && setup.lives_in_session() &&
        setup.server != nullptr && std::string_view(setup.server->name) == "pgbouncer")
        return "No fault is needed. This pooler is in transaction mode, so clients share sessions.";
    if (std::string text = for_cause(verdict.cause, setup, blame); !text.empty()) return text;
    if (outcome == Outcome::Crashed)
        return "If callers must expect this error, answer `unknown`. Mend any other error, such as "
               "a failed assertion: catching it hides the bug.";
    if (outcome == Outcome::BadToken)
        return "A fencing token must rise with each grant. If this number is only an ID, leave it "
               "out of `acquire ok`.";
    return std::string("The cause is not known.") +
           (outcome == Outcome::LeftUnused ? " If this wait is acceptable, set --max-idle." : "");
}

std::string advice_for(const Verdict& verdict, const Setup& setup, const Situation& situation) {
    if (verdict.outcome == Outcome::DidNotHit && verdict.cause == Cause::Unknown)
        return for_missed_fault(situation, setup);
    return advice_for(verdict, setup, Blame{situation.has_fault(), situation.topic});
}

}  // namespace lockstep::real::live
