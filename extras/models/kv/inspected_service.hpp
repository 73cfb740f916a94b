#pragma once

#include "scenarios/world/guest_service.hpp"
#include "scenarios/world/service_abilities.hpp"

#include <map>
#include <memory>
#include <variant>

namespace lockstep::kv {

/// The base class for a service that looks into its servers to find a dropped lock.
template <class Program>
class InspectedService : public world::GuestService, public world::LockRecords {
public:
    using GuestService::GuestService;

    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override {
        if (std::holds_alternative<sim::ProcessStopped>(event)) running_.erase(stamp.process);
        GuestService::on_world_event(stamp, event);
    }

protected:
    /// make_server must pass each program through this.
    std::unique_ptr<sim::Program> watched(const sim::Process& process,
                                          std::unique_ptr<Program> server) {
        running_[process.id()] = server.get();
        return server;
    }
    /// Returns null if the server is down.
    const Program* running(sim::ProcessId server) const {
        const auto found = running_.find(server);
        return found == running_.end() ? nullptr : found->second;
    }

private:
    std::map<sim::ProcessId, const Program*> running_;
};

}  // namespace lockstep::kv
