// The scripts that take servers away.
#include "core/base/format.hpp"
#include "extras/real/live/situations/durability.hpp"
#include "extras/real/live/situations/judge.hpp"
#include "extras/real/live/situations/scripts.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace lockstep::real::live::scripts {
namespace {

/// Returns the server other than the leader to which a, or else b, has sent the most.
std::size_t busiest_server(Stage& stage, std::optional<std::size_t> leader) {
    const auto load = [&](std::size_t server) {
        return std::pair(stage.client(0).line().bytes_sent()[server],
                         stage.client(1).line().bytes_sent()[server]);
    };
    std::size_t busiest = leader == 0U ? 1 : 0;
    for (std::size_t server = 0; server < stage.setup().servers(); ++server)
        if (server != leader && load(server) > load(busiest)) busiest = server;
    return busiest;
}

void begin_outage(Stage& stage, Outage how) {
    if (how == Outage::CutOff)
        for (Client& client : stage.clients()) stage.cut(client);
    else
        stage.stop_server(std::nullopt,
                          how == Outage::ServersKilled ? Signal::Kill : Signal::Pause);
}

/// Waits until a or b confirms the lock, and returns how long that took.
Duration await_work(Stage& stage, Duration outage) {
    const Client& a = stage.client(0);
    const Client& b = stage.client(1);
    const Duration patience = stage.setup().patience;
    const Time from = stage.now();
    const auto one_works = [&] { return a.confirmed_since(from) || b.confirmed_since(from); };
    // A client may exit when it is told. Then its supervisor starts a new one.
    if (!stage.wait([&] { return one_works() || (a.is_gone() && b.is_gone()); }, patience))
        throw Curtain{{Outcome::Stuck,
                       fmt::format("no client worked within {} after an outage of {}",
                                   rough_text(patience), rough_text(outage)),
                       b.last_lines()}};
    return {stage.now() - from};
}

}  // namespace

Verdict restart(Stage& stage) {
    const Client& a = stage.client(0);
    hold_and_wait(stage);
    stage.restart_servers();
    // The old clients may never connect again.
    stage.start_clients(3);
    Client& c = stage.client(2);
    c.acquire();
    const auto has_moved = [&] { return !c.wants() || stage.client(1).grants() > 0; };
    if (stage.wait(has_moved, stage.setup().lease * 3 / 2 + seconds(1)))
        stage.observe(a, stage.setup().lease);
    stage.finish();
    const Setup& setup = stage.setup();
    Verdict verdict = passed_by_holder(stage);
    if (setup.server == nullptr && !setup.is_durable())
        stage.trace().caveats.emplace_back("without --durable, the server may forget its locks");
    if (!setup.keeps_locks_when_killed()) return verdict;
    if (const Fault& kill = stage.trace().faults.front();
        Duration{kill.to - kill.from} < setup.ttl / 4)
        verdict = with_survival(stage, verdict, "a quick restart");
    if (setup.tests_durability() && !is_failure(judge_holds(stage.trace(), setup).outcome)) {
        const Verdict restarts = restart_in_each_state(stage);
        verdict.text += restarts.text;
        verdict.add(restarts);
    }
    return verdict;
}

Verdict outage(Stage& stage, Outage how) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    const Setup& setup = stage.setup();
    hold_and_wait(stage);
    begin_outage(stage, how);
    // As in a leader election, a client that has lost the lock wants it again.
    for (Client* const client : {&a, &b}) client->insist(true);
    const Duration span = std::max(setup.lease * 3, setup.past_lease());
    stage.dwell(setup.lease);
    for (Client& client : stage.clients()) client.line().acknowledge();
    stage.dwell(span - setup.lease);
    if (how == Outage::ServersKilled) stage.restart_servers();
    stage.heal();
    const Duration idle = await_work(stage, span);
    // The one that works may only remember its lock, and the other may never connect again.
    stage.start_clients(3);
    Client& c = stage.client(2);
    c.acquire();
    if (stage.wait([&] { return c.grants() > 0 || (a.holds() && b.holds()); },
                   setup.past_lease())) {
        const bool is_a_older = a.holds() && (!b.holds() || a.hold().granted < b.hold().granted);
        stage.observe(is_a_older ? a : b);
    }
    if (c.grants() > 0) {
        // So the work of the old client has not shown that it can reach a server.
        stage.release(c);
        await_work(stage, span);
    }
    for (Client* const client : {&a, &b}) client->insist(false);
    stage.finish();
    return {Outcome::Passed, fmt::format("one client worked {} after an outage of {}",
                                         rough_text(idle), rough_text(span))};
}

Verdict lose_server(Stage& stage, bool is_leader, Signal signal) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    const Setup& setup = stage.setup();
    stage.newcomer();  // a program may refuse to start without all its servers
    std::optional<std::size_t> leader;
    if (setup.teamwork() != Teamwork::Independent) leader = stage.await_leader();
    hold_and_wait(stage);
    const std::size_t server = is_leader && leader ? *leader : busiest_server(stage, leader);
    stage.stop_server(server, signal);
    if (is_leader) stage.await_leader();
    if (stage.is_granted(b, setup.past_lease())) stage.observe(a);
    const bool was_told = a.hold().ending == Hold::Ending::Told;
    stage.release(a);
    stage.await_grant(b);
    if (signal == Signal::Pause) {
        // The server comes back with what it knew before, while b holds and a waits.
        stage.queue(a);
        if (is_leader) stage.expect_old_leader();
        stage.heal();
        if (stage.is_granted(a, setup.past_lease()))
            stage.wait([&] { return !a.holds() || !b.holds(); },
                       std::max(setup.ttl * 4, longest_server_overlap(setup) + setup.past_lease()));
    }
    stage.finish();
    Verdict verdict{Outcome::Passed, fmt::format("the holder {}, and the lock moved without {}",
                                                 was_told ? "stopped" : "went on",
                                                 node_name(*setup.server, server))};
    // An election may take longer than a lease.
    if (!is_leader) verdict = with_survival(stage, verdict, "the loss of one server");
    return verdict;
}

}  // namespace lockstep::real::live::scripts
