// Leads a client to one of its messages, and delays or loses it.
#include "extras/real/live/situations/beliefs.hpp"
#include "extras/real/live/situations/scripts.hpp"

#include <algorithm>
#include <cstdint>

namespace lockstep::real::live {
namespace {

/// Enough for a message that was sent to reach the line.
constexpr Duration time_in_flight = milliseconds(30);

/// Makes client a go through the phase. Returns when the trap has caught its message, or when that
/// cannot happen any more.
void run_into(Stage& stage, const Trap& trap, Phase phase) {
    Client& a = stage.client(0);
    const Setup& setup = stage.setup();
    const auto caught = [&] { return a.line().caught_at().has_value(); };
    if (phase != Phase::Acquire) {
        stage.take(a);
        if (phase == Phase::Release) stage.queue(stage.client(1));
        a.hush(never);
        stage.wait([&] { return !a.open_call(); }, setup.patience);
        if (!a.holds() || stage.client(1).grants() > 0)
            throw Curtain{{Outcome::DidNotHit, "client-a did not hold the lock until the fault"}};
    }
    a.line().set(trap);
    switch (phase) {
        case Phase::Acquire:
            a.acquire();
            if (!stage.wait([&] { return caught() || !a.wants(); }, setup.patience)) stage.take(a);
            break;
        case Phase::Check:
            a.hush(0);
            stage.wait(caught, setup.ttl);
            break;
        case Phase::Renew:
            // Not for a whole TTL, because an adapter may renew only when it is asked.
            a.hush(stage.now() + (setup.ttl * 3 / 5).ns);
            stage.wait(caught, setup.lease * static_cast<std::int64_t>(trap.number));
            break;
        case Phase::Release:
            a.release();
            stage.wait([&] { return caught() || !a.owes_release(); }, setup.patience);
            stage.wait(caught, milliseconds(100));  // it may not wait for the reply
            break;
        case Phase::Hold:
        case Phase::Wait:
        case Phase::Handover:
        case Phase::Wake:
        case Phase::Takeover:
            break;
    }
    a.hush(0);
}

/// Lets `next` get the lock while a message of `slow` is lost or still delayed. Returns false if
/// the lock does not move.
bool move_lock(Stage& stage, Client& slow, Client& next, const Trap& trap, bool is_forced) {
    const Setup& setup = stage.setup();
    if (is_forced) {
        stage.cut(slow);
        slow.line().acknowledge();
    }
    if (next.grants() == 0) next.acquire();
    if (stage.is_granted(next, is_forced ? setup.patience : setup.past_lease())) return true;
    if (trap.loses || is_forced) return false;
    // The client has kept the lock by other messages. Its delayed one must still meet a new holder.
    if (!slow.holds() || !stage.wait([&] { return !slow.open_call(); }, time_to_notice))
        return false;
    slow.release();
    return stage.is_granted(next, setup.past_lease());
}

Verdict unmoved_by_delay(Stage& stage, bool is_forced) {
    if (!scripts::has_lease(stage))
        return {Outcome::Blocks, "no lease: the others waited for the whole delay"};
    stage.trace().needs_force = !is_forced;
    return {Outcome::DidNotHit, "the lock never moved during the delay"};
}

/// The end of a trial in which `slow` has or is about to get the lock when its message is caught.
Verdict overtake(Stage& stage, Client& slow, Client& next, const Trap& trap, Phase phase,
                 bool is_forced) {
    const Setup& setup = stage.setup();
    const bool is_release = phase == Phase::Release;
    const bool moved = move_lock(stage, slow, next, trap, is_forced);
    // A release that was repeated at once may have come before the next grant, and done no harm.
    if (moved && is_release && trap.loses && trap.direction == Direction::Reply && !is_forced)
        stage.trace().needs_force = slow.line().messages(Direction::Request) > trap.number;
    // The delay goes on, so that a holder that waits for its renewal shows whether it knows.
    // With renewals, wait for more than a lease. If those of `next` are broken, it loses the lock
    // before the late message arrives, so that message does not get the blame.
    if (moved)
        stage.wait([&] { return !slow.holds(); },
                   setup.renews ? std::max(setup.lease, time_to_notice) + milliseconds(300)
                                : std::max(setup.ttl, time_to_notice) / 4);
    if (moved && is_release) {
        stage.client(2).acquire();
        stage.trace().stale_release = stage.now();
    }
    stage.heal();
    if (moved) {
        // Now the slow client gets its late answer, or repeats its request, while the next holds.
        const bool is_lost =
            stage.wait([&] { return !next.holds(); }, is_release ? setup.ttl : time_to_notice);
        // Before b releases, c shows whether the lock is really gone.
        if (is_lost && is_release) stage.is_granted(stage.client(2), setup.ttl);
        if (slow.holds() && slow.hold().granted < next.hold().granted) stage.observe(slow);
    }
    stage.finish();
    return moved || trap.loses ? Verdict{} : unmoved_by_delay(stage, is_forced);
}

/// Disturbs a message with which b asks for the lock that a holds.
Verdict disturb_attempt(Stage& stage, const Trap& trap, Phase phase, bool is_forced) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    const Setup& setup = stage.setup();
    if (!a.holds()) return {Outcome::DidNotHit, "client-a did not hold the lock until the fault"};
    Verdict verdict;
    if (phase == Phase::Wait && !trap.loses) {
        // The message arrives after a lease, and if possible, when the lock has another holder.
        Client& c = stage.client(2);
        if (setup.renews) c.acquire();
        scripts::outlast_lease(stage, a);
        if (c.grants() == 0) c.acquire();
        stage.release(a);
        if (!move_lock(stage, b, c, trap, is_forced)) verdict = unmoved_by_delay(stage, is_forced);
        stage.heal();
        stage.is_granted(b, time_to_notice);
    } else if (trap.loses) {
        if (phase == Phase::Wait)
            stage.is_granted(b, std::min(time_to_notice, setup.ttl / 2));
        else
            stage.cut(b);  // the release comes while b cannot hear of it
        // The lost message may have made an entry, which b no longer knows as its own.
        verdict = scripts::hand_over(stage, a, 2);
    } else {
        const std::size_t requests = b.line().messages(Direction::Request);
        stage.release(a);
        stage.dwell(milliseconds(50));  // an adapter may answer before the release is carried out
        const bool has_moved_on = b.line().messages(Direction::Request) > requests;
        verdict = scripts::hand_over(stage, a, has_moved_on ? 1 : 0);
    }
    stage.finish();
    return scripts::unless_lost(stage, verdict);
}

/// Sets the trap for b, and lets a release. Meanwhile b stands still, because a poll that overtakes
/// the release is refused, and would take the place of the message that is to be disturbed. Ends
/// the situation if that may have happened all the same.
void release_into_trap(Stage& stage, const Trap& trap) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    Line& line = b.line();
    const Duration ttl = stage.setup().ttl;
    const auto replies = [&] { return line.messages(Direction::Reply); };
    stage.settle(a);
    line.count_anew();
    stage.wait([&] { return !b.open_call(); }, b.refusals() > 0 ? ttl / 8 : time_in_flight);
    b.pause();
    stage.dwell(time_in_flight);
    // Some requests have no reply, such as a farewell. Only a real server may just be slow.
    if (!stage.wait([&] { return replies() >= line.messages(Direction::Request); }, ttl / 4) &&
        b.open_call() && !stage.setup().is_simulated)
        throw Curtain{{Outcome::DidNotHit, "a request of client-b was under way at the release"}};
    if (!a.holds() || !b.wants())
        throw Curtain{{Outcome::DidNotHit, "client-a did not hold the lock until the fault"}};
    line.set(trap);
    const std::uint64_t bytes = a.bytes_sent();
    a.release();
    // What b gets unasked is the news of the release. A longer pause could cost b its session.
    stage.wait([&] { return replies() > 0 || !a.owes_release(); }, ttl / 3);
    // An adapter may answer before the release is carried out.
    stage.wait([&] { return replies() > 0; }, milliseconds(50));
    b.resume();
    const auto is_sent = [&] { return a.bytes_sent() > bytes || !a.owes_release(); };
    if (stage.setup().servers() > 0 && replies() == 0 && !is_sent()) {
        stage.wait(is_sent, stage.setup().patience);
        if (is_sent() && line.messages(Direction::Request) > 0 && line.caught_at())
            throw Curtain{{Outcome::DidNotHit, "client-b asked again before the release was sent"}};
    }
    // A client that has stopped at a file may be in the way of the release.
    if (stage.setup().servers() > 0) stage.release(a);
}

