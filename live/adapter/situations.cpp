// The scripts. In each, client a gets the lock first, and client b is the next to want it.
#include "live/adapter/situations.hpp"

#include "live/adapter/beliefs.hpp"
#include "live/adapter/judge.hpp"
#include "live/adapter/stage.hpp"
#include "live/clock.hpp"
#include <fmt/core.h>

#include <algorithm>

namespace lockstep::adapter {
namespace {

/// Lets a take the lock, and b wait for it. Ends the situation if that state does not last.
void hold_and_wait(Stage& stage) {
    Client& a = stage.client(0);
    stage.take(a);
    stage.queue(stage.client(1));
    const Time now = live::now_ns();
    stage.wait([&] { return !a.holds() || a.confirmed_since(now); }, stage.setup().patience);
    if (!a.confirmed_since(now) || !stage.client(1).wants())
        throw Curtain{{Outcome::DidNotHit, "client-a did not hold the lock until the fault"}};
}

bool has_lease(const Stage& stage) {
    return stage.setup().expiry != Expiry::Connection;
}

/// How long to wait for the lock of a silent holder. Even a server without leases may have a
/// library that keeps leases in a table.
Duration longest_takeover(const Stage& stage) {
    const Setup& setup = stage.setup();
    return has_lease(stage) ? setup.patience
                            : std::min(setup.patience, setup.lease * 2 + seconds(2));
}

Verdict without_takeover(const Stage& stage, const char* fault) {
    const std::string span = rough_text(longest_takeover(stage));
    if (!has_lease(stage))
        return {Outcome::Blocks,
                fmt::format("no lease: the others waited for the whole {} of {}", fault, span)};
    return {Outcome::DidNotHit, fmt::format("nobody got the lock during a {} of {}", fault, span)};
}

Verdict passed_by_holder(Stage& stage) {
    stage.trace().end = live::now_ns();
    return {Outcome::Passed, fate_of_first_holder(stage.trace(), stage.setup())};
}

/// For situations without faults. Returns `passed` unless a client was told of a loss.
Verdict unless_lost(Stage& stage, const std::string& passed) {
    for (const Hold& hold : stage.trace().holds)
        if (hold.ending == Hold::Ending::Told)
            return {Outcome::LostWithoutNeed,
                    fmt::format("{} lost the lock after {}, without any fault",
                                client_name(hold.client), rough_text({hold.ended - hold.granted}))};
    return {Outcome::Passed, passed};
}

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
    stage.release(stage.client(0));
    return unless_lost(stage, "the lock moved within " + rough_text(slowest));
}

Verdict long_hold(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    stage.take(a);
    stage.queue(b);
    const Duration span = std::max(stage.setup().ttl * 3, stage.setup().lease * 5 / 4 + seconds(1));
    stage.wait([&] { return !a.holds() || !b.wants(); }, span);
    const Time over = live::now_ns();
    if (!stage.wait([&] { return !a.holds() || a.confirmed_since(over); }, stage.setup().patience))
        return {Outcome::LostWithoutNeed, "client-a stopped confirming the lock, without any fault",
                a.last_lines()};
    stage.release(a);
    stage.await_grant(b);
    // A lease that is counted from the start of the wait is over by now.
    stage.wait([&] { return !b.holds(); }, stage.setup().ttl / 2);
    stage.release(b);
    return unless_lost(stage, "held and waited for " + rough_text(span));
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
    stage.finish(b);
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
        stage.client(2).acquire();
        // The word waits in the pipe, so the library gets it before it has noticed anything.
        a.release();
        a.ask();
        stage.trace().stale_release = live::now_ns();
        stage.heal();
        stage.release(a);
        // Before b releases, c shows whether the lock is really gone.
        if (stage.wait([&] { return !b.holds(); }, stage.setup().ttl))
            stage.is_granted(stage.client(2), stage.setup().ttl);
    }
    stage.finish(b);
    return moved ? Verdict{Outcome::Passed, "the next holder kept its lock"}
                 : without_takeover(stage, "pause");
}

Verdict pause_waiter(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    Client& c = stage.client(2);
    hold_and_wait(stage);
    // A wrapper that gives up at once has no process between its attempts.
    stage.wait([&] { return b.open_call().has_value(); }, stage.setup().patience);
    stage.pause(b);
    const Time paused = live::now_ns();
    stage.queue(c);
    stage.release(a);
    const bool moved = stage.is_granted(c, longest_takeover(stage));
    if (moved) stage.dwell({paused + (stage.setup().lease * 5 / 4).ns - live::now_ns()});
    const bool is_contested = c.holds();
    stage.heal();
    if (moved) stage.is_granted(b, std::max(stage.setup().ttl, time_to_notice * 2));
    stage.finish(a);
    if (!moved) return without_takeover(stage, "pause");
    if (!is_contested)
        return {Outcome::DidNotHit, "client-c lost the lock before the pause was over"};
    return {Outcome::Passed, "did not take the lock of the client that overtook it"};
}

