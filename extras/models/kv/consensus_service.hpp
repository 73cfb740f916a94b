#pragma once

#include "extras/models/kv/consensus.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/guest_service.hpp"

#include <memory>

namespace lockstep::kv {

/// The base class for services whose servers are a group with consensus. You only write the client,
/// and perhaps what the servers' changes mean.
class ConsensusService : public world::GuestService {
public:
    ConsensusService(const scenario::Resolved& settings, world::Recorder& recorder,
                     ConsensusOptions options = {});

    std::unique_ptr<sim::Program> make_server(sim::Process& process, std::size_t index) override;

protected:
    /// Called once for each change, as soon as it has happened.
    virtual void on_change(sim::ProcessId /*server*/, const Change& /*change*/) {}

private:
    ConsensusOptions options_;
    ConsensusReports reports_;
};

/// The messages and roles of such a service, for its face. If the face has a list of keys, this
/// adds those of [raft].
void add_consensus(world::ServiceFace& face);

}  // namespace lockstep::kv
