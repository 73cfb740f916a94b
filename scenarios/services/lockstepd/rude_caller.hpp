#pragma once

#include "scenarios/services/lockstepd/caller.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/process.hpp"

namespace lockstep::services::lockstepd {

/// A caller that does everything but proper work: bad requests, reads, tokens of others, tokens of
/// the past, and acquires that it abandons. HttpAudit judges the answers.
class RudeCaller final : public sim::Program {
public:
    RudeCaller(sim::Process& process, Scene& scene, const bool& stopping)
        : process_(process), scene_(scene), stopping_(stopping), caller_(process, scene) {}

    void start(sim::Process& process) override;
    void on_message(sim::Process& /*process*/, sim::Envelope& message) override {
        caller_.on_message(message);
    }
    void on_timer(sim::Process& /*process*/, sim::TimerId /*timer*/) override {}
    void on_reset(sim::Process& /*process*/, sim::ProcessId peer) override {
        caller_.on_reset(peer);
    }

private:
    void act(LockId lock);
    void look();
    void keep_watching();
    void change_nothing();
    void use_wrong_grant(LockId lock);
    void acquire_rudely(LockId lock);
    void hang_up_at_grant(const Call& release);
    void revoke(LockId lock);
    std::string open_session(const std::string& client);
    void time_out_at_grant(const Call& release);
    void report_end(const Call& ask, const Answer& answer, bool is_new);
    Answer call(const Call& call) { return caller_.call(call, call.wait + patience()); }
    Duration patience() const;

    // crowds.cpp
    void keep_crowding();
    void keep_reaching_limits();
    void crowd_session();
    void crowd_lock();

    sim::Process& process_;
    Scene& scene_;
    const bool& stopping_;
    Caller caller_;
};

}  // namespace lockstep::services::lockstepd
