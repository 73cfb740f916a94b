#include "extras/real/live/situations/aftermath.hpp"

#include "core/base/format.hpp"
#include "extras/real/live/situations/beliefs.hpp"
#include "extras/real/live/situations/causes.hpp"
#include "extras/real/live/situations/scripts.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::real::live {
namespace {

/// If none of them is alive, another client that was in use takes their place.
std::vector<Client*> disturbed_clients(Stage& stage) {
    const Beliefs beliefs(stage.trace(), stage.setup());
    const std::vector<Client*> living = stage.living_clients();
    std::vector<Client*> disturbed;
    // The scripts disturb only a and b. Client c may have started after a fault of the server.
    for (Client* const client : living)
        if (client->number() < 2 && (client->role().longest_wait ||
                                     beliefs.fault_of(client->number(), 0, never) != nullptr))
            disturbed.push_back(client);
    if (disturbed.empty() && !living.empty() && living.front() != &stage.newcomer())
        disturbed.push_back(living.front());
    return disturbed;
}

/// A library finds such a connection only when it next uses it, and may then stop to be safe.
bool may_have_dead_connection(const Trace& trace) {
    return std::ranges::any_of(trace.faults, [](const Fault& fault) {
        return fault.is_of_server() || fault.kind == Fault::Kind::Reset ||
               fault.kind == Fault::Kind::Cut;
    });
}

/// Returns false if the client did not keep the lock.
bool holds_again(Stage& stage, Client& client) {
    const Setup& setup = stage.setup();
    Client& fresh = stage.newcomer();
    client.acquire();
    stage.await_grant(client);
    stage.queue(fresh);
    const Time end =
        client.hold().granted + (setup.renews ? setup.lease * 3 / 2 : setup.ttl / 4).ns;
    // With several permits, another holder may have ended, and so made room.
    const auto is_overtaken = [&] { return !fresh.wants() && setup.permits == 1; };
    stage.wait([&] { return !client.holds() || is_overtaken() || client.confirmed_since(end); },
               {end + setup.patience.ns - stage.now()});
    const bool has_kept = (!is_overtaken() && client.confirmed_since(end)) ||
                          Beliefs(stage.trace(), setup).is_spent(client.hold(), stage.now());
    stage.release(client);
    stage.await_grant(fresh);
    stage.release(fresh);
    return has_kept;
}

/// A waiter that has waited for long may ask rarely. So only a first attempt shows whether the
/// client's release still frees the lock. `calm` reports a release that never does.
Verdict releases_again(Stage& stage, Client& client) {
    const Setup& setup = stage.setup();
    Client& fresh = stage.newcomer();
    const bool lacks_server = std::ranges::any_of(stage.trace().faults, [](const Fault& fault) {
        return fault.is_of_server() && fault.to == never;
    });
    if (setup.frees_nothing || lacks_server || client.is_gone() || fresh.is_gone()) return {};
    const Hold last = client.hold();
    const bool was_slow = Duration{fresh.hold().granted - last.ended} > setup.ttl / 2;
    client.acquire();
    stage.await_grant(client);
    // Some releases fail only for a renewed grant, so hold as long as before.
    if (was_slow && setup.renews) stage.dwell({last.ended - last.granted});
    Verdict verdict = scripts::take_after_release(stage, client, fresh);
    verdict.text = "afterwards, " + verdict.text;
    const bool lacks_survey = setup.hand_over == Duration{};
    if (is_failure(verdict.outcome) && lacks_survey &&
        is_failure(scripts::take_after_release(stage, fresh, client).outcome))
        verdict = {};
    for (Client* const one : {&fresh, &client}) stage.release(*one);
    return verdict;
}

Verdict judge_client(Stage& stage, Client& client) {
    const Trace& trace = stage.trace();
    if (holds_again(stage, client)) return releases_again(stage, client);
    const auto cause = [&] { return cause_of_loss(trace, stage.setup(), client.hold()); };
    if (may_have_dead_connection(trace) &&
        (client.is_gone() ? cause() != Cause::Unrenewed : holds_again(stage, client)))
        return {};
    return lost_afterwards(trace, stage.setup(), client.hold());
}

/// Null unless the lock is unused, and a client still asks for it.
Client* stuck_waiter(Stage& stage) {
    const std::vector<Client*> living = stage.living_clients();
    const auto waiter = std::ranges::find_if(living, &Client::wants);
    return waiter == living.end() || std::ranges::any_of(living, &Client::holds) ? nullptr
                                                                                 : *waiter;
}

}  // namespace

