#pragma once

#include "properties/facts/context.hpp"
#include "properties/facts/run_state.hpp"

namespace lockstep::kinds {
inline const ViolationKind healthy_holder_lost{Live5, "healthy-holder-lost", {.fits_topic = true}};
inline const ViolationKind holder_interrupted{Live5, "holder-interrupted", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// The part of LIVE-5 that workload.must_survive asks for: a healthy holder keeps its lock,
/// whatever happens to the service and the network. With workload.no_interruptions, so does a
/// paused holder.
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
        if (!hold.is_interrupted_at(side)) return;
        // The loss may come a lease after the pause that has caused it.
        const bool is_healthy = state_.is_healthy(hold.client, stamp.at, context_.setup.ttl);
        if (!is_healthy && !context_.setup.no_interruptions) return;
        context_.ledger.violated(
            is_healthy ? kinds::healthy_holder_lost : kinds::holder_interrupted, stamp, [&] {
                return fmt::format(
                    "client {} lost lock {} at {}, {}; it had held the lock since {}",
                    context_.name(hold.client, hold.session), context_.name(hold.lock),
                    say(stamp.at),
                    is_healthy ? "although its own process was healthy"
                               : "which workload.no_interruptions forbids",
                    say(hold.began().at));
            });
    }

    Context& context_;
    RunState state_;
};

}  // namespace lockstep::properties
