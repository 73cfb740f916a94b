#pragma once

#include "properties/facts/property.hpp"
#include "scenarios/format/resolve.hpp"
#include "tools/repro/explain/chronicle.hpp"
#include "tools/repro/explain/phrases.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace lockstep::repro {

/// How much a reader needs a step to understand the failure. A story has room for ten steps.
enum class Rank : std::uint8_t {
    Aside,  ///< shown only if there is room
    Helpful,
    Linked,   ///< part of the chain of causes
    Needed,   ///< the other steps make no sense without it
    Witness,  ///< the checker has handed it over
};

struct Step {
    Rank rank = Rank::Aside;
    std::string text;
    bool tells_delay = false;
};

/// What an explanation is about. It leaves out everything that concerns none of these.
struct Focus {
    std::vector<sim::ProcessId> processes;  ///< in order of importance
    std::set<SessionId> sessions;
    std::set<LockId> locks;
    std::set<FencingToken> tokens;
};

/// Collects an explanation. The function for the violated property's family fills it in.
class Telling {
public:
    Telling(const Chronicle& log, const scenario::Resolved& settings, const Phrases& words,
            const properties::Violation& violation);

    const Chronicle& log;
    const scenario::Resolved& settings;
    const Phrases& words;
    const properties::Violation& violation;
    Place at;  ///< the violating event; if no event caused the violation, the last record before it
    bool by_event = false;

    std::string harm;
    std::string broke;  ///< first sentence of the cause: what broke, and between whom
    std::string pivot;  ///< the sentence that says what should not have happened
    /// The kind of bug, such as "a lock granted twice". Empty unless events show it. Ignored if the
    /// violation is excused.
    std::string looks_like;
    std::string fencing;
    /// The last step, if no event caused the violation. Empty: a time limit has passed.
    std::string ending;
    std::map<Place, Step> steps;
    Place decisive = nowhere;
    Focus focus;
    bool delay_explains = false;  ///< the last sentence of `pivot` names that delay

    /// Adds a step to the story. Without `text`, the step describes its event. If a place is added
    /// twice, the higher rank and the first text are kept.
    void step(Place place, Rank rank, std::string text = "");
    void decide(Place place, std::string text = "");
    void about(sim::ProcessId process);
    void about(const HoldTale& hold);
    /// Adds the faults, pauses and crashes between the two places that hit one of these processes.
    void troubles(const std::vector<sim::ProcessId>& whom, Place from, Place to, Rank rank);
    /// Adds the elections between the two places.
    void elections(Place from, Place to, Rank rank);
    /// What the violation's evidence names.
    const properties::Mentions& mentions() const { return violation.mentions; }
    /// Returns the process that the evidence is about, or zero if it names none.
    sim::ProcessId subject() const;
    std::string name(sim::ProcessId process) const { return words.who(process); }
    bool is_server(sim::ProcessId id) const { return id && id.value <= settings.servers.size(); }
    /// Returns the witness if it is an event of type E, or else `nowhere`.
    template <class E>
    Place witness() const {
        for (const auto& [place, step] : steps)
            if (step.rank == Rank::Witness && log.event<E>(place) != nullptr) return place;
        return nowhere;
    }
    /// Returns the last event of type E up to `by` for which `fits(event, place)`, or `nowhere`.
    template <class E, class Fits>
    Place last(Place by, Fits fits) const {
        for (Place place = by + 1; place-- > 0;)
            if (const E* event = log.event<E>(place); event && fits(*event, place)) return place;
        return nowhere;
    }
};

/// Tells the evidence, and what happened to the processes and locks in it. Blames nobody.
void tell_facts(Telling& telling);
/// For Lockstep's client on etcd, adds the requests that matter, with their answers.
void tell_requests(Telling& telling);
/// Adds the events that the property relied on to the story.
void show_relied_on(Telling& telling);
/// If the leader took the session's lease from a checkpoint, adds this to the story and returns
/// where it did so. Otherwise returns `nowhere`.
Place show_checkpoint(Telling& telling, SessionId session);
/// Returns where the server loaded the snapshot on which its state is built, or `nowhere`.
Place last_snapshot_load(const Telling& telling, sim::ProcessId server);

// One function for each family of properties. Each fills in what it can.

/// Whether the lease of one session ended as it should, and why it was not renewed.
struct LeaseAccount {
    bool flawed = false;     ///< the service or the client broke a rule
    std::string pivot;       ///< one sentence: how the lease ended
    std::string looks_like;  ///< the kind of bug, if flawed
};
LeaseAccount account_for(Telling& telling, const SessionTale& session);

/// Returns where the wall clock of a server last jumped forward between the places, or `nowhere`.
Place server_clock_jump(const Telling& telling, Place from, Place to);
/// Adds the last note that a server or this client made between the places to the story. Returns
/// the note as a sentence with a leading space, or an empty string.
std::string last_note(Telling& telling, sim::ProcessId client, Place from, Place to);
/// Returns the log position of the last message that the client sent to a server. Searches up to
/// the position `by`. Returns `nowhere` if there is no such message.
Place last_call_to_server(const Telling& telling, sim::ProcessId client, Place by);
/// Blames the client and returns true if its grant belongs to an earlier or ended session.
bool blame_old_grant(Telling& telling, const HoldTale& hold);
/// If the violating event is such a grant, or a grant by a server that forgot the lock, says so.
void blame_false_grant(Telling& telling);
/// Explains why `hold` lost its lock to `next` without noticing. Returns false if the reason is
/// none of these: an old grant, another client's release, a server's restart or clock, no deadline.
bool blame_unnoticed_loss(Telling& telling, const HoldTale& hold, const HoldTale& next);
/// Returns false unless a server ended the session for another reason than its lease.
bool blame_eviction(Telling& telling, const SessionTale& session);
/// Explains why a holder whose own process was healthy lost its lock.
void tell_needless_loss(Telling& telling);
/// Explains what happened to the lock while a client waited for it.
void blame_wait(Telling& telling);

void tell_belief(Telling& telling);       ///< BELIEF-1
void tell_stale_write(Telling& telling);  ///< FENCE-1, FENCE-2
void tell_early_end(Telling& telling);    ///< LOCK-3
void tell_grants(Telling& telling);       ///< LOCK-1, LOCK-2, GRANT-1, GRANT-2
void tell_elections(Telling& telling);    ///< RAFT-1, RAFT-6, RAFT-8
void tell_logs(Telling& telling);         ///< RAFT-2 to RAFT-5
void tell_storage(Telling& telling);      ///< RAFT-7
void tell_quorum(Telling& telling);       ///< QUORUM-1
void tell_late_act(Telling& telling);     ///< ACT-1
void tell_liveness(Telling& telling);     ///< LIVE-x, AVAIL-1, LOCK-5
void tell_timing(Telling& telling);       ///< TIME-x
void tell_effort(Telling& telling);       ///< COST-x, AVAIL-2 to AVAIL-4
void tell_objection(Telling& telling);    ///< AUDIT-1, HTTP-1, OWN-1
/// Explains the violation if a user's worker caused it. Otherwise returns null.
const harness::WorkerFailure* tell_worker(Telling& telling);
/// Explains a violation from its evidence alone. Used for all other properties, and when a family's
/// function finds nothing to tell.
void tell_evidence(Telling& telling);

/// Says what the resources did with late writes. `stale` has the holds whose clients may have
/// written after they had lost the lock.
std::string fencing_of(const Telling& telling, const std::vector<const HoldTale*>& stale);

}  // namespace lockstep::repro
