#pragma once

#include "scenarios/services/raft/raft_server.hpp"

#include <memory>
#include <vector>

namespace lockstep::services {

/// One process with a lock server for each of its groups. They share its disk, links and faults.
class RaftHost final : public sim::Program {
public:
    /// The server of a group is at the group's number. It is null if the process does not host it.
    explicit RaftHost(std::vector<std::unique_ptr<RaftServer>> servers)
        : servers_(std::move(servers)) {}

    void start(sim::Process& process) override;
    void on_message(sim::Process& process, sim::Envelope& message) override;
    void on_timer(sim::Process& process, sim::TimerId timer) override;
    void on_reset(sim::Process& process, sim::ProcessId peer) override;

private:
    std::vector<std::unique_ptr<RaftServer>> servers_;
};

}  // namespace lockstep::services