/// Makes client b go through the phase, as run_into() does for a.
void wait_into(Stage& stage, const Trap& trap, Phase phase) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    const Setup& setup = stage.setup();
    const auto caught = [&] { return b.line().caught_at().has_value(); };
    if (phase == Phase::Wake) {
        scripts::hold_and_wait(stage);
        release_into_trap(stage, trap);
    } else {
        stage.take(a);
        stage.settle(a);
        if (phase == Phase::Takeover) {
            stage.kill_all(a);
            stage.dwell(setup.lease * 5 / 4);
        }
        b.line().set(trap);
        stage.queue(b, [&] { return caught() || !b.wants(); });
    }
    if (phase == Phase::Wake || phase == Phase::Takeover)
        stage.wait([&] { return caught() || !b.wants(); }, setup.patience);
    else
        stage.wait(caught, setup.renews ? setup.ttl : setup.ttl / 4);
}

}  // namespace

Client& scripts::reach_step(Stage& stage, const Trap& trap, Phase phase) {
    if (phase == Phase::Hold && trap.number == 1) {
        scripts::hold_and_wait(stage);
        return stage.client(0);
    }
    const bool is_waiter = Target{phase}.is_of_waiter();
    (is_waiter ? wait_into : run_into)(stage, trap, phase);
    Client& client = stage.client(is_waiter ? 1 : 0);
    if (!client.line().caught_at()) throw Curtain{{Outcome::NoSuchMessage}};
    // The engine has stopped it at its file. Now Stage::heal() will let it go on.
    if (stage.setup().servers() == 0) client.pause();
    return client;
}

Verdict scripts::disturb_message(Stage& stage, Trap trap, const Target& target, bool is_forced) {
    trap.number = target.number;
    trap.delays_retry = trap.loses && is_forced;
    const Phase phase = target.phase;
    Client& slow = scripts::reach_step(stage, trap, phase);
    stage.record_trap(slow, trap);
    if (phase == Phase::Wait || phase == Phase::Handover)
        return disturb_attempt(stage, trap, phase, is_forced);
    if (phase == Phase::Wake && trap.loses) return scripts::hand_over(stage, stage.client(0), 2);
    // An adapter that renews when it is asked has no time to spare after run_into() has hushed it.
    const bool has_time =
        (phase == Phase::Check || phase == Phase::Renew) && !is_forced &&
        !slow.hold().confirmations.empty() &&
        Duration{stage.trace().faults.back().from - slow.hold().confirmations.back().asked} <
            stage.setup().ttl * 3 / 5;
    Verdict verdict =
        overtake(stage, slow, stage.client(slow.number() + 1), trap, phase, is_forced);
    if (has_time)
        verdict = scripts::with_survival(stage, verdict,
                                         trap.loses ? "one lost renewal" : "one hanging renewal");
    return verdict;
}

}  // namespace lockstep::real::live
