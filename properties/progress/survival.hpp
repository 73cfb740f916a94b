#pragma once

#include "properties/facts/context.hpp"
#include "properties/facts/run_state.hpp"

namespace lockstep::kinds {
inline const ViolationKind healthy_holder_lost{Live5, "healthy-holder-lost", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// The part of LIVE-5 that workload.must_survive asks for: a healthy holder keeps its lock,
/// whatever happens to the service and the network.
class Survival : private RunState::Listener {
public:
    explicit Survival(Context& context) : context_(context) { state_.add(*this); }

    void on(const Stamp& stamp, const events::GrantTold& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const events::ReleaseCalled& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const events::CloseCalled& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const events::LossTold& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const events::SessionEnded& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const events::Released& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const sim::ProcessStarted& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const sim::ProcessStopped& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const sim::Paused& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const sim::Resumed& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const sim::AssumptionBroken& e) { follow(stamp, e); }

private:
    void follow(const Stamp& stamp, const auto& event) {
        if (context_.setup.must_survive) state_.on({stamp}, event);
    }
    void on_hold(const Stamp& /*stamp*/, const RunState::Hold& /*hold*/) override {
        context_.ledger.checked(PropertyId::Live5);
    }
    void on_hold_end(const Stamp& stamp, const RunState::Hold& hold, RunState::Side side) override {
        // The loss may come a lease after the pause that has caused it.
        if (!hold.is_interrupted_at(side) ||
            !state_.is_healthy(hold.client, stamp.at, context_.setup.ttl))
            return;
        context_.ledger.violated(kinds::healthy_holder_lost, stamp, [&] {
            return fmt::format(
                "client {} lost lock {} at {}, although its own process was healthy; it had "
                "held the lock since {}",
                context_.name(hold.client, hold.session), context_.name(hold.lock), say(stamp.at),
                say(hold.began().at));
        });
    }

    Context& context_;
    RunState state_;
};

}  // namespace lockstep::properties
