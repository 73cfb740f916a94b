// The scripts that pause or end a client right after one of its steps.
#include "extras/real/live/situations/beliefs.hpp"
#include "extras/real/live/situations/scripts.hpp"

namespace lockstep::real::live::scripts {
namespace {

/// The pause ends as soon as the next client has the lock. So a race needs no lease to end.
Verdict pause_at_step(Stage& stage, Client& client, Client& next, Phase phase) {
    const Setup& setup = stage.setup();
    stage.pause(client);
    client.line().heal();
    if (phase == Phase::Wait) {
        stage.dwell(time_under_way * 2);  // so the pause cannot have caught a grant on its way
        Client& a = stage.client(0);
        a.release();
        stage.wait([&] { return !a.owes_release(); }, setup.ttl / 4);
    }
    if (next.grants() == 0) next.acquire();
    // `holder-paused` reports that a lock without a lease blocks.
    if (!stage.is_granted(next, longest_takeover(stage)))
        return has_lease(stage) ? without_takeover(stage, "pause") : Verdict{};
    if (phase == Phase::Release) {
        stage.client(2).acquire();
        stage.trace().stale_release = stage.now();
    }
    stage.heal();
    const bool is_lost = stage.wait([&] { return !next.holds(); }, time_to_notice * 3 / 2);
    // Before b releases, c shows whether the lock is really gone.
    if (is_lost && phase == Phase::Release) stage.is_granted(stage.client(2), setup.ttl);
    stage.observe(client);
    // A release right after a check must succeed.
    const Time over = stage.now();
    stage.wait([&] { return !next.holds() || next.confirmed_since(over); }, time_to_notice);
    if (!client.owes_release()) stage.release(next);
    return {};
}

/// The client's time to wait runs out while its step is not complete. See give_up().
bool give_up_at_step(Stage& stage, Client& client, const Trap& trap) {
    if (stage.setup().servers() > 0) {
        stage.record_trap(client, trap);
    } else {
        stage.pause(client);
        client.stop_acquiring();
        stage.dwell(client.role().longest_wait.value_or(Duration{}));
        stage.heal();
    }
    return give_up(stage, client);
}

}  // namespace

Verdict strike_at_step(Stage& stage, Mishap mishap, Trap trap, const Target& target) {
    trap.number = target.number;
    Client& client = reach_step(stage, trap, target.phase);
    Client& next = stage.client(client.number() + 1);
    if (mishap == Mishap::Pause) return pause_at_step(stage, client, next, target.phase);
    if (next.grants() == 0) next.acquire();
    if (mishap == Mishap::Kill) stage.kill_all(client);
    if (mishap == Mishap::ShutDown) stage.shut_down(client);
    Verdict verdict;
    if (mishap == Mishap::GiveUp && !give_up_at_step(stage, client, trap) &&
        !stage.setup().is_wrapper)
        verdict.text = "ended by SIGTERM, as it waited longer than LOCK_WAIT_MS";
    stage.heal();
    // What the waiter has left behind must not cost the holder its lock.
    if (target.phase == Phase::Wait) outlast_lease(stage, stage.client(0));
    stage.finish();
    return unless_lost(stage, verdict);
}

}  // namespace lockstep::real::live::scripts
