// The scripts that aim a release at the library's own timers. Each measures its timer in a calm
// round first.
#include "core/base/format.hpp"
#include "extras/real/live/situations/judge.hpp"
#include "extras/real/live/situations/meetings.hpp"
#include "extras/real/live/situations/scripts.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::real::live::scripts {
namespace {

using Order = ReleaseAtRenewal::Order;

/// Later messages of a renewal or a wake-up mostly repeat these with further servers.
constexpr std::size_t most_steps_met = 3;
/// The server decides such a race by chance.
constexpr std::size_t races_in_server = 8;

/// Returns when the holder has released, whether the meeting took place or not.
void attend(Stage& stage, Meeting& meeting, Client& holder) {
    while (!meeting.is_over()) {
        if (meeting.is_time_to_release(stage.now())) holder.release();
        if (!meeting.is_over()) stage.turn(meeting.next_time());
    }
    stage.release(holder);
}

void take_again(Stage& stage, Client& client) {
    client.acquire();
    stage.await_grant(client);
}

/// `calm` reports a release that never frees the lock.
Verdict take_freed(Stage& stage, Client& holder, Client& next) {
    Verdict verdict = take_after_release(stage, holder, next);
    verdict.is_race = is_failure(verdict.outcome);
    return stage.setup().frees_nothing ? Verdict{} : verdict;
}

/// Looks for what a renewal may do after the release of a: take the lock again at once, or go on
/// until its next turn.
Verdict watch_old_timer(Stage& stage, Duration period) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    Verdict verdict = take_freed(stage, a, b);
    stage.release(b);
    stage.dwell({a.hold().ended + (period * 9 / 8).ns - stage.now()});
    verdict.add(take_freed(stage, a, b));
    stage.release(b);
    stage.dwell(milliseconds(100));  // for a `lost` that belongs to this release
    verdict.add(judge_late_losses(stage.trace(), stage.setup()));
    return unless_lost(stage, verdict);
}

/// Returns the time at which the waiter was asked. It is not asked again.
Time ask_once(Stage& stage, Client& waiter) {
    waiter.acquire();
    const Time wanted = stage.now();
    stage.wait([&] { return !waiter.wants() || waiter.last_acquire() > wanted; },
               stage.setup().patience);
    waiter.stop_acquiring();
    return waiter.last_acquire();
}

/// One wait of b for the lock of a. Times count from the start of that wait.
struct Round {
    Duration release;
    Duration arrival;
    std::size_t step = 1;
    bool has_second_waiter = false;
    Duration hold = {};  ///< see GrantAtTimeout::Timing
    /// No reply is delayed. The server stands still from the release until `arrival`, so it learns
    /// of the release and of its own timeout at once.
    bool stalls_server = false;
};

struct RoundResult {
    Verdict verdict;
    bool has_met = false;
    bool was_granted = false;
    Duration held;  ///< for how long the reply was delayed
};

/// Returns false if the wait of b was over before.
bool release_to_stalled_server(Stage& stage, Time release, Time end) {
    stage.dwell({release - stage.now()});
    const bool is_waiting = stage.client(1).open_call().has_value();
    stage.stall_servers(true);
    stage.client(0).release();
    stage.dwell({end - stage.now()});
    stage.stall_servers(false);
    stage.release(stage.client(0));
    return is_waiting;
}

RoundResult play_round(Stage& stage, const Round& round) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    if (round.has_second_waiter) stage.newcomer();
    take_again(stage, a);
    const Time asked = ask_once(stage, b);
    GrantAtTimeout meeting(
        b, stage.setup(),
        {asked + round.release.ns, asked + round.arrival.ns, round.step, round.hold});
    if (round.has_second_waiter) {
        stage.dwell(round.release / 3);
        stage.newcomer().acquire();
    }
    bool has_met = false;
    if (round.stalls_server)
        has_met =
            release_to_stalled_server(stage, asked + round.release.ns, asked + round.arrival.ns);
    else
        attend(stage, meeting, a);
    // A waiter that does not answer now is like any other that has to get the lock.
    if (!stage.wait([&] { return !b.open_call(); }, stage.setup().patience)) take_again(stage, b);
    RoundResult result{{},
                       has_met || meeting.has_met(),
                       b.owes_release(),
                       round.stalls_server ? round.arrival - round.release : meeting.held()};
    if (result.was_granted) {
        // The timeout may still fire, and remove the entry of the new holder.
        if (!round.has_second_waiter) stage.queue(a);
    } else if (round.has_second_waiter) {
        result.verdict = hand_over(stage, a, 0);
    } else {
        result.verdict = take_freed(stage, a, a);
    }
    stage.finish();
    return result;
}

