#pragma once

#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"
#include "properties/facts/fresh_pieces.hpp"
#include "properties/progress/election_randomness.hpp"

#include <cstdint>
#include <vector>

namespace lockstep::properties {

/// Checks promises about a majority of servers that is up, connected and undisturbed:
///
///   AVAIL-2 LeaderStays      a leader with undisturbed links to a majority continues to lead
///   AVAIL-3 ShortElections   if the majority has no leader, it soon elects one
///   AVAIL-4 FollowersCatchUp each of its servers soon has what the leader appended
///
/// The bound of AVAIL-3 is for all elections of a run together: one and a half election timeouts
/// for each, and a few more. Time that an election loses by chance does not count
/// (ElectionRandomness).
class SteadyMajority {
public:
    explicit SteadyMajority(Context& context) : context_(context), luck_(context) {}

    void on(const Stamp& stamp, const events::VoteCast& e);
    void on(const Stamp&, const events::BecameLeader&);
    void on(const Stamp&, const events::SteppedDown&);
    void on(const Stamp&, const events::Appended&);
    void on(const Stamp&, const events::LogDurable&);
    void on(const Stamp&, const events::Truncated&);
    void on(const Stamp&, const events::SnapshotInstalled&);
    void on(const Stamp&, const events::Recovered&);
    void on(const Stamp& stamp, const events::SnapshotPieceTaken&);
    void on(const Stamp&, const sim::LinkHiccup& e) { pieces_.on(e); }

    // These events may change the majority.
    void on(const Stamp&, const sim::ProcessStopped&);
    void on(const Stamp& stamp, const sim::ProcessStarted& e) { disturbed(stamp, e, true); }
    void on(const Stamp& stamp, const events::StorageRefused&) { changes(stamp, false); }
    void on(const Stamp& stamp, const events::LogMissing&) { changes(stamp, false); }
    void on(const Stamp& stamp, const Regrouped&) { changes(stamp, true); }
    void on(const Stamp& stamp, const events::TransferBegan& e) {
        changes(stamp, false);
        transferred_in_ = std::max(transferred_in_, e.term);
    }
    void on(const Stamp& stamp, const sim::Paused&) { changes(stamp, false); }
    void on(const Stamp& stamp, const sim::Resumed& e) { disturbed(stamp, e, true); }
    void on(const Stamp& stamp, const sim::DiskTroubled& e) { disturbed(stamp, e, !e.on); }
    void on(const Stamp& stamp, const sim::FaultStarted&) { changes(stamp, false); }
    void on(const Stamp& stamp, const sim::FaultEnded& e) { disturbed(stamp, e, true); }
    void on(const Stamp& stamp, const sim::LinkTroubled& e);
    void finish(const Stamp& stamp) { before_change(stamp); }
    const ElectionRandomness& luck() const { return luck_; }

private:
    void changes(const Stamp& stamp, bool returns) {
        if (!context_.majority.is_server(stamp.process)) return;
        before_change(stamp);
        if (returns) last_return_ = stamp.at;
    }
    void disturbed(const Stamp& stamp, const sim::WorldEvent& event, bool returns) {
        changes(stamp, returns);
        pieces_.on(event);
    }
    /// Judges everything that was due until now, with the majority from before the change.
    void before_change(const Stamp&);
    bool leads_majority() const { return leader_ && context_.majority.has(leader_); }
    enum class Office : std::uint8_t {
        Kept,     ///< the majority is about to change
        Deposed,  ///< by a higher term
        GivenUp,
    };
    void office_ends(const Stamp&, Office office);
    /// True if a majority of servers could talk to the leader during the last election timeouts, in
    /// spite of hiccups.
    bool heard_by_majority(const Stamp&);
    /// True if hiccups have lately kept this server and the leader apart for an election timeout.
    bool missed_leader(const Stamp&, sim::ProcessId server);
    /// Since when the majority has had no leader. Returns SimTime::never() if there is a leader, or
    /// no majority that could elect one.
    sim::SimTime vacant_since() const;
    void vacancy_ends(const Stamp&, bool elected);
    void judge_follower(const Stamp&, sim::ProcessId server);

    Context& context_;
    ElectionRandomness luck_;
    Term term_;              ///< the highest term that had a leader
    sim::ProcessId leader_;  ///< the leader of that term; zero if it no longer leads
    sim::SimTime leads_since_;
    Term voted_in_;  ///< the highest term in which a server has voted
    /// If `voted_in_` is above `term_`: the earliest time at which that campaign may have begun.
    sim::SimTime overtaken_at_;
    sim::SimTime left_at_;      ///< when the last leader stopped leading
    sim::SimTime last_change_;  ///< of any server, or of any link between servers
    sim::SimTime last_return_;  ///< when a server or such a link last recovered
    /// Servers with which the leader has talked undisturbed since `company_since_`.
    Majority::Set company_ = 0;
    sim::SimTime company_since_;
    LogIndex last_;  ///< the end of the leader's log; zero if this service reports no log
    struct Progress {
        LogIndex durable;           ///< the end of the server's log on its disk
        sim::SimTime stored_at;     ///< when it last stored entries
        std::uint64_t backlog = 0;  ///< the most entries that it has lacked since it last had all
        std::int64_t pieces =
            0;  ///< the fresh ones that it has taken since it last had all entries
    };
    NodeMap<sim::ProcessId, Progress> progress_;
    FreshPieces pieces_;                       ///< of this group alone, so it calls the group 0
    NodeMap<sim::ProcessId, Term> forgot_in_;  ///< the last term in which each server lost entries
    int elections_ = 0;
    Term transferred_in_;  ///< its leader has asked another server to take over, perhaps much later
    Duration spent_;       ///< by all elections together, without what chance has cost
};

}  // namespace lockstep::properties
