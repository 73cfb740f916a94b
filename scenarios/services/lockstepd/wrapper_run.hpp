#pragma once

#include "core/holder/holder.hpp"
#include "scenarios/services/lockstepd/holder_link.hpp"
#include "scenarios/services/lockstepd/request_report.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/process.hpp"

#include <functional>
#include <string>

namespace lockstep::services::lockstepd {

/// One run of `lockstepctl lock`. Its job ignores SIGTERM, and so relies on the lock until SIGKILL.
/// As under systemd, no process outlives the wrapper.
class WrapperRun final : HolderLink::Owner {
public:
    using Lost = std::function<void(FencingToken, events::LossReason)>;

    WrapperRun(sim::Process& process, Scene& scene, const std::string& client, holder::Terms terms,
               const holder::Wish& wish, Lost lost);

    /// Does what is due. Call it after each of the other steps, and at wake_at().
    void advance();
    LocalTime wake_at() const;
    /// The wrapper gets a signal at this time, unless its job has started.
    void interrupt_at(LocalTime time) { interrupt_at_ = time; }
    void end_job();

    /// Objects if the lock was free too early, or was taken for too long.
    void judge() const;

    const holder::Holder& holder() const { return holder_; }
    HolderLink& link() { return link_; }
    RequestReport& request() { return request_; }
    bool has_ended() const { return ended_ != sim::SimTime::never(); }

private:
    void on_step() override;
    void on_call(Call& call) override;
    void lose(events::LossReason reason);
    void judge_at_least(const Claim& claim) const;

    sim::Process& process_;
    Scene& scene_;
    const Lost lost_;
    holder::Holder holder_;
    HolderLink link_;
    RequestReport request_;
    LocalTime interrupt_at_ = LocalTime::never();
    sim::SimTime ended_ = sim::SimTime::never();
};

}  // namespace lockstep::services::lockstepd