Verdict work_again(Stage& stage) {
    Trace& trace = stage.trace();
    stage.finish();
    trace.script_ended = stage.now();
    const std::vector<Client*> disturbed = disturbed_clients(stage);
    for (Client* const client : disturbed) {
        if (stage.newcomer().is_gone() || client->is_gone()) continue;
        if (Verdict verdict = judge_client(stage, *client); is_failure(verdict.outcome))
            return verdict;
    }
    if (disturbed.empty()) {
        stage.newcomer().acquire();
        stage.await_grant(stage.newcomer());
        stage.release(stage.newcomer());
    }
    return {};
}

Verdict lost_afterwards(const Trace& trace, const Setup& setup, const Hold& hold) {
    return {Outcome::LostWithoutNeed,
            fmt::format("afterwards, {} took the lock again and lost it after {}",
                        client_name(hold.client), rough_text({hold.ended - hold.granted})),
            "", cause_of_loss(trace, setup, hold)};
}

Verdict used_client_fails(const Client& client) {
    return {Outcome::Stuck,
            fmt::format("{} was in use and cannot acquire again, while a new client can{}{}",
                        client.name(), client.error().empty() ? "" : ": ", client.error()),
            client.last_lines(), Cause::UsedClient};
}

void examine_stuck(Stage& stage, Verdict& verdict) try {
    Client* const waiter = stuck_waiter(stage);
    if (waiter == nullptr) return;
    const auto found = [&](Cause cause, const std::string& how) {
        verdict.cause = cause;
        verdict.text += how;
    };
    const Duration span = stage.setup().past_lease() + time_to_notice;
    const std::size_t refusals = waiter->refusals();
    Client& fresh = stage.start_client();
    fresh.acquire();
    if (stage.wait([&] { return !fresh.wants() || !waiter->wants(); }, span)) {
        if (!waiter->wants()) return found(Cause::Unknown, "; it came later");
        stage.release(fresh);
        if (stage.is_granted(*waiter, span))
            return found(Cause::MissedRelease, "; it woke when a new client had used the lock");
        if (waiter->refusals() == refusals && waiter->open_call())
            return found(Cause::EndlessWait,
                         "; its acquire never returned, while a new client got the lock");
        verdict = used_client_fails(*waiter);
        return;
    }
    // The attempts of the new client may leave entries, too.
    for (Client* const client : stage.living_clients())
        if (client->wants()) stage.kill_all(*client);
    Time deserted = stage.now();
    const std::vector<Client*> idle = stage.living_clients();
    stage.dwell(span);
    Client& last = stage.start_client();
    last.acquire();
    if (stage.is_granted(last, span))
        return found(Cause::WaiterBlocks, "; it became free when the waiters had been killed");
    for (Client* const client : idle) stage.kill_all(*client);
    if (!idle.empty()) deserted = stage.now();
    if (!idle.empty() && stage.is_granted(last, span * 2))
        return found(Cause::KeptAlive, "; it became free when all clients had been killed");
    // Errors do not show that the lock is taken.
    if (!last.error().empty()) return found(Cause::Unknown, "; a new client did not get it either");
    const Duration lived{stage.now() - deserted};
    found(Cause::Immortal,
          "; the lock outlived all its clients by at least " +
              rough_text(lived < seconds(1) ? lived : seconds(lived.ns / seconds(1).ns)));
} catch (const Curtain&) {
    verdict.text += "; a new client failed, too";
} catch (const FailedStart&) {
    verdict.text += "; a new client did not start";
}

}  // namespace lockstep::real::live
