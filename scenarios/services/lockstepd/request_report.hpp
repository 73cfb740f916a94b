#pragma once

#include "scenarios/services/lockstepd/calls.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/process.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::services::lockstepd {

/// Reports one request of core/holder to the properties, from its first call to the end of its
/// grant.
class RequestReport {
public:
    RequestReport(sim::Process& process, Scene& scene, LockId lock, std::string client,
                  std::optional<Duration> wait);

    /// See HolderLink::Owner::on_call.
    void on_call(Call& call);
    /// `since` is HolderLink::lease_since(), also below.
    void granted(FencingToken token, LocalTime deadline, sim::SimTime since);
    /// The request ends without a grant.
    void failed(bool busy);
    void move_deadline(LocalTime deadline, sim::SimTime since);
    bool may_act();
    /// Unless `releases`, the holder stops working but wants the lock to stay taken.
    void given_up(bool releases);
    void lost(events::LossReason reason);

    LockId lock() const { return acquire_.lock; }
    const std::string& name() const { return scene_.settings.locks[lock().value - 1]; }
    /// Empty while it asks for the lock.
    std::optional<events::AcquireOutcome> outcome() const { return outcome_; }
    FencingToken token() const { return token_; }
    /// LocalTime::never() unless it relies on the grant.
    LocalTime deadline() const { return deadline_; }
    bool holds() const { return deadline_ != LocalTime::never(); }
    const std::string& session() const { return acquire_.session; }
    /// All waits and grants that its calls have caused.
    std::vector<const Claim*> claims() const;
    /// True once none of its calls can have an effect any more.
    bool is_forgotten() const;

private:
    void begin_ask();
    void stop_relying();
    void report(const events::Event& event) { scene_.claims.emit(process_.id(), lock(), event); }

    sim::Process& process_;
    Scene& scene_;
    const LocalTime wait_end_;
    Call acquire_;             ///< the current one; it has no session until it is first sent
    std::vector<AskId> asks_;  ///< one for each key
    std::optional<events::AcquireOutcome> outcome_;
    FencingToken token_;
    SessionId number_;  ///< of the grant, in events
    LocalTime deadline_ = LocalTime::never();
};

}  // namespace lockstep::services::lockstepd
