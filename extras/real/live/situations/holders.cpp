// The scripts that disturb a holder.
#include "core/base/format.hpp"
#include "extras/real/live/situations/scripts.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::live::scripts {
namespace {

/// libfaketime misses direct system calls, so that one process may see two clocks. Its requests
/// then time out, even those for a lock that nobody has ever held.
void try_faked_clock(Stage& stage, Client& faked, Client& other) {
    faked.acquire();
    if (!stage.is_granted(faked, stage.setup().patience) && !faked.error().empty())
        throw Curtain{
            {Outcome::NotTested,
             "even a new lock gives errors, because of the clock or of libfaketime; add --simulate",
             faked.last_lines()}};
    stage.await_grant(faked);
    stage.release(faked);
    other.acquire();
    stage.await_grant(other);
}

}  // namespace

Verdict calm(Stage& stage) {
    stage.take(stage.client(0));
    Duration slowest;
    for (const std::size_t giver : {0U, 1U}) {
        Client& from = stage.client(giver);
        Client& to = stage.client(1 - giver);
        if (to.is_gone()) break;
        stage.queue(to);
        stage.release(from);
        stage.await_grant(to);
        slowest = std::max(slowest, {to.hold().granted - from.hold().ended});
    }
    const bool is_slow = slowest > stage.setup().max_idle.value_or(slowest);
    Verdict verdict{is_slow ? Outcome::LeftUnused : Outcome::Passed,
                    "the lock moved within " + rough_text(slowest)};
    // A slow hand-over may come from rare polls, or from a release that frees nothing.
    if (!stage.client(0).is_gone() && !stage.client(1).is_gone())
        verdict.add(take_after_release(stage, stage.client(0), stage.client(1)));
    for (const std::size_t number : {0U, 1U}) stage.release(stage.client(number));
    return unless_lost(stage, verdict);
}

Verdict long_hold(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    stage.take(a);
    stage.queue(b);
    const Duration span = std::max(stage.setup().ttl * 3, stage.setup().past_lease());
    stage.wait([&] { return !a.holds() || !b.wants(); }, span);
    const Time over = stage.now();
    if (!stage.wait([&] { return !a.holds() || a.confirmed_since(over); }, stage.setup().patience))
        return {Outcome::LostWithoutNeed, "client-a stopped confirming the lock, without any fault",
                a.last_lines()};
    stage.release(a);
    stage.await_grant(b);
    if (const Duration idle{b.hold().granted - a.hold().ended};
        a.hold().ending == Hold::Ending::Released && idle > stage.setup().max_idle.value_or(idle))
        return {Outcome::LeftUnused, "the lock moved within " + rough_text(idle)};
    // A lease that is counted from the start of the wait is over by now.
    stage.wait([&] { return !b.holds(); }, stage.setup().ttl / 2);
    stage.release(b);
    // Afterwards, a asks again. By then, all that it remembers of its grant has expired.
    stage.dwell({a.hold().ended + (stage.setup().lease * 5 / 4).ns - stage.now()});
    if (!stage.setup().renews && a.hold().ending == Hold::Ending::Told)
        return unless_lost(
            stage, {Outcome::Passed,
                    "stopped by itself after " + rough_text({a.hold().ended - a.hold().granted})});
    return unless_lost(stage, {Outcome::Passed, "held and waited for " + rough_text(span)});
}

Verdict pause_holder(Stage& stage, bool is_free_again) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    hold_and_wait(stage);
    stage.pause(a);
    const bool moved = stage.is_granted(b, longest_takeover(stage));
    if (moved && is_free_again) stage.release(b);
    stage.heal();
    if (moved) stage.observe(a);
    // If an overdue renewal of a has replaced the entry of b, the next renewal of b shows that.
    if (moved) stage.wait([&] { return !b.holds(); }, stage.setup().ttl * 3 / 4);
    stage.finish();
    return moved ? passed_by_holder(stage) : without_takeover(stage, "pause");
}

