#pragma once

#include "properties/facts/context.hpp"
#include "properties/facts/healthy_holders.hpp"

namespace lockstep::kinds {
inline const ViolationKind healthy_holder_lost{Live5, "healthy-holder-lost", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// The part of LIVE-5 that workload.must_survive asks for: a healthy holder keeps its lock,
/// whatever happens to the service and the network.
class Survival {
public:
    explicit Survival(Context& context) : context_(context), holders_(context.setup.ttl) {}

    void on(const Stamp& stamp, const events::ReleaseCalled& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const events::CloseCalled& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const sim::ProcessStopped& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const sim::Paused& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const sim::Resumed& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const sim::AssumptionBroken& e) { follow(stamp, e); }
    void on(const Stamp& stamp, const events::GrantTold& e) {
        if (!context_.setup.must_survive) return;
        context_.ledger.checked(PropertyId::Live5);
        holders_.on(stamp, e);
    }
    void on(const Stamp& stamp, const events::LossTold& e) { judge(stamp, e); }
    void on(const Stamp& stamp, const events::SessionEnded& e) { judge(stamp, e); }
    void on(const Stamp& stamp, const events::Released& e) { judge(stamp, e); }

private:
    template <class E>
    void follow(const Stamp& stamp, const E& event) {
        if (context_.setup.must_survive) holders_.on(stamp, event);
    }
    template <class E>
    void judge(const Stamp& stamp, const E& event) {
        for (const HealthyHolders::Hold& hold : holders_.lost(stamp, event))
            context_.ledger.violated(kinds::healthy_holder_lost, stamp, [&] {
                return fmt::format(
                    "client {} lost lock {} at {}, although its own process was healthy; it had "
                    "held the lock since {}",
                    context_.name(hold.client), context_.name(hold.lock), say(stamp.at),
                    say(hold.since));
            });
    }

    Context& context_;
    HealthyHolders holders_;
};

}  // namespace lockstep::properties
