#include "tools/live/adapter/advice.hpp"

#include <string_view>

namespace lockstep::adapter {
namespace {

bool runs_on(const Setup& setup, std::string_view product) {
    return setup.server != nullptr && std::string_view(setup.server->product).ends_with(product);
}

bool lives_in_session(const Setup& setup) {
    return setup.expiry == Expiry::Connection && setup.servers() > 0;
}

std::string for_late_holder(const Situation& situation, const Setup& setup) {
    const std::string_view name = situation.name;
    if (setup.is_wrapper && name == "holder-killed")
        return "Make the job die with its wrapper, for example with `setpriv --pdeathsig TERM "
               "{job}`.";
    if (setup.is_wrapper)
        return std::string(
                   "The wrapper must signal the job itself, not a shell around it, as soon as ") +
               (setup.servers() == 0      ? "the file is no longer its own"
                : lives_in_session(setup) ? "its session breaks"
                                          : "no renewal was answered for most of a TTL") +
               ". Until it does, let the store check a fencing token.";
    if (setup.servers() == 0)
        return "Another client may replace a file that looks stale. Before each write, check that "
               "the file is still your own.";
    if (lives_in_session(setup))
        return "This lock ends with its session. Ask that session before each write, or stop as "
               "soon as it breaks. "
               "To notice a cut, use TCP keepalives that are shorter than the server's.";
    if (!setup.renews) return "Stop by your own clock: one TTL after the acquire was sent.";
    if (situation.needs == Needs::Votes)
        return "A renewal counts only if a majority of all servers has confirmed it.";
    if (name.starts_with("holder-paused") || name == "server-restarted")
        return "A renewal must fail if the lock is gone or belongs to another client, and the "
               "holder "
               "must hear of that. It must never take a free lock again.";
    return runs_on(setup, "ZooKeeper")
               ? "Stop at SUSPENDED, not only at LOST: a client that reaches no server does not "
                 "hear that its session has expired."
               : "Stop by your own clock: one TTL after the last successful renewal was sent. "
                 "In a check, read that clock last.";
}

std::string for_two_holders(const Situation& situation, const Setup& setup) {
    const std::string_view name = situation.name;
    if (setup.server != nullptr && std::string_view(setup.server->name) == "pgbouncer")
        return "Clients must not share a session, as they do behind a pooler in transaction mode. "
               "Connect directly, or hold the lock within one transaction.";
    if (situation.topic == Topic::Readers)
        return "Keep one entry for each reader, and let a writer in only when all of them are "
               "gone.";
    if (situation.topic == Topic::Cluster && setup.teamwork() == Teamwork::Independent)
        return "A grant or a renewal counts only if a majority of all servers has confirmed it.";
    if (situation.topic == Topic::Outage || situation.topic == Topic::Cluster)
        return "An error is no grant, and a lock does not outlast an outage. Stop when the server "
               "is silent, and acquire anew.";
    if ((situation.trap && situation.trap->loses) || name == "waiter-reset")
        return "After a broken connection, nobody knows whether the request was carried out. Do "
               "not take that for a grant, and repeat only requests that may arrive twice.";
    if (name == "waiter-paused" || situation.trap)
        return "A grant may be over when it arrives. Count the lease from when the request was "
               "sent, "
               "and after a wait, ask the server whether you still have the lock.";
    if (name == "two-waiters")
        return "Remove a dead holder's entry and make your own in one atomic step.";
    if (situation.topic == Topic::Waiter)
        return "When the entry before yours is gone, look again whether yours is the first. A "
               "waiter that leaves must remove only its own entry.";
    if (setup.expiry == Expiry::Connection) return "Take the lock in one atomic step.";
    return setup.renews ? "Take the lock in one atomic step, and renew it while you hold it."
                        : "Take the lock in one atomic step, and stop before its lease is over.";
}

std::string for_stuck(const Situation& situation, const Setup& setup) {
    if (situation.topic == Topic::Cluster)
        return setup.teamwork() == Teamwork::Independent
                   ? "Ask all of LOCK_SERVERS at once, with a timeout, and decide as soon as a "
                     "majority has answered."
               : setup.teamwork() == Teamwork::Failover
                   ? "Give each request a timeout. After an error, ask the sentinels in "
                     "LOCK_SERVERS for the primary."
                   : "Give each request a timeout. After an error, go on with another of "
                     "LOCK_SERVERS.";
    if (situation.topic == Topic::Outage)
        return "Give each request a timeout, and never stop trying: connect again, open a new "
               "session, and acquire anew.";
    if (situation.topic == Topic::Readers)
        return "Readers (LOCK_MODE=shared) must share the lock, and the entry of each must expire "
               "by itself.";
    if (setup.servers() == 0)
        return "A file outlives its maker. Lock it with flock(2), or let it become stale. If that "
               "only takes long, raise --patience.";
    if (lives_in_session(setup))
        return "Give each request a timeout. After an unknown outcome, close the session, because "
               "it may hold the lock.";
    return "Give each entry its expiry in the step that makes it, and each request a timeout. "
           "After an unknown outcome, look for your own entry before you make another. If the "
           "lease is only long, raise --patience.";
}

std::string for_needless_loss(const Situation& situation, const Setup& setup) {
    if (situation.topic == Topic::Waiter || situation.topic == Topic::Readers)
        return std::string("A client that fails or leaves must remove only its own entry.") +
               (setup.renews && !lives_in_session(setup)
                    ? " If the lock is never renewed, add --no-renewal."
                    : "");
    if (lives_in_session(setup))
        return "Keep the session open, and use it for nothing that may end it.";
    if (const std::string_view name = situation.name; name.starts_with("holder-") || situation.trap)
        return "A renewal or a cleanup may arrive when another client has the lock. Compare the "
               "owner and change the entry in one atomic step.";
    if (!setup.renews) return "Do not count the time of waiting as part of the lease.";
    return "Renew the lock while you hold it, about three times in each TTL, and do not count the "
           "time of waiting as part of the lease. If it is meant to have one lease, add "
           "--no-renewal.";
}

std::string for_missed_fault(const Situation& situation, const Setup& setup, bool is_simulated) {
    if (situation.needs == Needs::Clock && !is_simulated)
        return "This is not a pass. Wrong clocks need a client that works under libfaketime.";
    std::string text = "This is not a pass. ";
    if (const std::string_view name = situation.name;
        !setup.renews && (name == "waiter-killed" || name == "waiter-expired"))
        return text + "This situation needs a holder that renews. Try waiter-gives-up.";
    if (setup.servers() > 0 && !is_simulated)
        text += setup.servers() > 1 ? "Connect only to LOCK_SERVERS. "
                                    : "Connect only to LOCK_HOST and LOCK_PORT. ";
    if (lives_in_session(setup))
        return text +
               (is_simulated ? "Try another --seed." : "On a busy machine, lower --parallel.");
    text += "Use LOCK_TTL_MS. Raise --patience for a longer lease";
    text += is_simulated ? "." : ", and --ttl on a busy machine.";
    if (setup.renews) text += " If the lock is never renewed, add --no-renewal.";
    return setup.server == nullptr ? text + " If your server has no leases, add --no-lease." : text;
}

}  // namespace

std::string advice_for(const Situation& situation, Outcome outcome, const Setup& setup,
                       bool is_simulated) {
    if (situation.topic == Topic::Clock && is_failure(outcome))
        return "Never compare the wall clocks of two machines. Let the server's clock end a lease.";
    switch (outcome) {
        case Outcome::NoSuchMessage:
        case Outcome::Passed:
        case Outcome::Blocks:
        case Outcome::NotTested:
            break;
        case Outcome::ServerLimit:
            return "This is not the library's fault. Let the store check a version or a fencing "
                   "token, or use a server without this limit.";
        case Outcome::DidNotHit:
            return for_missed_fault(situation, setup, is_simulated);
        case Outcome::LeftUnused:
            if (std::string_view(situation.name) == "calm")
                return "A release must free the lock at the server, and a waiter must hear of it "
                       "or ask often. If this wait is acceptable, set --max-idle.";
            return "Begin to listen for the release before the last look at the lock, and look "
                   "again after each reconnect. "
                   "If this wait is acceptable, set --max-idle.";
        case Outcome::LostWithoutNeed:
            return for_needless_loss(situation, setup);
        case Outcome::Stuck:
            return for_stuck(situation, setup);
        case Outcome::Crashed:
            return "Catch the library's errors, also those of its background tasks. Answer "
                   "`unknown`, or print `lockstep: lost`.";
        case Outcome::BadToken:
            return std::string(
                       "A fencing token must rise with each grant, so draw it in the same atomic "
                       "step. "
                       "If this number is only an ID, leave it out of `acquire ok`.") +
                   (setup.renews ? ""
                                 : " If the grant came late, count its lease from the request.");
        case Outcome::ToldLate:
        case Outcome::NeverTold:
            return for_late_holder(situation, setup);
        case Outcome::TwoHolders:
            return for_two_holders(situation, setup);
        case Outcome::ReleasedAnothers:
            return "Store a value of your own with each grant. Compare it and delete the lock in "
                   "one atomic step.";
    }
    return "";
}

}  // namespace lockstep::adapter
