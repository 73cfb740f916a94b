#pragma once

#include "tools/repro/explain/chronicle.hpp"
#include "tools/repro/timeline/model.hpp"

#include <map>
#include <utility>

namespace lockstep::repro::timeline {

/// Collects beliefs, grants, waits, and what clients and resources did. Needs the events in the
/// order of the log.
class LeaseTracks {
public:
    LeaseTracks(Model& model, const Chronicle& log);

    void on(SimTime, ProcessId, const sim::ProcessStopped&);
    void on(SimTime, ProcessId, const sim::DeadlinePassed&);

    void on(SimTime, ProcessId, const events::SessionTold&);
    void on(SimTime, ProcessId, const events::Granted&);
    void on(SimTime, ProcessId, const events::Queued&);
    void on(SimTime, ProcessId, const events::Cancelled&);
    void on(SimTime, ProcessId, const events::SessionEnded&);
    void on(SimTime, ProcessId, const events::DelayStarted&);
    void on(SimTime, ProcessId, const events::DelayEnded&);

    void on(SimTime, ProcessId, const events::RenewalSent&);
    void on(SimTime, ProcessId, const events::RenewalAnswered&);
    void on(SimTime, ProcessId, const events::DeadlineMoved&);
    void on(SimTime, ProcessId, const events::MayActAsked&);
    void on(SimTime, ProcessId, const events::WriteSent&);
    void on(SimTime, ProcessId, const events::CallSent&);
    void on(SimTime, ProcessId, const events::WriteAccepted&);
    void on(SimTime, ProcessId, const events::WriteRepeated&);
    void on(SimTime, ProcessId, const events::WriteRejected&);
    void on(SimTime, ProcessId, const events::ReadAccepted&);
    void on(SimTime, ProcessId, const events::ReadRejected&);
    void on(SimTime, ProcessId, const events::CallAccepted&);
    void on(SimTime, ProcessId, const auto&) {}

    /// Ends everything that is still open at the end of the run. Then finds the dangers (see
    /// Danger).
    void finish();

private:
    void add_holds();
    template <class Which>
    void end_waits(SimTime, Which&&);
    void wrote(SimTime, ProcessId resource, FencingToken, std::uint64_t n, std::uint64_t op,
               Write::Fate);
    void read_clock(SimTime, ProcessId, LocalTime now);
    void find_gaps();

    struct Pending {
        std::size_t place;
        SendingNo sending;
        bool answered = false;
    };

    Model& model_;
    const Chronicle& log_;
    std::map<ProcessId, LockId> guards_;  ///< the lock that guards each resource
    std::vector<std::size_t> waiting_;    ///< indexes of waits that have not ended yet
    std::vector<std::size_t> delayed_;
    std::map<LockId, FencingToken> newest_;
    std::map<ProcessId, FencingToken> highest_;  ///< highest token that the resource accepted
    std::map<std::pair<ProcessId, SessionId>, LocalTime> deadlines_;
    std::map<SessionId, std::vector<Pending>> pending_;  ///< renewals without an answer so far
    /// First clock offset since the process started.
    std::map<ProcessId, Duration> first_offsets_;
    /// The client, by (resource, op).
    std::map<std::pair<ProcessId, std::uint64_t>, ProcessId> senders_;
};

}  // namespace lockstep::repro::timeline
