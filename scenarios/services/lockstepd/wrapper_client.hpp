#pragma once

#include "scenarios/services/lockstepd/scene.hpp"
#include "scenarios/services/lockstepd/wrapper_run.hpp"
#include "scenarios/world/lock_client.hpp"
#include "scenarios/world/service.hpp"

#include <deque>
#include <vector>

namespace lockstep::services::lockstepd {

/// A machine on which each acquire starts `lockstepctl lock`, and the work under the lock is its
/// job. It draws the options, and now and then interrupts a wrapper.
class WrapperClient final : public world::LockClient {
public:
    WrapperClient(sim::Process& process, Scene& scene, world::ClientSlot slot)
        : process_(process), scene_(scene), slot_(slot) {}

    void open() override { open_ = true; }
    bool has_session() const override { return open_; }
    world::Acquired acquire(LockId lock, Duration wait_max) override;
    bool may_act(LockId lock) override;
    void release(LockId lock, Duration patience) override;
    void close() override;

    bool on_message(sim::Envelope& message) override;
    void on_timer(sim::TimerId /*timer*/) override { advance(); }
    void on_reset(sim::ProcessId peer) override;

private:
    /// Whenever a run ends, so many of the latest runs are judged.
    static constexpr std::size_t judged_runs = 32;

    WrapperRun& start(LockId lock, Duration wait_max);
    WrapperRun* job_with(LockId lock);
    void advance();
    void judge(std::size_t last_runs);

    sim::Process& process_;
    Scene& scene_;
    const world::ClientSlot slot_;
    bool open_ = false;
    std::deque<WrapperRun> runs_;
    std::uint64_t started_ = 0;
    std::vector<WrapperRun*> alive_;
    sim::Condition changed_;
};

}  // namespace lockstep::services::lockstepd
