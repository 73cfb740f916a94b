#pragma once

#include "properties/facts/property.hpp"

#include <cstdint>

/// What the harness and the tools must know about each property. property_table.cpp has one row
/// for each. Ask a trait, and keep no list of properties: a list misses the next property.
namespace lockstep::properties {

/// What a violation costs.
enum class Concern : std::uint8_t { Safety, Wakeups, Availability, Liveness, Timing, Cost };

/// What a violation is about. It chooses the explanation.
enum class Topic : std::uint8_t {
    Elections,
    Logs,
    Storage,
    Members,
    Quorum,
    Grants,
    EarlyEnd,
    LateAct,
    Resource,
    Beliefs,
    Answers,
    Progress,
    Timers,
    Effort,
    OwnReport,  ///< an audit or the service itself reports the violation
};

/// What a scenario must have, or else the property has nothing to check.
enum class Requires : std::uint8_t {
    Nothing,
    Peers,  ///< more than one server
    Operations,
    Waiters,
    Fencing,
    WaitLimit,
    LockDelay,
    HoldLimit,
    Checkpoints,
    Healing,
    ServedWithin,
    Audits,
};

/// What a model or a user's service must offer, so that the property can be judged.
enum class Offer : std::uint8_t {
    Nothing,  ///< the reports of clients and resources are sufficient
    Tokens,
    Exclusion,
    Leaders,
    Grants,
    GrantsAndTokens,
    OwnChecks,
    Internals,  ///< logs and answers, which only Lockstep's own services report
    Http,       ///< only `lockstepd` has it
};

/// Where a simulated `lockstepd` gets its evidence, or why it makes no such promise.
enum class AtNode : std::uint8_t {
    Run,      ///< the events of the run, as for any service
    Servers,  ///< the servers' own events
    Callers,  ///< the answers that HTTP callers got
    ServersAndCallers,
    NoHoldLimit,     ///< not judged
    NoClientTimers,  ///< not judged
};

/// Whether `lockstep check` judges the property, or what a history lacks for that.
enum class InHistory : std::uint8_t { Checked, NoActs, NoOrder, NoHealing, NoServers };

/// The special kinds of runs that judge a property. Combine them with `|`.
enum class CheckedIn : std::uint8_t {
    None = 0,
    Adversary = 1,     ///< some layer of the adversary
    Kit = 2,           ///< somebody else's Raft
    ServerEvents = 4,  ///< the events of real servers: no clients, no resources, unknown faults
    Restore = 8,       ///< also after a restore, which forgets the log on purpose
    Worker = 16,       ///< a user's worker. Limits on time and effort assume Lockstep's workloads
};

constexpr CheckedIn operator|(CheckedIn a, CheckedIn b) {
    return static_cast<CheckedIn>(static_cast<unsigned>(a) | static_cast<unsigned>(b));
}

/// The constructor makes a row that omits a trait an error.
struct Traits {
    constexpr Traits(Concern concern, Topic topic, Requires setting, Offer offer, AtNode at_node,
                     InHistory in_history, CheckedIn checked_in)
        : concern(concern),
          topic(topic),
          setting(setting),
          offer(offer),
          at_node(at_node),
          in_history(in_history),
          checked_in(checked_in) {}

    Concern concern;
    Topic topic;
    Requires setting;
    Offer offer;
    AtNode at_node;
    InHistory in_history;
    CheckedIn checked_in;
};

const Traits& traits_of(PropertyId id);

inline bool is_checked_in(CheckedIn runs, PropertyId id) {
    return (static_cast<unsigned>(traits_of(id).checked_in) & static_cast<unsigned>(runs)) != 0;
}

}  // namespace lockstep::properties
