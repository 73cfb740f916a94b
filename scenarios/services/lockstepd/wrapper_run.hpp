#pragma once

#include "core/holder/holder.hpp"
#include "scenarios/services/lockstepd/calls.hpp"
#include "scenarios/services/lockstepd/messages.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/process.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::services::lockstepd {

/// One run of `lockstepctl lock`: a holder::Holder, its connections, and the events that report
/// what it does. Its job ignores SIGTERM, and so relies on the lock until SIGKILL.
class WrapperRun {
public:
    using Lost = std::function<void(FencingToken, events::LossReason)>;

    WrapperRun(sim::Process& process, Scene& scene, LockId lock, std::string client,
               holder::Terms terms, Lost lost);

    /// Does what is due. Call it after each of the other steps, and at wake_at().
    void advance();
    LocalTime wake_at() const;
    /// Returns false if the response is for somebody else.
    bool on_response(const HttpResponse& response);
    void on_reset(sim::ProcessId peer);
    /// The wrapper gets a signal at this time, unless its job has started.
    void interrupt_at(LocalTime time) { interrupt_at_ = time; }
    void end_job();
    bool may_act();

    /// Objects if the lock was free too early, or was taken after the wrapper had ended.
    void judge() const;

    LockId lock() const { return lock_; }
    const holder::Holder& holder() const { return holder_; }
    bool job_runs() const { return job_runs_; }
    /// Empty while the wrapper asks for the lock.
    std::optional<events::AcquireOutcome> outcome() const { return outcome_; }
    FencingToken token() const { return token_; }

private:
    struct Connection {
        holder::CallId call;
        Verb verb;
        sim::ProcessId server;
        LocalTime timeout;
    };

    void send(const holder::Call& call);
    void finish(node::CallId id, const holder::Answer& answer);
    void hang_up(node::CallId id);
    void carry_out();
    void begin_ask();
    void start_job();
    void move_deadline();
    void stop_job();
    void judge_close() const;
    void lose(events::LossReason reason);
    void report(const events::Event& event) { scene_.claims.emit(process_.id(), lock_, event); }

    sim::Process& process_;
    Scene& scene_;
    const LockId lock_;
    const std::string client_;
    const Lost lost_;
    const LocalTime began_;
    const std::size_t first_server_;
    holder::Holder holder_;
    holder::Effects effects_;
    std::map<node::CallId, Connection> connections_;
    LocalTime interrupt_at_ = LocalTime::never();

    Call acquire_;             ///< the current one; its key is empty until it is first sent
    std::vector<AskId> asks_;  ///< one for each session
    std::optional<events::AcquireOutcome> outcome_;
    FencingToken token_;
    SessionId number_;  ///< of the grant, in events
    bool job_runs_ = false;
    LocalTime deadline_;
    sim::SimTime ended_ = sim::SimTime::never();
};

}  // namespace lockstep::services::lockstepd
