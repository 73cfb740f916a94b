#include "properties/facts/property.hpp"

#include "core/base/assert.hpp"

#include <array>

namespace lockstep::properties {
namespace {

using sim::ProcessKind;

constexpr Need server_disks{Assumption::DiskHonest, ProcessKind::Server};
constexpr Need resource_disks{Assumption::DiskHonest, ProcessKind::Resource};
constexpr Need server_rates{Assumption::ClockRate, ProcessKind::Server};
constexpr Need client_rates{Assumption::ClockRate, ProcessKind::Client};
constexpr Need client_clocks_run{Assumption::ClockRuns, ProcessKind::Client};
constexpr Need majority{Assumption::MajorityLives, ProcessKind::Server};

template <class... Needs>
constexpr Description make(PropertyId id, std::string_view code, std::string_view name,
                           std::string_view promise, Needs... needs) {
    static_assert(sizeof...(needs) <= 4);
    return {id, code, name, promise, {needs...}, sizeof...(needs)};
}

constexpr std::array<Description, property_count> descriptions{
    make(PropertyId::Raft1, "RAFT-1", "ElectionSafety", "each term has at most one leader",
         server_disks),
    make(PropertyId::Raft2, "RAFT-2", "LeaderAppendOnly",
         "a leader never truncates or overwrites its own log", server_disks),
    make(PropertyId::Raft3, "RAFT-3", "LogMatching",
         "if two logs have an entry with the same index and term, they are equal up to that entry",
         server_disks),
    make(PropertyId::Raft4, "RAFT-4", "LeaderCompleteness",
         "an entry that was committed in a term is in the log of every leader of a higher term",
         server_disks),
    make(PropertyId::Raft5, "RAFT-5", "StateMachineSafety",
         "all servers that have applied the same index have the same state, even after restarts",
         server_disks),
    make(PropertyId::Raft6, "RAFT-6", "OneVotePerTerm",
         "a server votes for only one candidate in each term, even if it restarts", server_disks),
    make(PropertyId::Raft7, "RAFT-7", "Durability",
         "a server can always restart, and then has every vote and log entry that it reported as "
         "durable",
         server_disks),
    make(PropertyId::Raft8, "RAFT-8", "ElectedByMajority",
         "a server becomes leader only after a majority of the voters has stored votes for it",
         server_disks),
    make(PropertyId::Raft9, "RAFT-9", "SafeMembership",
         "a leader changes one member at a time and keeps a majority, and each server counts on "
         "the members in its own log",
         server_disks),
    make(PropertyId::Lock1, "LOCK-1", "SingleHolder",
         "in the order of the log, a lock is granted only when it is free", server_disks),
    make(PropertyId::Lock2, "LOCK-2", "TokenIncreases",
         "each grant of a lock has a higher token than all grants of that lock before it",
         server_disks),
    make(PropertyId::Lock3, "LOCK-3", "NoEarlyExpiry",
         "a session does not expire before TTL x (1 - drift bound) has passed since its client "
         "sent the last answered renewal",
         server_rates, server_disks),
    make(PropertyId::Lock4, "LOCK-4", "Fifo",
         "clients get a lock in the order of their requests in the log", server_disks),
    make(PropertyId::Lock5, "LOCK-5", "NoOrphan",
         "a queue keeps no cancelled request and no ended session, and a grant that its client "
         "gave up ends in time",
         majority, server_disks, server_rates, client_rates),
    make(PropertyId::Lock6, "LOCK-6", "RetriesAreIdempotent",
         "a request takes effect at most once, however often it is repeated, and its answers do "
         "not contradict each other",
         server_disks),
    make(PropertyId::Grant1, "GRANT-1", "NoLostGrant",
         "a grant that a client learns of was applied, and nobody else gets the lock before that "
         "grant has ended",
         server_disks),
    make(PropertyId::Grant2, "GRANT-2", "TruthfulRefusal",
         "if a client is refused a lock because it already holds it or waits for it, this reason "
         "is true",
         server_disks),
    make(PropertyId::Act1, "ACT-1", "ActsInTime",
         "a client does not rely on a lock after its deadline, and soon tells its application "
         "about the loss"),
    make(PropertyId::Keep1, "KEEP-1", "OverIsOver",
         "a client learns that its session is over only after the end of the session was applied",
         server_disks),
    make(PropertyId::Fence1, "FENCE-1", "NoStaleWrite",
         "a resource accepts no write or read that is older than what it has already accepted",
         resource_disks),
    make(PropertyId::Fence2, "FENCE-2", "NoLostUpdate",
         "an acknowledged update takes effect exactly once, and replaces the version that it read",
         resource_disks),
    make(PropertyId::Belief1, "BELIEF-1", "TruthfulDeadline",
         "two clients never believe at the same time that they hold one lock", server_rates,
         client_rates, client_clocks_run, server_disks),
    make(PropertyId::Wake1, "WAKE-1", "OneWake",
         "if a lock becomes free while somebody waits, the same log entry grants it to a waiter, "
         "and only this waiter is told",
         server_disks),
    make(PropertyId::Wake2, "WAKE-2", "PromptNotice",
         "a waiter learns of its grant at once, not only when it renews its session", server_rates,
         client_rates),
    make(PropertyId::Quorum1, "QUORUM-1", "MinorityIsSilent",
         "a leader answers a request only after a quorum has stored its log up to the answer, and "
         "it renews no lease after it was replaced",
         server_disks),
    make(PropertyId::Avail1, "AVAIL-1", "MajorityServes",
         "a majority of servers that is up, connected and steady serves its clients, whatever the "
         "other servers do",
         majority),
    make(PropertyId::Avail2, "AVAIL-2", "LeaderStays",
         "the leader of a majority that is up, connected and steady continues to lead", majority,
         server_rates, server_disks),
    make(PropertyId::Avail3, "AVAIL-3", "ShortElections",
         "a majority that is up, connected and steady soon elects a leader", majority, server_rates,
         server_disks),
    make(PropertyId::Avail4, "AVAIL-4", "FollowersCatchUp",
         "every server of a majority that is up, connected and steady soon stores what its leader "
         "appended",
         majority, server_rates, server_disks),
    make(PropertyId::Live1, "LIVE-1", "LeaderReturns",
         "when all faults are over, there is a leader within 10 election timeouts", majority,
         server_disks),
    make(PropertyId::Live2, "LIVE-2", "WaitersServed",
         "when all faults are over, each waiter soon learns of its grant, and each wait with a "
         "time limit ends",
         majority, server_disks),
    make(PropertyId::Live3, "LIVE-3", "DeadHolderFreed",
         "when all faults are over, the lock of a dead holder becomes free in time", majority,
         server_disks, server_rates),
    make(PropertyId::Live4, "LIVE-4", "NothingStuck",
         "workers get to work beside a healthy service, and at the end a fresh client can acquire "
         "every lock",
         majority, server_disks),
    make(PropertyId::Live5, "LIVE-5", "ServedInTime",
         "no client waits for a lock longer than workload.served_within, whatever goes wrong"),
    make(PropertyId::Time1, "TIME-1", "LeaseEnds",
         "a session that nobody renews ends as soon as its TTL is over", server_rates,
         server_disks),
    make(PropertyId::Time2, "TIME-2", "DelayLasts",
         "if the holder of a lock expires, nobody gets the lock during the lock delay, which lasts "
         "as long as configured",
         server_rates, server_disks),
    make(PropertyId::Time3, "TIME-3", "HoldLasts",
         "the service ends a hold after lease.hold_max, not earlier and not later", server_rates,
         server_disks),
    make(PropertyId::Time4, "TIME-4", "WaitEnds",
         "an acquire times out when its maximum wait is over, not earlier and not later",
         client_rates, client_clocks_run),
    make(PropertyId::Time5, "TIME-5", "RenewsInTime",
         "a client renews its session at least once every renewal interval", client_rates,
         client_clocks_run),
    make(PropertyId::Time6, "TIME-6", "DeadlineFits",
         "a client relies on its lease as long as its last answered renewal allows: not longer, "
         "and not much shorter",
         client_rates, client_clocks_run, server_disks),
    make(PropertyId::Time7, "TIME-7", "CheckpointsCome",
         "the leader writes a checkpoint of the leases once every checkpoint interval",
         server_rates, server_disks),
    make(PropertyId::Time8, "TIME-8", "UselessLeaderStops",
         "a leader that no majority can answer, or whose disk hangs, stops leading within a few "
         "election timeouts",
         server_rates),
    make(PropertyId::Cost1, "COST-1", "SnapshotsSentOnce",
         "a leader waits for an answer before it sends a server the same snapshot again",
         server_rates),
    make(PropertyId::Cost2, "COST-2", "SnapshotsInTime",
         "a server replaces its log by a snapshot as often as configured"),
    make(PropertyId::Cost3, "COST-3", "EntriesMatter",
         "nearly every log entry changes something or answers a request"),
    make(PropertyId::Cost4, "COST-4", "IdleIsQuiet",
         "while no client requests a lock, only heartbeats and renewals are sent"),
    make(PropertyId::Cost5, "COST-5", "PatientClients",
         "clients pause between attempts to reach the service", client_rates, client_clocks_run),
    make(PropertyId::Lin1, "LIN-1", "Linearizable",
         "for each lock, some sequential order explains all calls and answers", server_disks),
    make(PropertyId::Audit1, "AUDIT-1", "CoreIsSound",
         "each step of Lockstep's own core keeps its invariants, and agrees with a simple model"),
    make(PropertyId::Http1, "HTTP-1", "TruthfulAnswers",
         "lockstepd gives each call one answer in time, and the answer is true"),
    make(PropertyId::Own1, "OWN-1", "OwnPromises",
         "your service keeps each promise that it checks by itself"),
};

constexpr bool in_order() {
    for (std::size_t i = 0; i < descriptions.size(); ++i)
        if (static_cast<std::size_t>(descriptions[i].id) != i) return false;
    return true;
}
static_assert(in_order(), "descriptions are found by their id");

template <class E, std::size_t N>
std::string_view pick(E value, const std::array<std::string_view, N>& texts) {
    const auto i = static_cast<std::size_t>(value);
    return i < N ? texts[i] : "?";
}

}  // namespace

const Description& describe(PropertyId id) {
    const auto i = static_cast<std::size_t>(id);
    LOCKSTEP_ASSERT(i < descriptions.size(), "property={}", i);
    return descriptions[i];
}

std::array<PropertyId, property_count> all_properties() {
    std::array<PropertyId, property_count> ids{};
    for (std::size_t i = 0; i < ids.size(); ++i) ids[i] = descriptions[i].id;
    return ids;
}

std::optional<PropertyId> property_of(std::string_view code) {
    for (const Description& description : descriptions)
        if (description.code == code) return description.id;
    return std::nullopt;
}

std::string_view to_string(Verdict v) {
    return pick(v, std::array<std::string_view, 4>{"held", "violated", "excused", "not exercised"});
}
std::string_view to_string(Assumption v) {
    return pick(v, std::array<std::string_view, 5>{"disk-honest", "clock-rate", "clock-runs",
                                                   "majority-lives", "writes-arrive-in-lease"});
}
std::string_view to_string(sim::ProcessKind v) {
    return pick(v, std::array<std::string_view, 3>{"server", "client", "resource"});
}

}  // namespace lockstep::properties
