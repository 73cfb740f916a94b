#pragma once

#include "scenarios/services/raft/raft_service.hpp"

#include <memory>

namespace lockstep::test {

/// Passes each call on to our own service. A test overrides one of them to plant a defect.
class WrappedRaft : public world::Service {
public:
    WrappedRaft(const scenario::Resolved& settings, world::Recorder& recorder)
        : raft_(settings, recorder) {}

    std::unique_ptr<sim::Program> make_server(sim::Process& process, std::size_t index) override {
        return raft_.make_server(process, index);
    }
    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return raft_.make_client(process, slot);
    }
    std::optional<sim::ProcessId> who_is(std::string_view role) const override {
        return raft_.who_is(role);
    }
    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        raft_.on_event(stamp, event);
    }
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override {
        raft_.on_world_event(stamp, event);
    }

private:
    services::RaftService raft_;
};

}  // namespace lockstep::test
