#pragma once

#include "sim/fault_parts.hpp"
#include "tools/repro/timeline/model.hpp"

#include <map>
#include <optional>
#include <utility>

namespace lockstep::repro::timeline {

/// Collects the roles and logs of servers, and what faults did to processes. Needs the events in
/// the order of the log.
class ProcessTracks {
public:
    ProcessTracks(Model& model, const scenario::Resolved& settings);

    void on(SimTime, ProcessId, const events::BecameLeader&);
    void on(SimTime, ProcessId, const events::SteppedDown&);
    void on(SimTime, ProcessId, const events::VoteCast&);
    void on(SimTime, ProcessId, const events::Recovered&);
    void on(SimTime, ProcessId, const events::Appended&);
    void on(SimTime, ProcessId, const events::CommitAdvanced&);
    void on(SimTime, ProcessId, const events::MembersChanged&);

    void on(SimTime, ProcessId, const sim::ProcessStarted&);
    void on(SimTime, ProcessId, const sim::ProcessStopped&);
    void on(SimTime, ProcessId, const sim::Paused&);
    void on(SimTime, ProcessId, const sim::Resumed&);
    void on(SimTime, ProcessId, const sim::LinkTroubled&);
    void on(SimTime, ProcessId, const sim::DiskTroubled&);
    void on(SimTime, ProcessId, const sim::FaultStarted&);
    void on(SimTime, ProcessId, const sim::FaultEnded&);
    void on(SimTime, ProcessId, const sim::FaultMissed&);
    void on(SimTime, ProcessId, const sim::Healed&);
    void on(SimTime, ProcessId, const auto&) {}

    /// Ends everything that is still open at the end of the run.
    void finish();

private:
    void set_role(SimTime, ProcessId, Role::Kind, Term);
    void end_role(SimTime, ProcessId);
    void seen_following(SimTime, ProcessId, Term);
    void begin_band(SimTime, ProcessId, Band::Kind, std::uint64_t key);
    void end_band(SimTime, ProcessId, std::uint64_t key);
    void hit(SimTime, ProcessId);

    Model& model_;
    const scenario::Resolved& settings_;
    const std::vector<sim::FaultParts> parts_;
    std::map<ProcessId, std::size_t> roles_;  ///< indexes of the current roles
    /// Learner or Outsider, for servers that are no voters according to their own logs.
    std::map<ProcessId, Role::Kind> non_voters_;
    std::map<std::pair<ProcessId, std::uint64_t>, std::size_t> bands_;
    std::map<std::uint32_t, std::size_t> faults_;
    std::optional<std::size_t> fresh_;  ///< index of the fault whose effects are being logged
};

}  // namespace lockstep::repro::timeline
