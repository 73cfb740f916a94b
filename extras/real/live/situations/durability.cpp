#include "extras/real/live/situations/durability.hpp"

#include "core/base/format.hpp"
#include "extras/real/live/situations/beliefs.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace lockstep::real::live {
namespace {

/// Until when the lease must last, if its holder worked undisturbed until the pause. At whatever
/// interval a holder renews, it has done so in the second half of its first TTL.
Time sure_end_of_lease(const Setup& setup, const Hold& hold, Time pause) {
    const bool is_renewed = setup.renews && Duration{pause - hold.granted} >= setup.ttl;
    return hold.asked + (is_renewed ? setup.ttl * 7 / 5 : setup.ttl * 2 / 3).ns;
}

Verdict forgotten(const Hold& hold, const Hold& next) {
    return {Outcome::TwoHolders,
            fmt::format("after a restart, {} got the lock {} into the hold of {}",
                        client_name(next.client), rough_text({next.granted - hold.granted}),
                        client_name(hold.client)),
            "", Cause::ServerForgot};
}

/// True if the clients that fill a semaphore's other permits have kept them since this time.
bool are_other_permits_kept(Stage& stage, Time since) {
    return std::ranges::all_of(stage.clients(), [&](const Client& one) {
        return one.number() < scripted_clients || (one.holds() && one.hold().granted <= since);
    });
}

Verdict restart_beside_paused_holder(Stage& stage, Duration age) {
    const Setup& setup = stage.setup();
    const std::string question =
        std::string("whether the server forgets ") + (age > Duration{} ? "renewals" : "grants");
    const auto unanswered = [&] {
        return Verdict{Outcome::Passed, "; clients stopped, so it is unknown " + question};
    };
    const std::vector<Client*> living = stage.living_clients();
    if (living.size() < 2) return unanswered();
    Client& holder = *living.back();
    Client& next = *living[living.size() - 2];
    holder.acquire();
    stage.await_grant(holder);
    if (age > Duration{} &&
        !stage.wait([&] { return holder.confirmed_since(holder.hold().granted + age.ns); },
                    age * 2))
        return unanswered();
    const Time paused = stage.now();
    const Time sure_until = sure_end_of_lease(setup, holder.hold(), paused);
    stage.pause(holder);
    stage.restart_servers();
    next.acquire();
    if (Duration{sure_until - stage.now()} < setup.ttl / 8)
        return {Outcome::NotTested, "the restart took too long; raise --ttl to see " + question};
    if (!stage.is_granted(next, {sure_until - stage.now()}) || next.hold().granted > sure_until)
        return {};
    return are_other_permits_kept(stage, paused) ? forgotten(holder.hold(), next.hold())
                                                 : unanswered();
}

}  // namespace

Verdict restart_in_each_state(Stage& stage) {
    Verdict verdict = restart_beside_paused_holder(stage, {});
    if (verdict.outcome == Outcome::Passed && verdict.text.empty() && stage.setup().renews) {
        stage.finish();
        verdict = restart_beside_paused_holder(stage, stage.setup().ttl);
    }
    if (is_failure(verdict.outcome)) return verdict;
    // The grants that follow show whether the tokens go on.
    stage.finish();
    stage.stop_server(std::nullopt, Signal::Kill);
    stage.restart_servers();
    return verdict;
}

Verdict judge_durability(const Trace& trace, const Setup& setup) {
    if (!setup.tests_durability() || setup.permits > 1) return {};
    const Beliefs beliefs(trace, setup);
    for (const Fault& pause : trace.faults)
        for (const Hold& hold : trace.holds) {
            if (pause.kind != Fault::Kind::Pause || pause.client != hold.client ||
                pause.from < hold.granted || pause.from > hold.ended ||
                !beliefs.is_undisturbed(hold, pause.from - 1))
                continue;
            const Hold* const next = beliefs.successor(hold);
            const auto came_between = [&](Fault::Kind kind) {
                return std::ranges::any_of(trace.faults, [&](const Fault& fault) {
                    return fault.kind == kind && pause.from <= fault.from &&
                           fault.from <= next->granted;
                });
            };
            const Time end =
                std::min({sure_end_of_lease(setup, hold, pause.from), pause.to, hold.ended});
            if (next != nullptr && next->granted < end && came_between(Fault::Kind::ServerKill) &&
                !came_between(Fault::Kind::ServerClock))
                return forgotten(hold, *next);
        }
    return {};
}

}  // namespace lockstep::real::live
