#pragma once

#include "core/events/event.hpp"
#include "properties/facts/violation_kind.hpp"
#include "sim/types.hpp"

#include <cstdint>
#include <string>

namespace lockstep::properties {

/// Takes the evidence for properties that the events of a run cannot give. Nothing
/// that it takes changes the run or its digest.
class EvidenceSink {
public:
    virtual ~EvidenceSink() = default;

    virtual sim::SimTime now() const = 0;
    /// An event as the server reports it, with the sessions of the replicated table. `group` is as
    /// in world::Stamp.
    virtual void on_server_event(sim::ProcessId server, std::uint32_t group,
                                 const events::Event& event) = 0;
    /// Counts one comparison that could have failed.
    virtual void checked(PropertyId id) = 0;
    /// `evidence` continues a sentence that begins with "client NAME".
    virtual void violated(const ViolationKind& kind, sim::ProcessId client,
                          const std::string& evidence) = 0;
};

/// A service that has such evidence.
class EvidenceSource {
public:
    virtual ~EvidenceSource() = default;
    /// Call this before the run. The sink must outlive it.
    virtual void give_evidence_to(EvidenceSink& sink) = 0;
};

}  // namespace lockstep::properties
