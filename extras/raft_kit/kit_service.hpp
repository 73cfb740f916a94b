#pragma once

#include "extras/raft_kit/run.hpp"
#include "harness/services/bound_rafts.hpp"
#include "scenarios/services/raft/raft_service.hpp"

#include <memory>

namespace lockstep::raft_kit {

/// A lock service on a bound library. Clients, roles and groups are those of the service `raft`.
class KitService final : public world::Service,
                         public services::Deployment,
                         public harness::SelfCheckingService {
public:
    KitService(const Binding& binding, const scenario::Resolved& settings,
               world::Recorder& recorder);

    std::unique_ptr<sim::Program> make_server(sim::Process& process, std::size_t index) override;
    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return own_.make_client(process, slot);
    }
    std::optional<sim::ProcessId> who_is(std::string_view role) const override {
        return own_.who_is(role);
    }
    services::Groups* groups() const override { return own_.groups(); }
    sim::ProcessId leader_of(std::uint32_t group) const override { return own_.leader_of(group); }

    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        own_.on_event(stamp, event);
    }
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;
    bool ignores_kind(std::size_t kind) const override { return own_.ignores_kind(kind); }

    void add_excuses(properties::Ledger& ledger) const override;
    std::string tell_standstill() const override;

private:
    services::RaftService own_;
    Run run_;
};

}  // namespace lockstep::raft_kit
