#pragma once

#include "core/holder/session.hpp"
#include "core/holder/watcher.hpp"
#include "scenarios/services/lockstepd/holder_link.hpp"
#include "scenarios/services/lockstepd/request_report.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "scenarios/world/lock_client.hpp"
#include "scenarios/world/service.hpp"

#include <list>
#include <map>
#include <string>

namespace lockstep::services::lockstepd {

/// A process with the decisions of lockstep::Client. It attaches values to its locks, and now and
/// then cancels a wait. With the setting `watches`, it also follows the holders of one lock.
class LibraryClient final : public world::LockClient, HolderLink::Owner {
public:
    LibraryClient(sim::Process& process, Scene& scene, world::ClientSlot slot);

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
    struct Request {
        RequestReport report;
        holder::Ticket ticket;
        sim::SimTime ended = sim::SimTime::never();
    };

    void on_step() override;
    void on_call(Call& call) override;
    void on(const holder::News& news);
    Request& ask(LockId lock, LocalTime wait_end, LocalTime cancel_at);
    Request* holding(LockId lock);
    void end(Request& request);
    void advance();
    void watch_on();
    void judge_leftovers();

    sim::Process& process_;
    Scene& scene_;
    const world::ClientSlot slot_;
    const std::string name_;
    bool open_ = false;
    holder::Session session_;
    HolderLink link_;
    std::list<Request> requests_;
    std::uint64_t asked_ = 0;
    std::uint64_t sweeps_ = 0;  ///< of the claims, when `requests_` last followed them
    std::map<holder::Ticket, Request*> active_;
    sim::Condition changed_;

    holder::Watcher watcher_;
    HolderLink watch_link_;
    FencingToken highest_seen_;
    FencingToken seen_;
};

}  // namespace lockstep::services::lockstepd