Verdict late_release(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    hold_and_wait(stage);
    stage.wait([&] { return !a.open_call(); }, stage.setup().patience);
    stage.pause(a);
    const bool moved = stage.is_granted(b, longest_takeover(stage));
    if (moved) {
        // The word waits in the pipe, so the library gets it before it has noticed anything.
        a.release();
        a.ask();
        stage.trace().stale_release = stage.now();
        stage.heal();
        // A client that asks rarely must not ask too early.
        stage.wait([&] { return !a.owes_release(); }, stage.setup().ttl / 8);
        stage.client(2).acquire();
        stage.release(a);
        // Before b releases, c shows whether the lock is really gone.
        if (stage.wait([&] { return !b.holds(); }, stage.setup().ttl))
            stage.is_granted(stage.client(2), stage.setup().ttl);
    }
    stage.finish();
    return moved ? Verdict{Outcome::Passed, "the next holder still held its lock"}
                 : without_takeover(stage, "pause");
}

Verdict cut_holder(Stage& stage, std::size_t first_server) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    hold_and_wait(stage);
    stage.cut(a, first_server);
    bool moved = stage.is_granted(b, longest_takeover(stage));
    const bool server_gives_up = !moved && !has_lease(stage);
    a.line().acknowledge();
    if (server_gives_up) {
        // The server sees no cut. In a real one, its TCP keepalives would end the session.
        a.line().abandon();
        stage.await_grant(b);
        moved = true;
    }
    if (moved) stage.observe(a);
    stage.heal();
    if (moved) stage.observe(a);
    stage.finish();
    if (!moved) return without_takeover(stage, "cut");
    Verdict verdict = passed_by_holder(stage);
    if (server_gives_up)
        stage.trace().caveats.emplace_back(
            "no lease: all wait until the server drops the connection");
    return verdict;
}

Verdict stall_holder(Stage& stage) {
    Client& a = stage.client(0);
    const Setup& setup = stage.setup();
    hold_and_wait(stage);
    // The odd rest between two stalls lets them meet the renewals at different moments.
    for (const bool cuts : {false, true, true, false, true}) {
        if (cuts && setup.servers() > 0)
            stage.cut(a);
        else
            stage.pause(a);
        a.line().acknowledge();
        stage.dwell(setup.ttl / 5);
        stage.heal();
        if (stage.is_granted(stage.client(1), setup.ttl * 4 / 7)) stage.observe(a);
        if (!a.holds() || !stage.client(1).wants()) break;
    }
    stage.finish();
    return with_survival(stage, passed_by_holder(stage), "a stall of a fifth of the TTL");
}

Verdict kill_holder(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    hold_and_wait(stage);
    stage.kill(a);
    const Time killed = stage.now();
    // As with flock(1), the job may have inherited the lock.
    const bool job_keeps_lock = !stage.is_granted(b, stage.setup().patience) && a.holds();
    if (job_keeps_lock) stage.release(a);
    if (job_keeps_lock) stage.await_grant(b);
    if (b.wants()) return still_taken(stage);
    const Duration takeover{b.hold().granted - killed};
    stage.observe(a);
    stage.finish();
    return {Outcome::Passed, job_keeps_lock ? "the job held the lock until it ended"
                                            : "the next grant came after " + rough_text(takeover)};
}

Verdict reset_holder(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    hold_and_wait(stage);
    if (!stage.reset(a)) return {Outcome::DidNotHit, "client-a had no connection to reset"};
    if (stage.is_granted(b, stage.setup().lease * 3 / 2 + seconds(1))) stage.observe(a);
    stage.finish();
    return with_survival(stage, passed_by_holder(stage), "one reset");
}

Verdict wrong_clock(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    const Setup& setup = stage.setup();
    if (!setup.is_simulated) try_faked_clock(stage, b, a);
    // The client with the wrong clock waits, holds and dies.
    hold_and_wait(stage);
    stage.release(a);
    stage.await_grant(b);
    if (std::string why = b.why_clock_is_right(); !why.empty())
        return {Outcome::NotTested, std::move(why)};
    stage.queue(a);
    outlast_lease(stage, b);
    if (!a.wants()) stage.release(b);
    Verdict verdict = unless_lost(stage, {Outcome::Passed, "waited, held and died"});
    stage.kill_all(b);
    if (!stage.is_granted(a, setup.patience)) return still_taken(stage);
    stage.finish();
    return verdict;
}

}  // namespace lockstep::real::live::scripts
