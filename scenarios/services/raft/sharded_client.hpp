#pragma once

#include "scenarios/services/raft/groups.hpp"
#include "scenarios/services/raft/raft_client.hpp"

#include <functional>
#include <memory>
#include <vector>

namespace lockstep::services {

/// A client of several groups. It opens a session in a group when it first asks for one of its
/// locks. Each session has its own deadline, so a group that stops takes only its own locks away.
class ShardedClient final : public world::LockClient {
public:
    using Make = std::function<std::unique_ptr<RaftClient>(std::uint32_t group)>;

    /// An acquire that does not want to wait gives a group `patience` to open a session.
    ShardedClient(sim::Process& process, world::Recorder& recorder, const Groups& groups,
                  Duration patience, Make make);

    void open() override { open_ = true; }
    bool has_session() const override { return open_; }
    world::Acquired acquire(LockId lock, Duration wait_max) override;
    bool may_act(LockId lock) override { return client_for(lock).may_act(lock); }
    void release(LockId lock, Duration patience) override {
        client_for(lock).release(lock, patience);
    }
    void close() override;

    bool on_message(sim::Envelope& message) override;
    void on_timer(sim::TimerId timer) override;
    void on_reset(sim::ProcessId peer) override;

private:
    RaftClient& client_for(LockId lock);

    sim::Process& process_;
    world::Recorder& recorder_;
    const Groups& groups_;
    const Duration patience_;
    const Make make_;
    std::vector<std::unique_ptr<RaftClient>> clients_;  ///< by group; null until it is used
    bool open_ = false;
    bool closed_ = false;  ///< nothing was acquired since close()
};

}  // namespace lockstep::services