/// Plays the round with each step of the waiter. Adds the meetings to `met`.
Verdict play_steps(Stage& stage, Round round, Duration wait, std::size_t& met) {
    for (; round.step <= (round.stalls_server ? 1 : most_steps_met); ++round.step) {
        const RoundResult result = play_round(stage, round);
        if (!result.has_met && !is_failure(result.verdict.outcome)) break;
        ++met;
        if (!is_failure(result.verdict.outcome)) continue;
        // The control: if the delay alone spoils an acquire, the library has taken it for a fault.
        const Duration latest = wait / 4 + (round.arrival - round.release) * 2;
        const RoundResult control =
            play_round(stage, {wait / 4, latest, round.step, false, result.held});
        if (result.has_met && control.has_met && !control.was_granted) {
            stage.trace().caveats = {
                "a reply that was a little late made an acquire fail, and left the lock taken"};
            continue;
        }
        Verdict verdict = result.verdict;
        verdict.text = "client-b ran out of time just as the lock became free; " + verdict.text;
        verdict.cause =
            result.has_met && control.was_granted ? Cause::GrantAtTimeout : Cause::Unknown;
        return verdict;
    }
    return {};
}

}  // namespace

Verdict release_at_renewal(Stage& stage) {
    constexpr std::array<std::pair<Order, const char*>, 3> orders{{
        {Order::BeforeRequest, "the release overtook a renewal"},
        {Order::BeforeReply, "the release came before the reply to a renewal"},
        {Order::RenewalInRelease, "a renewal was due during the release"},
    }};
    Client& a = stage.client(0);
    const Setup& setup = stage.setup();
    stage.take(a);
    if (setup.renews) stage.settle(a);
    ReleaseAtRenewal calm(a, setup, Order::Apart, 1, {}, stage.now());
    attend(stage, calm, a);
    const Duration period = calm.period();
    const bool has_timer = period != Duration{};
    if (Verdict verdict = watch_old_timer(stage, has_timer ? period : setup.lease);
        is_failure(verdict.outcome))
        return verdict;
    if (!has_timer) return {Outcome::Passed, "the holder has no timer that sends renewals"};
    std::size_t met = 0;
    for (const auto& [order, what] : orders)
        for (std::size_t step = 1; step <= most_steps_met; ++step) {
            take_again(stage, a);
            ReleaseAtRenewal meeting(a, setup, order, step, period, stage.now());
            attend(stage, meeting, a);
            if (!meeting.has_met()) break;
            ++met;
            Verdict verdict = watch_old_timer(stage, period);
            if (!is_failure(verdict.outcome)) continue;
            verdict.text = fmt::format("{}; {}", what, verdict.text);
            if (verdict.cause != Cause::LossAfterRelease) verdict.cause = Cause::RenewalAtRelease;
            return verdict;
        }
    if (met == 0) return {Outcome::NotTested, "no release met a renewal"};
    return unless_lost(stage, {Outcome::Passed, fmt::format("{} releases met a renewal", met)});
}

Verdict grant_at_timeout(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    const Setup& setup = stage.setup();
    const Time began = stage.now();
    stage.take(a);
    const Duration without_wait{a.hold().granted - began};
    const Time asked = ask_once(stage, b);
    // A library may ignore LOCK_WAIT_MS, and have a limit of its own.
    stage.wait([&] { return !b.open_call() || !a.holds(); },
               std::min(setup.patience, std::max(setup.ttl * 2, seconds(11))));
    const Duration wait{stage.now() - asked};
    if (b.open_call() || b.owes_release()) {
        b.acquire();
        stage.finish();
        return {Outcome::NotTested, "acquire does not end after LOCK_WAIT_MS"};
    }
    Verdict calm = take_freed(stage, a, a);
    stage.release(a);
    if (wait < std::min(GrantAtTimeout::short_lead * 4, without_wait * 2 + milliseconds(10)))
        return {Outcome::Passed, "acquire does not wait"};
    if (is_failure(calm.outcome)) {
        calm.text = "client-b had run out of time; " + calm.text;
        calm.cause = Cause::Unknown;
        // As in `waiter-gives-up`, a waiter may leave its entry to expire.
        return setup.max_idle ? calm : Verdict{Outcome::NotTested, calm.text};
    }
    const Duration late = wait + GrantAtTimeout::lag;
    const Duration soon = wait - std::min(GrantAtTimeout::short_lead, wait / 4);
    const Duration early = wait - GrantAtTimeout::long_lead(setup, wait);
    std::size_t met = 0;
    for (const Round& round : {Round{soon, late}, Round{early, late}, Round{soon, late, 1, true},
                               Round{early, wait - milliseconds(3)}}) {
        if (Verdict verdict = play_steps(stage, round, wait, met); is_failure(verdict.outcome))
            return verdict;
        if (wait > setup.ttl * 2 && met > 0) break;  // each round takes that long
    }
    // A server with sessions times the wait itself, in another process or thread than the release.
    const bool may_race = setup.servers() == 1 && setup.expiry != Expiry::Lease;
    for (std::size_t i = 0; may_race && i < (wait > setup.ttl * 2 ? 1 : races_in_server); ++i)
        if (Verdict verdict = play_steps(stage, {early, late, 1, false, {}, true}, wait, met);
            is_failure(verdict.outcome))
            return verdict;
    if (met == 0) return {Outcome::NotTested, "no reply met the end of a wait"};
    return unless_lost(
        stage, {Outcome::Passed,
                fmt::format("{} replies met the end of a wait of {}", met, rough_text(wait))});
}

}  // namespace lockstep::real::live::scripts
