#pragma once

#include "core/node/backup.hpp"
#include "core/node/config.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/services/lockstepd/base_node.hpp"
#include "scenarios/services/lockstepd/settings.hpp"
#include "scenarios/world/service.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace lockstep::services::lockstepd {

struct Scene;

/// The operator of a run with `lost_at`.
///
/// Until the loss, the operator restarts each server with another --lease-max. From half of the
/// time on, the operator also takes a backup, and raises no limit any more, as the manual demands.
/// At the loss, all servers stop. They come back as a new cluster with the logs that
/// `lockstepd restore` makes, while the old holders still rely on their leases. The new cluster has
/// the last members of the old one, because clients and the operator know only these.
class Restore {
public:
    explicit Restore(Scene& scene);

    // These wrap the programs of an ordinary run.
    std::unique_ptr<sim::Program> make_server(sim::Process& process);
    std::unique_ptr<world::LockClient> make_client(sim::Process& process, world::ClientSlot slot);

    // For NodeServer.
    /// Sets the options of this life of a server.
    void configure(sim::Process& process, node::Config& config);
    /// The first log of a group in the new cluster. std::nullopt before the loss.
    std::optional<FirstState> first_state(std::uint32_t group) const;

private:
    class Server;
    class Client;

    bool lost(const sim::Process& process) const { return process.true_now() >= lost_at_; }
    bool backs_up(const sim::Process& process) const {
        return process.true_now().ns >= lost_at_.ns / 2;
    }
    std::uint64_t new_cluster() const;
    void take_backup(sim::ProcessId server, std::string_view body, sim::SimTime asked);
    void check_backup(const node::Backup& backup, sim::SimTime asked) const;
    void begin_new_life(sim::Process& process);
    node::RestorePlan plan(const sim::Process& process);
    std::uint64_t highest_token() const;

    Scene& scene_;
    const sim::SimTime lost_at_;
    std::map<sim::ProcessId, Duration> limits_;       ///< the latest --lease-max of each server
    std::map<sim::ProcessId, node::Backup> backups_;  ///< the first answer of each server
    std::optional<node::RestorePlan> plan_;
    std::vector<raft::Membership> members_;  ///< of each group, with which the new cluster begins
    std::map<sim::ProcessId, sim::SimTime> renewed_;  ///< when a server began in the new cluster
};

/// How long after the faults a restored cluster may still be quiet. Zero without `lost_at`.
Duration longest_restore(const scenario::Resolved& settings);

}  // namespace lockstep::services::lockstepd
