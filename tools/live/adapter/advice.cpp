#include "tools/live/adapter/advice.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace lockstep::adapter {
namespace {

std::string for_late_holder(Cause cause, const Setup& setup, const Blame& blame) {
    if (setup.is_wrapper)
        return std::string(
                   "The wrapper must signal the job itself, not a shell around it, as soon as ") +
               (setup.servers() == 0       ? "the file is no longer its own"
                : setup.lives_in_session() ? "its session breaks"
                                           : "no renewal was answered for most of a TTL") +
               ". Until it does, let the store check a fencing token.";
    if (setup.servers() == 0)
        return "Another client may replace a file that looks stale. Before each write, check that "
               "the file is still your own.";
    if (setup.lives_in_session())
        return "This lock ends with its session. Ask that session before each write, or stop as "
               "soon as it breaks. "
               "To notice a cut, use TCP keepalives that are shorter than the server's.";
    if (!setup.renews) return "Stop by your own clock: one TTL after the acquire was sent.";
    if (cause == Cause::Deaf)
        return "A renewal must fail if the lock is gone or belongs to another client, and the "
               "holder must hear of that. It must never take a free lock again.";
    if (setup.runs_on("ZooKeeper"))
        return "Stop at SUSPENDED, not only at LOST: a client that reaches no server does not hear "
               "that its session has expired.";
    const bool counts_votes =
        blame.topic == Topic::Cluster && setup.teamwork() == Teamwork::Independent;
    return std::string(
               "Stop by your own clock: one TTL after the last successful renewal was sent. Wait "
               "for no request before you stop, not even for a release. In a check, read that "
               "clock last.") +
           (counts_votes ? " A renewal counts only if a majority of all servers has confirmed it."
                         : "");
}

std::string for_lost_server(const Setup& setup) {
    if (setup.teamwork() == Teamwork::Independent)
        return "Ask all of LOCK_SERVERS at once, with a timeout, and decide as soon as a majority "
               "has answered.";
    return std::string("Give each request a timeout. After an error, ") +
           (setup.teamwork() == Teamwork::Failover
                ? "ask the sentinels in LOCK_SERVERS for the primary."
                : "go on with another of LOCK_SERVERS.");
}

std::string for_unrenewed(const Setup& setup, const Blame& blame) {
    if (!setup.renews) return "Stop before the lease is over: one TTL after the acquire was sent.";
    if (blame.needs_fault)
        return "After the fault, a new grant lasted for only one lease. Start the renewal anew "
               "with each grant, however the last one has ended.";
    return "A grant lasted for only one lease. Renew each grant while you hold it, about three "
           "times in each TTL. If it is meant to have one lease, add --no-renewal.";
}

std::string for_race(const Setup& setup) {
    return std::string(
               "No lease ended between the two grants, so one client acted on what it had seen "
               "earlier. Look at the lock and take it in one atomic step, also when you replace a "
               "dead holder's entry.") +
           (setup.servers() == 0
                ? " With files, do both under flock(2), on a file that nobody removes."
                : "");
}

std::string for_late_release(const Setup& setup) {
    return setup.servers() == 0
               ? "A release must not remove or change a file that another client may have by then. "
                 "Compare the owner and release under flock(2), on a file that nobody removes."
               : "Store a value of your own with each grant. Compare it and delete the lock in one "
                 "atomic step.";
}

std::string for_immortal(const Setup& setup) {
    return std::string(
               setup.servers() == 0
                   ? "A file outlives its maker. Lock it with flock(2), or let it become "
                     "stale, even if it is empty or half written."
                   : "The lock stays taken when all its clients are gone. The step that takes the "
                     "lock or a permit must also record its expiry, atomically.") +
           " If that only takes long, raise --patience.";
}

std::string for_used_client(const Blame& blame) {
    return blame.needs_fault
               ? "The lock is free, but the fault has broken this client. After an error or a "
                 "loss, begin anew: with a timeout for each request, a new connection or session, "
                 "and no state of the old grant."
               : "The lock is free, and no fault is needed: this client fails because it was used "
                 "before. Keep no state from one grant to the next.";
}

/// For the causes whose advice is the same for each kind of lock.
constexpr auto fixed_advice = std::to_array<std::pair<Cause, const char*>>({
    {Cause::NoMessage,
     "Something in the client answered in place of the server, such as a cache or a "
     "count of earlier grants. Each acquire and each release must reach the server."},
    {Cause::NoExclusion,
     "The first holder kept nobody out. All clients must use the same lock, as "
     "different owners, and a refusal must not count as a grant."},
    {Cause::LateGrant,
     "An acquire stalled, and then went on with what it had seen before: a grant, its place in the "
     "queue, or an expired entry. Count the lease from when the request was sent. After a wait, "
     "ask the server again, and let each change check its condition in the same atomic step."},
    {Cause::FailedRequest,
     "After an error or a timeout, nobody knows whether the request was carried out. "
     "Do not take that for a grant, clean up only your own entry, and repeat only "
     "requests that may arrive twice."},
    {Cause::WaiterLeft,
     "A waiter left before the second grant. It must remove only its own entry. When "
     "the entry before yours is gone, look again whether yours is the first."},
    {Cause::ForeignChange,
     "A takeover, renewal, release or cleanup may arrive when another client has the lock. Compare "
     "the owner and change the entry in one atomic step."},
    {Cause::CountsWait,
     "The lock was lost soon after a long wait. Do not count the time of waiting as "
     "part of the lease."},
    {Cause::Orphan,
     "Make the job die with its wrapper, for example with `setpriv --pdeathsig TERM "
     "{job}`."},
    {Cause::FreedAtShutDown,
     "The work went on after SIGTERM, without the lock. End the work first, and go "
     "on renewing until it has ended. Release only then."},
    {Cause::ShortFault,
     "Give each renewal a timeout well below the time that is left. After an error, "
     "try again on a new connection until the lease is nearly over."},
    {Cause::NotFreed,
     "A release must free the lock at the server. If this wait is acceptable, set "
     "--max-idle."},
    {Cause::MissedRelease,
     "The waiter slept beside a free lock. Begin to listen for the release before "
     "the last look at the lock. Look again after each reconnect, and when the "
     "holder's lease ends."},
    {Cause::NoAnswer, "Each call must return, so give each of its waits a timeout."},
    {Cause::ServerForgot,
     "The server lost in its restart what it had granted. It must store each grant, "
     "renewal and token before it answers, in a place that it reads again after a crash."},
    {Cause::ServerDown,
     "The server must start from the files that a kill leaves behind. Its last lines "
     "are in the log."},
    {Cause::LockTaken,
     "The lock is taken, although no client believes that it holds it. Each entry "
     "must get its expiry in the step that makes it, and no renewal once its owner "
     "has given up. If the lease is only long, raise --patience."},
    {Cause::EndlessWait,
     "The lock is free, but this client waits for something that does not come. Give "
     "each wait and request a timeout. Then look again at the lock, and at whether "
     "your own entry still exists."},
    {Cause::WaiterBlocks,
     "A waiter is in the way, but the test cannot see how. Check that each attempt that fails "
     "leaves no entry and extends no lease. Check that a waiter waits only for earlier entries of "
     "other clients, and looks again after each reconnect. If the lease is only long, raise "
     "--patience."},
    {Cause::KeptAlive,
     "A running client keeps an entry alive that it does not use. Each release must "
     "end its entry at the server, and so must each attempt that fails or is given "
     "up. If the lease is only long, raise --patience."},
    {Cause::WallClock,
     "It passes with the right time. Never compare the wall clocks of two machines: "
     "let the server's clock end a lease, and keep the holder's deadline on a "
     "monotonic clock."},
    {Cause::TimeZones,
     "It passes if all clients use UTC. Store and compare times in UTC, not in local "
     "time. If all your machines use UTC, put TZ=UTC before your command."},
    {Cause::ProcessIds,
     "It passes if the clients have different process IDs, but containers often have "
     "equal ones. Name each owner by a random value."},
});

/// Empty if the cause is not known.
std::string for_cause(Cause cause, const Setup& setup, const Blame& blame) {
    switch (cause) {
        case Cause::Race:
            return for_race(setup);
        case Cause::LateRelease:
            return for_late_release(setup) +
                   (setup.renews ? " The same holds for a renewal, which may have come late, too."
                                 : "");
        case Cause::Unrenewed:
            return for_unrenewed(setup, blame);
        case Cause::NoDeadline:
        case Cause::Deaf:
            return for_late_holder(cause, setup, blame);
        case Cause::UsedClient:
            return for_used_client(blame);
        case Cause::Immortal:
            return for_immortal(setup);
        default:
            for (const auto& [one, text] : fixed_advice)
                if (one == cause) return text;
            return "";
    }
}

std::string for_missed_fault(const Situation& situation, const Setup& setup) {
    if (situation.needs == Needs::Clock && !setup.is_simulated)
        return "This is not a pass. Mend the other failures first, or use --simulate, which needs "
               "no libfaketime.";
    std::string text = "This is not a pass. ";
    if (const std::string_view name = situation.name;
        !setup.renews && (name == "waiter-killed" || name == "waiter-expired"))
        return text + "This situation needs a holder that renews. Try waiter-gives-up.";
    text +=
        "The row says what the test missed. If other rows fail, they may be the reason, so mend "
        "them first. ";
    if (setup.lives_in_session())
        return text + (setup.is_simulated ? "Try another --seed."
                                          : "On a busy machine, lower --parallel.");
    text += "Raise --patience if your lease is longer than LOCK_TTL_MS";
    text += setup.is_simulated ? "." : ", and --ttl on a busy machine.";
    if (setup.renews) text += " If the lock is never renewed, add --no-renewal.";
    return setup.server == nullptr ? text + " If your server has no leases, add --no-lease." : text;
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
        std::ranges::count(unserved, verdict.cause) > 0)
        return for_lost_server(setup);
    if (outcome == Outcome::TwoHolders && !blame.needs_fault && setup.lives_in_session() &&
        setup.server != nullptr && std::string_view(setup.server->name) == "pgbouncer")
        return "Clients must not share a session, as they do behind a pooler in transaction mode. "
               "Connect directly, or hold the lock within one transaction.";
    if (std::string text = for_cause(verdict.cause, setup, blame); !text.empty()) return text;
    if (outcome == Outcome::Crashed)
        return "The client's last lines show why it ended. If callers must expect that error, "
               "such as a timeout, answer `unknown`, or print `lockstep: lost` if it ends the "
               "hold. Mend any other error, such as a failed assertion: catching it hides the bug.";
    if (outcome == Outcome::BadToken)
        return std::string(
                   "A fencing token must rise with each grant, so draw it in the same atomic step. "
                   "If this number is only an ID, leave it out of `acquire ok`.") +
               (setup.renews ? "" : " If the grant came late, count its lease from the request.");
    return std::string(
               "The cause is not known. The timeline and the log show what each client did.") +
           (outcome == Outcome::LeftUnused ? " If this wait is acceptable, set --max-idle." : "");
}

std::string advice_for(const Verdict& verdict, const Setup& setup, const Situation& situation) {
    if (verdict.outcome == Outcome::DidNotHit && verdict.cause == Cause::Unknown)
        return for_missed_fault(situation, setup);
    return advice_for(verdict, setup, Blame{situation.has_fault(), situation.topic});
}

}  // namespace lockstep::adapter
