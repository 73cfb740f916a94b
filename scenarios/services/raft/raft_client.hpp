#pragma once

#include "scenarios/services/raft/client_driver.hpp"
#include "scenarios/world/lock_client.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <optional>

namespace lockstep::services {

/// Runs core/client in a simulated process and offers blocking calls. The session is renewed in the
/// process's callbacks. A worker's calls run in the worker's fiber.
class RaftClient final : public world::LockClient {
public:
    RaftClient(sim::Process& process, world::Recorder& recorder, world::ClientSlot slot,
               client::Config config, bool audited = false);

    /// See ClientDriver::join.
    void join(Route route, const wire::Roster& directory) { driver_.join(route, directory); }
    sim::TimerId timer() const { return driver_.timer(); }

    void open() override;
    /// Like open(), but stops waiting at the deadline. The session may still open later.
    void open_until(LocalTime deadline);
    bool has_session() const override;
    world::Acquired acquire(LockId lock, Duration wait_max) override;
    bool may_act(LockId lock) override;
    void release(LockId lock, Duration patience) override;
    void close() override;

    bool on_message(sim::Envelope& message) override;
    void on_timer(sim::TimerId timer) override;
    void on_reset(sim::ProcessId peer) override;

private:
    void step(client::Input&& input);
    void pump();
    void on(const client::SessionReady& notice);
    void on(const client::AcquireDone& notice);
    void on(const client::ReleaseDone& notice);
    void on(const client::Lost& notice);
    void on(const client::SessionLost& notice);

    sim::Process& process_;
    ClientDriver driver_;
    sim::Condition changed_;
    bool session_ = false;
    FlatMap<LockId, FencingToken> held_;
    /// Acquires that a fiber waits for. std::nullopt until the result arrives.
    FlatMap<RequestSeq, std::optional<world::Acquired>> acquires_;
    /// Releases that a fiber waits for. True once the release was answered.
    FlatMap<RequestSeq, bool> releases_;
};

}  // namespace lockstep::services
