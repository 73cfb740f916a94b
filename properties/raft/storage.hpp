#pragma once

#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"

#include <string_view>

namespace lockstep::kinds {
inline const ViolationKind entries_lost{Raft7, "entries-lost", {.fits_topic = true}};
inline const ViolationKind entries_not_durable{Raft7, "entries-not-durable", {.fits_topic = true}};
inline const ViolationKind damaged_log_discarded{
    Raft7, "damaged-log-discarded", {.despite_disks = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// RAFT-7 Durability: when a server starts again, it still has everything that it reported as
/// durable. A server that refuses to start breaks the promise, too, because nobody can reach its
/// log. In some cases the simulator can tell what a server would find on its disk. Then the server
/// is judged without a restart.
class Storage {
public:
    explicit Storage(Context& context) : context_(context) {}

    void on(const Stamp&, const events::VoteCast&);
    void on(const Stamp&, const events::LogDurable&);
    void on(const Stamp&, const events::Truncated&);
    void on(const Stamp&, const events::SnapshotInstalled&);
    void on(const Stamp&, const events::Recovered&);
    void on(const Stamp&, const events::WouldRecover&);
    void on(const Stamp&, const events::StorageRefused&);
    void on(const Stamp&, const events::TornTailCut&);
    void on(const Stamp& stamp, const sim::ProcessStarted&) { refused_[stamp.process] = {}; }

private:
    /// The minimum that the disk of one server must hold.
    struct Promised {
        Term vote;         ///< the highest term in which the server reported a vote
        NodeId candidate;  ///< the candidate of this vote; zero if unknown
        LogIndex index;    ///< the log reaches at least to this index
        Term term;         ///< the term of the entry at `index`; zero if unknown
    };
    /// Reports a violation if the server found less than it had promised. Unless it has
    /// `restarted`, this is what it would find after a loss of power.
    void compare(const Stamp&, const Promised&, const events::WouldRecover& found, bool restarted);
    /// From now on the log may end at `index`, because the entries above it are being replaced.
    void allow_end(Promised&, LogIndex index);

    Context& context_;
    NodeMap<sim::ProcessId, Promised> promised_;
    struct Refusal {
        bool made = false;  ///< in this life of the server
    };
    NodeMap<sim::ProcessId, Refusal> refused_;
};

}  // namespace lockstep::properties
