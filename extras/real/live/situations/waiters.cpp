// The scripts that disturb a waiter, or have several.
#include "extras/real/live/situations/beliefs.hpp"
#include "extras/real/live/situations/scripts.hpp"

#include <algorithm>

namespace lockstep::real::live::scripts {
namespace {

/// Lets a hold the lock, and b and then c wait for it.
void hold_and_two_wait(Stage& stage) {
    hold_and_wait(stage);
    stage.queue(stage.client(2));
    if (!stage.client(0).holds() || stage.grant_after(stage.client(0)) != nullptr)
        throw Curtain{{Outcome::DidNotHit, "client-a did not hold the lock until the fault"}};
}

}  // namespace

Verdict waiter_leaves(Stage& stage, Leaving how) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    hold_and_two_wait(stage);
    const bool needed_signal = how == Leaving::GivesUp && !give_up(stage, b);
    if (how == Leaving::Dies) stage.kill_all(b);
    if (how == Leaving::Expires) {
        // A wrapper that gives up at once has no process between its attempts.
        stage.wait([&] { return b.open_call().has_value(); }, stage.setup().patience);
        stage.pause(b);
    }
    outlast_lease(stage, a);
    stage.heal();
    // When b finds its entry gone, it must not take that for a grant.
    if (how == Leaving::Expires && a.holds()) stage.is_granted(b, time_to_notice);
    Verdict verdict = hand_over(stage, a, 1);
    if (needed_signal && !stage.setup().is_wrapper)
        verdict.text += "; ended by SIGTERM, as it ignores LOCK_WAIT_MS";
    if (how != Leaving::GivesUp && !stage.setup().renews && has_lease(stage))
        verdict.add({Outcome::NotTested, "the holder's one lease ends before the waiter's entry"});
    stage.finish();
    return unless_lost(stage, verdict);
}

Verdict pause_waiter(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    Client& c = stage.client(2);
    hold_and_wait(stage);
    // A wrapper that gives up at once has no process between its attempts.
    stage.wait([&] { return b.open_call().has_value(); }, stage.setup().patience);
    stage.pause(b);
    const Time paused = stage.now();
    const auto outlast_pause = [&] {
        stage.dwell({paused + (stage.setup().lease * 5 / 4).ns - stage.now()});
    };
    stage.dwell(time_under_way * 2);  // so the pause cannot have caught a grant on its way
    if (stage.setup().renews) stage.queue(c);
    stage.release(a);
    if (!stage.setup().renews) {
        // The one lease of c must not be over before the pause.
        outlast_pause();
        c.acquire();
    }
    const bool moved = stage.is_granted(c, longest_takeover(stage));
    if (moved) outlast_pause();
    const bool is_contested = c.holds();
    stage.heal();
    if (moved) stage.is_granted(b, std::max(stage.setup().ttl, time_to_notice * 2));
    stage.finish();
    if (!moved) return without_takeover(stage, "pause");
    if (!is_contested)
        return {Outcome::DidNotHit, "client-c lost the lock before the pause was over"};
    return {Outcome::Passed, "did not take the lock of the client that overtook it"};
}

Verdict reset_waiter(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    hold_and_wait(stage);
    if (!stage.reset(b)) return {Outcome::DidNotHit, "client-b had no connection to reset"};
    // The release comes while b cannot hear of it.
    stage.cut(b);
    // A library that takes the error for a grant must get to say so while a still holds the lock.
    stage.is_granted(b, std::min(time_to_notice, stage.setup().ttl / 4));
    stage.release(a);
    stage.finish();
    return {Outcome::Passed, b.grants() > 0 ? "got the lock afterwards" : "reported the error"};
}

Verdict two_waiters(Stage& stage) {
    Client& a = stage.client(0);
    hold_and_two_wait(stage);
    stage.kill_all(a);
    if (!stage.wait([&] { return stage.grant_after(a) != nullptr; }, stage.setup().patience))
        return still_taken(stage);
    // Both have found the dead holder's entry. The slower one must not remove that of the faster.
    stage.dwell(std::min(time_to_notice, stage.setup().ttl / 3));
    stage.finish();
    return unless_lost(stage, {Outcome::Passed, "one waiter after the other got the lock"});
}

Verdict reader_leaves(Stage& stage, bool dies) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    stage.take(a);
    b.acquire();
    if (!stage.is_granted(b, stage.setup().patience) || !a.holds())
        return {Outcome::Stuck, "a second reader did not get the lock beside the first one",
                b.last_lines()};
    stage.queue(stage.client(2));
    if (dies)
        stage.kill_all(a);
    else
        stage.release(a);
    outlast_lease(stage, b);
    const Verdict verdict = hand_over(stage, b, 1);
    stage.finish();
    return unless_lost(stage, verdict);
}

}  // namespace lockstep::real::live::scripts