Verdict cut_holder(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    hold_and_wait(stage);
    stage.cut(a);
    bool moved = stage.is_granted(b, longest_takeover(stage));
    const bool server_gives_up = !moved && !has_lease(stage);
    if (server_gives_up) {
        // The proxy's kernel answers TCP keepalives. In a real cut, they would end the session.
        a.proxy().abandon();
        stage.await_grant(b);
        moved = true;
    }
    if (moved) stage.observe(a);
    stage.heal();
    if (moved) stage.observe(a);
    stage.finish(b);
    if (!moved) return without_takeover(stage, "cut");
    Verdict verdict = passed_by_holder(stage);
    if (server_gives_up)
        verdict.text += "; no lease: all wait until the server drops the connection";
    return verdict;
}

Verdict kill_holder(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    hold_and_wait(stage);
    stage.kill(a);
    const Time killed = live::now_ns();
    // As with flock(1), the job may have inherited the lock.
    const bool job_keeps_lock = !stage.is_granted(b, stage.setup().patience) && a.holds();
    if (job_keeps_lock) stage.release(a);
    if (job_keeps_lock) stage.await_grant(b);
    if (b.wants())
        return {Outcome::Stuck, fmt::format("the lock was still taken {} after its holder's death",
                                            rough_text(stage.setup().patience))};
    const Duration takeover{b.hold().granted - killed};
    stage.observe(a);
    stage.finish(b);
    return {Outcome::Passed, job_keeps_lock ? "the job kept the lock until it ended"
                                            : "the next grant came after " + rough_text(takeover)};
}

Verdict reset_holder(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    hold_and_wait(stage);
    if (!stage.reset(a)) return {Outcome::DidNotHit, "client-a had no connection to reset"};
    if (stage.is_granted(b, stage.setup().lease * 3 / 2 + seconds(1))) stage.observe(a);
    stage.finish(b);
    return passed_by_holder(stage);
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
    stage.finish(a);
    return {Outcome::Passed, b.grants() > 0 ? "got the lock afterwards" : "reported the error"};
}

Verdict restart(Stage& stage) {
    const Client& a = stage.client(0);
    hold_and_wait(stage);
    stage.restart_server();
    // The old clients may never connect again.
    stage.start_clients(3);
    Client& c = stage.client(2);
    c.acquire();
    const auto has_moved = [&] { return !c.wants() || stage.client(1).grants() > 0; };
    if (stage.wait(has_moved, stage.setup().lease * 3 / 2 + seconds(1)))
        stage.observe(a, stage.setup().lease);
    stage.finish(c);
    return passed_by_holder(stage);
}

}  // namespace

const std::vector<Situation>& situations() {
    static const std::vector<Situation> all{
        {"calm", "calm hand-over", 2, false, calm},
        {"long-hold", "holding and waiting past the TTL", 2, true, long_hold},
        {"holder-paused", "holder paused; another takes", 2, false,
         [](Stage& stage) { return pause_holder(stage, false); }},
        {"holder-paused-free", "holder paused; another takes and releases", 2, false,
         [](Stage& stage) { return pause_holder(stage, true); }},
        {"late-release", "holder paused; releases late", 3, false, late_release},
        {"waiter-paused", "waiter paused", 3, true, pause_waiter},
        {"holder-cut-off", "holder cut off", 2, false, cut_holder},
        {"holder-killed", "holder killed", 2, false, kill_holder},
        {"connection-reset", "connection reset: holder", 2, true, reset_holder},
        {"waiter-reset", "connection reset: waiter", 2, false, reset_waiter},
        {"request-delayed", "each request delayed", 2, true, nullptr,
         Trap{Direction::Request, 1, false}},
        {"reply-delayed", "each reply delayed", 2, true, nullptr, Trap{Direction::Reply, 1, false}},
        {"request-lost", "each request lost", 2, true, nullptr, Trap{Direction::Request, 1, true}},
        {"reply-lost", "each reply lost", 2, true, nullptr, Trap{Direction::Reply, 1, true}},
        {"server-restarted", "server restarted", 2, true, restart},
    };
    return all;
}

const Situation* situation_named(std::string_view name) {
    if (name == "wrapper-killed") name = "holder-killed";
    const auto found =
        std::ranges::find_if(situations(), [&](const Situation& one) { return one.name == name; });
    return found == situations().end() ? nullptr : &*found;
}

std::string title_of(const Situation& situation, bool is_wrapper) {
    return is_wrapper && situation.script == kill_holder ? "wrapper killed" : situation.title;
}

}  // namespace lockstep::adapter
