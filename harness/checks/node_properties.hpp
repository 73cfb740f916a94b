#pragma once

#include "harness/checks/group_properties.hpp"
#include "properties/facts/evidence_sink.hpp"
#include "properties/facts/ledger.hpp"
#include "sim/world.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace lockstep::harness {

/// Judges the properties of an EvidenceSource for which the events of a run are no evidence. It has
/// the usual checkers, but gives them the servers' own events.
class NodeProperties final : public world::Observer, public properties::EvidenceSink {
public:
    NodeProperties(const properties::Setup& setup, const scenario::Resolved& settings,
                   const sim::World& world, const world::Recorder& recorder);

    bool ignores_kind(std::size_t /*kind*/) const override { return true; }
    void on_event(const world::Stamp& /*stamp*/, const events::Event& /*event*/) override {}
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;

    sim::SimTime now() const override { return world_.now(); }
    void on_server_event(sim::ProcessId server, std::uint32_t group,
                         const events::Event& event) override;
    void checked(properties::PropertyId id) override { of_callers_.checked(id); }
    void violated(const properties::ViolationKind& kind, sim::ProcessId client,
                  const std::string& evidence) override;

    void finish();
    void close() { of_servers_.close(); }

private:
    GroupProperties of_servers_;
    properties::LedgerPage& of_callers_;
    const sim::World& world_;
    const world::Recorder& recorder_;
};

}  // namespace lockstep::harness
