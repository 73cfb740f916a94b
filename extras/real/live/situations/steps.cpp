// What several scripts do.
#include "core/base/format.hpp"
#include "extras/real/live/situations/beliefs.hpp"
#include "extras/real/live/situations/judge.hpp"
#include "extras/real/live/situations/scripts.hpp"

#include <algorithm>
#include <string_view>

namespace lockstep::real::live::scripts {

void hold_and_wait(Stage& stage) {
    Client& a = stage.client(0);
    stage.take(a);
    stage.queue(stage.client(1));
    const Time now = stage.now();
    stage.wait([&] { return !a.holds() || a.confirmed_since(now); }, stage.setup().patience);
    if (!a.confirmed_since(now) || !stage.client(1).wants())
        throw Curtain{{Outcome::DidNotHit, "client-a did not hold the lock until the fault"}};
}

bool has_lease(const Stage& stage) {
    return stage.setup().expiry != Expiry::Connection;
}

Duration longest_takeover(const Stage& stage) {
    // Even a server without leases may have a library that keeps leases in a table.
    const Setup& setup = stage.setup();
    return has_lease(stage) ? setup.patience : std::min(setup.patience, setup.session_timeout());
}

Verdict without_takeover(const Stage& stage, const char* fault) {
    const std::string span = rough_text(longest_takeover(stage));
    if (!has_lease(stage))
        return {Outcome::Blocks,
                fmt::format("no lease: the others waited for the whole {} of {}", fault, span)};
    return {Outcome::DidNotHit, fmt::format("nobody got the lock during a {} of {}", fault, span)};
}

Verdict passed_by_holder(Stage& stage) {
    stage.trace().end = stage.now();
    return {Outcome::Passed, fate_of_first_holder(stage.trace(), stage.setup())};
}

Verdict still_taken(const Stage& stage) {
    return {Outcome::Stuck, fmt::format("nobody got the lock within {} after its holder's death",
                                        rough_text(stage.setup().patience))};
}

Verdict unless_lost(Stage& stage, Verdict verdict) {
    verdict.add(judge_losses(stage.trace(), stage.setup()));
    return verdict;
}

Verdict with_survival(Stage& stage, Verdict verdict, const char* fault) {
    const Setup& setup = stage.setup();
    const Trace& trace = stage.trace();
    const Fault::Kind kind = trace.faults.front().kind;
    const bool ends_session =
        setup.lives_in_session() && (kind == Fault::Kind::Reset || kind == Fault::Kind::Loss);
    if (!setup.renews || ends_session || verdict.outcome != Outcome::Passed) return verdict;
    const Hold& hold = *std::ranges::find(trace.holds, 0U, &Hold::client);
    const Hold* const next = Beliefs(trace, setup).successor(hold);
    const bool survived =
        hold.ending == Hold::Ending::Released && (next == nullptr || next->granted > hold.ended);
    verdict.survived = survived;
    if (survived) return verdict;
    const std::string loss = fault + std::string(" cost the lock");
    verdict.text = verdict.text.empty() ? loss : loss + "; " + verdict.text;
    return verdict;
}

bool give_up(Stage& stage, Client& client) {
    client.stop_acquiring();
    const Duration longest = client.role().longest_wait.value_or(Duration{}) + milliseconds(500);
    const auto has_answered = [&] { return !client.open_call(); };
    if (stage.wait(has_answered, stage.setup().is_wrapper ? Duration{} : longest)) return true;
    stage.shut_down(client);
    return false;
}

void outlast_lease(Stage& stage, const Client& holder) {
    stage.wait([&] { return !holder.holds() || stage.grant_after(holder) != nullptr; },
               stage.setup().past_lease());
}

Verdict take_after_release(Stage& stage, Client& holder, Client& next) {
    const Setup& setup = stage.setup();
    stage.release(holder);
    const Time released = holder.hold().ended;  // `next` may be the holder itself
    stage.dwell(milliseconds(200));  // an adapter may answer before the release is carried out
    const Time asked = stage.now();
    next.acquire();
    stage.await_grant(next);
    const Duration took{next.hold().granted - asked};
    // The first grant shows what a free lock costs, such as the start of a wrapper.
    const Hold& first = stage.trace().holds.front();
    // A library may release by ending its session, after which Consul's lock delay begins.
    const bool delays = setup.server != nullptr && std::string_view(setup.server->name) == "consul";
    const Duration usual = Duration{first.granted - first.asked} +
                           std::max(setup.ttl / 2, milliseconds(500)) + seconds(delays ? 15 : 0);
    if (took <= std::max(usual, setup.max_idle.value_or(usual)) + stage.trace().stall) return {};
    return {Outcome::LeftUnused,
            fmt::format("the lock stayed taken for {} after the release of {}",
                        rough_text({next.hold().granted - released}), holder.name()),
            "", Cause::NotFreed};
}

Verdict hand_over(Stage& stage, Client& holder, std::int64_t leases) {
    const Setup& setup = stage.setup();
    stage.release(holder);
    stage.heal();
    const Time free = stage.now();
    const Hold* const next = stage.await_grant_after(holder);
    if (next == nullptr) return {Outcome::Passed, "the waiter reported the error"};
    const Duration idle{std::max<Time>(0, next->granted - free)};
    const Duration waited{std::max<Time>(0, free - stage.client(next->client).wanted_since())};
    const Duration allowed = setup.longest_idle(setup.hand_over, waited) + setup.lease * leases;
    if (idle <= allowed + stage.trace().stall)
        return {Outcome::Passed, "the lock moved within " + rough_text(idle)};
    return {Outcome::LeftUnused,
            fmt::format("{} waited {} for a free lock; the limit is {}", client_name(next->client),
                        rough_text(idle), rough_text(allowed)),
            "", leases == 0 ? Cause::MissedRelease : Cause::Unknown};
}

}  // namespace lockstep::real::live::scripts
