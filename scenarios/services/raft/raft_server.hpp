#pragma once

#include "core/server/server.hpp"
#include "scenarios/services/raft/raft_service.hpp"
#include "scenarios/services/raft/route.hpp"
#include "scenarios/world/raft_log.hpp"

#include <optional>

namespace lockstep::services {

/// Runs one lock server in a simulated process, with the process's disk, network and timers.
class RaftServer final : public sim::Program {
public:
    /// With `groups`, it is this process's server of `group`. It then uses the timer with that
    /// number, and talks to its peers in frames.
    RaftServer(sim::Process& process, world::Recorder& recorder, FirstApplier& applier,
               server::Config config, audit::TableAudit* audited = nullptr,
               const Groups* groups = nullptr, std::uint32_t group = 0);
    ~RaftServer() override;

    bool failed() const { return log_.failed(); }
    world::RaftLog& log() { return log_; }

    void start(sim::Process& process) override;
    void on_message(sim::Process& process, sim::Envelope& message) override;
    void on_timer(sim::Process& process, sim::TimerId timer) override;
    void on_reset(sim::Process& process, sim::ProcessId peer) override;

private:
    void begin(raft::Stored stored);
    void step(server::Input&& input);
    void step(NodeId from, raft::Message&& message);
    void on_frame(const Framed& framed);
    void on_change(NodeId from, const ChangeRequest& request);
    void send_frames();
    void pump();
    void report();
    void emit(const events::Event& event);
    void on_durable(PersistId id);

    sim::Process& process_;
    world::Recorder& recorder_;
    FirstApplier& applier_;
    server::Config config_;
    const Groups* groups_;
    const raft::Identity identity_;
    const Route route_;
    Writer frame_;  ///< keeps its memory between messages
    /// std::nullopt while the log is read, or if the log was refused because it is damaged.
    std::optional<server::Server> server_;
    server::Effects effects_;
    world::RaftLog log_;
    audit::TableAudit* table_audit_;  ///< null without run.audits
    std::unique_ptr<audit::ServerAudit> audit_;
};

}  // namespace lockstep::services
