#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"

#include <array>
#include <cstdint>
#include <utility>

namespace lockstep::properties {

/// Reports a violation if the service does much more work than its task needs:
///
///   COST-1 SnapshotsSentOnce   a leader waits for an answer before it sends a snapshot again
///   COST-2 SnapshotsInTime     a server replaces its log by a snapshot as often as configured
///   COST-3 EntriesMatter       nearly every log entry changes something or answers a request
///   COST-4 IdleIsQuiet         while no client requests a lock, servers send only heartbeats
///   COST-5 PatientClients      clients pause between their attempts
class Effort {
public:
    explicit Effort(Context& context);

    void on(const Stamp&, const events::SnapshotSent&);
    void on(const Stamp&, const sim::LinkWasReset&);
    void on(const Stamp&, const sim::ProcessStarted&);

    void on(const Stamp&, const events::Applied&);
    void on(const Stamp&, const events::Compacted&);
    void on(const Stamp&, const events::SnapshotInstalled&);
    void on(const Stamp&, const sim::AssumptionBroken&) { may_fork_ = true; }
    void on(const Stamp&, const events::Recovered&);
    void on(const Stamp&, const sim::Paused&);
    void on(const Stamp&, const sim::Resumed&);
    void on(const Stamp&, const sim::ProcessStopped&);

    void on(const Stamp&, const events::BecameLeader&);
    // Each of these events shows that the leader's last entry was useful.
    void on(const Stamp&, const events::SessionOpened&);
    void on(const Stamp&, const events::SessionEnded&) { idle_ = false; }
    void on(const Stamp&, const events::HoldEnded&) { idle_ = false; }
    void on(const Stamp&, const events::DelayEnded&) { idle_ = false; }
    void on(const Stamp&, const events::LeasesCheckpointed&) { idle_ = false; }
    void on(const Stamp&, const events::CheckpointCleared&) { idle_ = false; }
    void on(const Stamp&, const events::Answered&) { idle_ = false; }
    void on(const Stamp&, const events::LimitMet&) { idle_ = false; }
    /// Their entries have no effect on the table, or cause entries that may have none.
    void on(const Stamp&, const events::MembersChanged&) {
        changes_ += context_.members.replaced() ? 1 : 0;
    }
    void on(const Stamp&, const events::TransferBegan&) { checkpoints_ = true; }

    void on(const Stamp&, const sim::MessagesCounted&);
    /// A server that was behind when the count began needs messages for the entries that it lacked.
    void on(const Stamp&, const events::Appended& e) {
        if (counted_at_ == sim::SimTime::never())
            appended_ = std::max(appended_, e.index);
        else if (e.index <= appended_)
            ++caught_up_;
    }

    void on(const Stamp& stamp, const events::OpenSent& e) {
        if (!e.first) ++openings_repeated_;
        attempt(stamp, e.nonce.value);
    }
    void on(const Stamp& stamp, const events::RenewalSent& e) {
        ++renewals_unanswered_;
        attempt(stamp, e.session.value);
    }
    void on(const Stamp&, const events::DeadlineMoved&) {
        if (renewals_unanswered_ > 0) --renewals_unanswered_;
    }

    void finish(const Stamp&);

private:
    struct Snapshot {
        LogIndex index;
        Term term;
        sim::SimTime sent;
    };
    struct Server {
        Snapshot sent_to_it;
        LogIndex base;  ///< its snapshot covers the log up to this index
        sim::SimTime long_since = sim::SimTime::never();  ///< since when its log has been too long
        std::size_t early = 0;                            ///< so many of its snapshots in a row
        bool paused = false;
    };
    /// How often a client has tried to open or renew one session, within one burst.
    struct Attempts {
        sim::SimTime since;
        std::size_t count = 0;
    };

    /// `session` is the session's number, or the nonce of the opening. Nonces are always higher
    /// than session numbers.
    void attempt(const Stamp&, std::uint64_t session);
    void log_was_short(const Stamp&, const Server&);

    Context& context_;
    std::size_t servers_ = 0;
    std::size_t clients_ = 0;
    std::uint64_t longest_log_;  ///< entries after which a snapshot is due; zero if unknown
    std::uint64_t opened_ = 0;   ///< sessions that any server has opened
    bool may_fork_ = false;      ///< servers may have sessions that the others have ended
    NodeMap<sim::ProcessId, Server> known_;
    FlatMap<std::pair<sim::ProcessId, std::uint64_t>, Attempts> attempts_;
    /// The first entry of the leader's term, which the leader writes for itself.
    LogIndex opening_;
    bool idle_ = false;  ///< the leader's last entry has had no effect so far
    std::uint64_t entries_ = 0;
    std::uint64_t idle_entries_ = 0;
    std::uint64_t openings_repeated_ = 0;    ///< each repetition may add one more entry to the log
    std::uint64_t renewals_unanswered_ = 0;  ///< so may these, if a checkpoint covers their session
    sim::SimTime counted_at_ = sim::SimTime::never();
    std::uint64_t messages_ = 0;
    std::uint64_t for_sessions_ = 0;  ///< messages that the sessions at `counted_at_` may need
    LogIndex appended_;               ///< the highest index before `counted_at_`
    std::uint64_t caught_up_ = 0;
    std::uint64_t changes_ = 0;  ///< of members
    bool checkpoints_ = context_.setup.checkpoint_every.ns > 0;
};

}  // namespace lockstep::properties
