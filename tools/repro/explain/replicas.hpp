#pragma once

#include "tools/repro/explain/telling.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace lockstep::repro {

/// The logs of all servers at one place of a run, rebuilt from their events. Where the events do
/// not tell, a server gets the benefit of the doubt.
class Replicas {
public:
    /// One server's copy of an entry.
    struct Copy {
        Term term;
        std::uint64_t hash = 0;  ///< of the log up to this entry
        Place appended = nowhere;
    };

    explicit Replicas(const Telling& telling) : telling_(telling) {}
    /// Goes forward, until all events before the place have happened.
    Replicas& advance_to(Place place);

    /// Returns null if the server has no entry there, or only a snapshot.
    const Copy* copy(sim::ProcessId server, LogIndex index) const;
    /// True if the server has no entry at the committed index, or another one.
    bool lacks(sim::ProcessId server, const events::CommitAdvanced& commit) const;
    /// True if the committed entry has never been on the server's disk.
    bool never_stored(sim::ProcessId server, const events::CommitAdvanced& commit) const;

private:
    struct Replica {
        std::map<LogIndex, Copy> entries;
        LogIndex unknown_up_to;  ///< by a snapshot, or after a restart with an older log
        LogIndex stored_up_to;
        std::set<std::pair<LogIndex, std::uint64_t>> ever_stored;
    };
    static void cut(Replica& replica, LogIndex from);
    static void store(Replica& replica, LogIndex up_to);
    /// The server's log now ends with this entry.
    static void continue_from(Replica& replica, LogIndex index, std::uint64_t hash);

    const Telling& telling_;
    Place next_ = 0;
    std::map<sim::ProcessId, Replica> replicas_;
};

/// Returns the servers that this server took for the voters at the place.
std::vector<sim::ProcessId> voters_of(const Telling& t, sim::ProcessId server, Place place);

}  // namespace lockstep::repro
