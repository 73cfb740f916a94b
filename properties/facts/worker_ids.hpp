#pragma once

#include "core/events/event.hpp"
#include "sim/types.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>

namespace lockstep::properties {

/// Returns "worker-a.2" for the second worker of the client with that name. If `id` is that of a
/// whole process, returns the name alone.
std::string worker_name(std::string client, sim::ProcessId id);

/// Knows which worker of a client has a session or makes a write. See sim::worker_id().
class WorkerIds {
public:
    /// For runs in which each client has one worker.
    static const WorkerIds none;

    /// `worker` has reported the event. It is zero for the events of a whole process.
    void hear(sim::ProcessId worker, std::uint32_t group, const events::Event& event);

    /// These return `client` if they know no worker.
    sim::ProcessId of(sim::ProcessId client, SessionId session, std::uint32_t group) const;
    sim::ProcessId of_operation(sim::ProcessId client, std::uint64_t op) const;

private:
    std::map<std::pair<sim::ProcessId, Nonce>, sim::ProcessId> openings_;
    std::map<std::tuple<sim::ProcessId, SessionId, std::uint32_t>, sim::ProcessId> sessions_;
    std::map<std::uint64_t, sim::ProcessId> operations_;  ///< the last of each client
};

}  // namespace lockstep::properties
