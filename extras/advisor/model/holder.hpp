#pragma once

#include "core/client/client.hpp"
#include "extras/advisor/model/links.hpp"
#include "sim/process.hpp"
#include "tools/lease/settings/setting.hpp"

namespace lockstep::advisor {

/// Receives the events of the holder, to count them.
class HolderListener {
public:
    virtual ~HolderListener() = default;
    virtual void on_holds() = 0;
    virtual void on_lost(events::LossReason reason) = 0;
    virtual void on_released() = 0;  ///< the holder released the lock
    virtual void on_renewal_sent() = 0;
    virtual void on_renewal_answered(LocalTime deadline) = 0;
    /// The holder has the answer to its newest renewal. `wait` is the time until its next step, on
    /// its own clock.
    virtual void on_idle(Duration /*wait*/) {}
};

/// One life of a process that always wants the lock. It runs the real client of the lock service.
class Holder final : public sim::Program {
public:
    Holder(const lease::Setting& setting, sim::ProcessId service, Links& links,
           HolderListener& listener, sim::Process& process);

    void start(sim::Process& process) override;
    void on_message(sim::Process& process, sim::Envelope& message) override;
    void on_timer(sim::Process& process, sim::TimerId timer) override;
    void on_reset(sim::Process& process, sim::ProcessId peer) override;

    /// Releases the lock, and asks for it again after `ask_again_after`. Call it only in a callback
    /// of the process. Returns false if the process does not hold the lock.
    bool release(Duration ask_again_after);
    /// Moves the next renewal and the deadline. Nothing may call the holder for this time.
    void postpone(Duration by);
    SessionId session() const { return client_.session(); }
    static constexpr std::uint64_t deadline_key = 1;

private:
    enum Timer : sim::TimerId { Wake, AskAgain };

    void step(client::Input&& input);
    void pump();
    void hear(const client::Notice& notice);
    void watch(const events::Event& event);
    void ask();
    LocalTime client_now() const { return process_.now() - postponed_; }

    sim::Process& process_;
    const sim::ProcessId service_;
    Links& links_;
    HolderListener& listener_;
    const Duration request_timeout_;
    client::Client client_;
    client::Effects effects_;
    FencingToken token_;
    bool holds_ = false;
    bool reopen_ = false;
    bool ask_ = false;
    SendingNo newest_renewal_;
    Duration postponed_;  ///< how far the client's time is behind the clock of the process
};

/// Returns the configuration of the client for this setting.
client::Config client_config(const lease::Setting& setting, NodeId self,
                             std::vector<NodeId> servers, std::uint64_t life);

}  // namespace lockstep::advisor
