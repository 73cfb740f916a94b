#pragma once

#include "scenarios/services/lockstepd/messages.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "scenarios/services/raft/route.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace lockstep::services::lockstepd {

/// Where other servers reach this one. `moved`: it has been restarted with another port.
std::string address_of(const scenario::Resolved& settings, NodeId server, bool moved = false);

/// Stands for lockstepctl on a server's machine: turns the operator's requests into HTTP calls.
///
/// One call changes all groups, but the operator goes through them one by one. So the committed
/// members tell it when a step is done, as `lockstepctl status` would.
class AdminDesk {
public:
    AdminDesk(sim::Process& process, Scene& scene) : process_(process), scene_(scene) {}

    /// Tells the operator how its step stands. Returns the call to make for it, if any.
    std::optional<HttpRequest> on_request(NodeId from, std::uint32_t group,
                                          const ChangeRequest& request);
    void on_answer(node::CallId id, int status);

private:
    struct Step {
        raft::Change change;
        node::CallId open;
        int status = 0;  ///< of the last call, until the operator has heard of it
    };

    events::ChangeStatus status_of(const Step& step) const;
    NodeId next_id() const;

    sim::Process& process_;
    Scene& scene_;
    std::map<std::uint64_t, Step> steps_;  ///< by ChangeRequest::number
};

}  // namespace lockstep::services::lockstepd
