#include "extras/real/live/situations/stage.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "extras/real/live/situations/beliefs.hpp"
#include "extras/real/live/situations/judge.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::live {
namespace {

constexpr Duration longest_turn = milliseconds(20);
constexpr Duration longest_client_start = seconds(20);
/// How long a client holds the lock at least, so that it and an older holder are asked.
constexpr Duration shortest_hold = milliseconds(300);
constexpr Duration time_to_join_queue = milliseconds(400);

constexpr const char* flush_hint =
    "Each answer is one line on standard output, and must be flushed. For a slow client, raise "
    "--patience";

bool waits(const Client& client) {
    return client.number() < scripted_clients && client.wants();
}

}  // namespace

Verdict server_stays_down(const FailedStart& complaint) {
    return {Outcome::Stuck, "the server did not come back after kill -9", complaint.what(),
            Cause::ServerDown};
}

Client& Stage::client(std::size_t number) {
    const auto found = std::ranges::find(clients_, number, &Client::number);
    LOCKSTEP_ASSERT(found != clients_.end(), "{} was not started", client_name(number));
    return *found;
}

std::vector<Client*> Stage::living_clients() {
    std::vector<Client*> living;
    for (Client& client : clients_)
        if (client.number() < scripted_clients && !client.is_gone()) living.push_back(&client);
    return living;
}

std::vector<Engine::Heard> Stage::listen(Time latest) try {
    return engine_.wait_until(std::min(latest, now() + longest_turn.ns));
} catch (const FailedStart& complaint) {
    if (!has_restarted_) throw;
    throw Curtain{server_stays_down(complaint)};
}

void Stage::turn(Time latest) {
    for (Client& client : clients_) client.ask();
    for (const Engine::Heard& heard : listen(latest)) client(heard.client).hear(heard.message);
    const Time before = std::exchange(last_turn_, now());
    if (!trace_.holds.empty())
        trace_.stall = std::max(trace_.stall, Duration{last_turn_ - before} - longest_turn);
    for (const Client& client : clients_) {
        if (client.crash().empty()) continue;
        if (trace_.holds.empty() && trace_.faults.empty())
            refuse(client, fmt::format("ended with {} before {}", client.crash(),
                                       client.is_ready() ? "any client had the lock"
                                                         : "it printed `lockstep: ready`"));
        throw Curtain{{Outcome::Crashed,
                       fmt::format("{} ended with {}", client.name(), client.crash()),
                       client.last_lines()}};
    }
}

bool Stage::wait(const std::function<bool()>& done, Duration longest) {
    for (const Time end = now() + longest.ns; !done(); turn())
        if (now() >= end) return false;
    return true;
}

void Stage::dwell(Duration span) {
    wait([] { return false; }, span);
}

void Stage::refuse(const Client& client, const std::string& why) const {
    throw FailedStart(fmt::format("the {} of {} {}\n{}", setup_.is_wrapper ? "wrapper" : "adapter",
                                  client.name(), why, client.last_lines()));
}

void Stage::begin(const std::array<Role, scripted_clients>& roles, std::size_t count) {
    roles_ = roles;
    engine_.start_servers();
    while (!engine_.are_servers_ready()) turn();
    for (std::size_t i = 1; i < setup_.permits; ++i)
        clients_.emplace_back(scripted_clients + i - 1, Role{}, setup_, engine_, trace_);
    start_clients(count);
    for (Client& client : clients_) {
        if (client.number() < scripted_clients) continue;
        take(client);
        client.insist(true);
    }
}

void Stage::start_clients(std::size_t count) {
    for (std::size_t number = clients_.size() - (setup_.permits - 1); number < count; ++number)
        clients_.emplace_back(number, roles_.at(number), setup_, engine_, trace_);
    const Duration limit = std::max(longest_client_start, setup_.patience);
    for (const Client& client : clients_)
        if (!wait([&] { return client.is_ready(); }, limit))
            refuse(client, fmt::format("has not printed `lockstep: ready` after {}. {}",
                                       rough_text(limit), flush_hint));
}

Client& Stage::start_client() {
    start_clients(clients_.size() - (setup_.permits - 1) + 1);
    return clients_.back();
}

Client& Stage::newcomer() {
    if (newcomer_ == nullptr) newcomer_ = &start_client();
    return *newcomer_;
}

void Stage::take(Client& client) {
    client.acquire();
    // Without a probe, the server may still be starting.
    const bool server_serves = setup_.server != nullptr || !setup_.server_ready.empty();
    constexpr std::size_t most_refusals = 30;
    wait(
        [&] {
            return client.grants() > 0 || (server_serves && client.refusals() >= most_refusals);
        },
        setup_.patience);
    if (client.grants() == 0 && setup_.permits > 1 && !trace_.holds.empty())
        refuse(client,
               fmt::format("did not get a permit, although --permits says that there are {}",
                           setup_.permits));
    if (client.grants() == 0 && client.refusals() > 0)
        refuse(client, fmt::format("did not get the lock in {} attempts, although it is free",
                                   client.refusals()));
    if (client.grants() == 0)
        refuse(client,
               setup_.is_wrapper
                   ? fmt::format("has not started its job after {}, although the lock is free",
                                 rough_text(setup_.patience))
                   : fmt::format("has not answered `acquire` after {}, although the lock is "
                                 "free. {}",
                                 rough_text(setup_.patience), flush_hint));
    if (!wait([&] { return !client.holds() || client.confirmed_since(0); }, setup_.patience))
        refuse(client, fmt::format("has not answered `check` with ok or no after {}. {}",
                                   rough_text(setup_.patience), flush_hint));
}

void Stage::queue(Client& client, const std::function<bool()>& enough) {
    // Behind a pool, a check would keep the holder's session busy, and so hide that it is shared.
    for (Client& other : clients_) {
        if (!other.holds()) continue;
        other.hush(now() + std::min(shortest_hold, setup_.ttl / 5).ns);
        wait([&] { return !other.open_call(); }, shortest_hold / 3);
    }
    const std::uint64_t bytes = client.bytes_sent();
    client.acquire();
    if (setup_.servers() > 0)
        wait([&] { return client.bytes_sent() > bytes || !client.wants(); }, setup_.patience / 3);
    // Without renewals, all clients must have queued within one lease.
    wait([&] { return enough && enough(); },
         std::min(time_to_join_queue, setup_.ttl / (setup_.renews ? 4 : 10)));
}

bool Stage::is_granted(Client& client, Duration longest) {
    return wait([&] { return !client.wants(); }, longest) && !client.is_gone();
}

void Stage::await_grant(Client& client) {
    if (!is_granted(client, setup_.patience)) stuck();
}

const Hold* Stage::grant_after(const Client& holder) const {
    for (const Hold& hold : trace_.holds)
        if (&hold > &holder.hold() && hold.client < scripted_clients) return &hold;
    return nullptr;
}

const Hold* Stage::await_grant_after(const Client& holder) {
    if (!wait([&] { return grant_after(holder) != nullptr || nobody_wants(); }, setup_.patience))
        stuck();
    return grant_after(holder);
}

void Stage::settle(const Client& client) {
    dwell({client.hold().granted + shortest_hold.ns - now()});
    wait([&] { return !client.holds() || client.confirmed_since(trace_.holds.back().granted); },
         time_to_notice);
}

void Stage::release(Client& client) {
    if (client.holds()) settle(client);
    // A client that exits when it is told has not crashed in its release.
    if (client.owes_release() && client.hold().ending == Hold::Ending::Told) {
        wait([&] { return !client.open_call(); }, time_to_notice);
        dwell({client.hold().ended + time_to_exit.ns - now()});
    }
    client.release();
    if (!wait([&] { return !client.owes_release(); }, setup_.patience)) stuck();
}

void Stage::observe(const Client& client, Duration extra) {
    wait([&] { return !client.holds(); }, std::max(setup_.ttl * 4, time_to_notice * 3) + extra);
}

bool Stage::nobody_wants() {
    for (Client& client : clients_)
        if (client.unknowns() >= most_unknowns && !client.open_call() &&
            Beliefs(trace_, setup_).fault_of(client.number(), 0, never) != nullptr)
            client.stop_acquiring();
    return std::ranges::none_of(clients_, waits);
}

void Stage::drain() {
    const auto owes = [](const Client& client) {
        return client.number() < scripted_clients && client.owes_release();
    };
    for (;;) {
        if (!wait([&] { return std::ranges::any_of(clients_, owes) || nobody_wants(); },
                  setup_.patience))
            stuck();
        // The oldest grant first. It is the one that may be stale.
        Client* oldest = nullptr;
        for (Client& client : clients_)
            if (owes(client) &&
                (oldest == nullptr || client.hold().granted < oldest->hold().granted))
                oldest = &client;
        if (oldest == nullptr) return;
        release(*oldest);
    }
}

void Stage::finish() {
    heal();
    has_direct_connection_ = has_direct_connection_ || engine_.is_bypassed();
    drain();
    // A waiter that has given up after errors may only be slow to connect again.
    for (Client& client : clients_) {
        if (client.unknowns() < most_unknowns || has_moved(trace_)) continue;
        client.acquire();
        is_granted(client, setup_.patience);
        drain();
    }
}

void Stage::stuck() {
    const std::string span = rough_text(setup_.patience);
    for (const Client& client : clients_)
        if (const auto& call = client.open_call();
            call && call->verb != Verb::Acquire && now() - call->asked > setup_.patience.ns / 2)
            throw Curtain{{Outcome::Stuck,
                           setup_.is_wrapper
                               ? fmt::format("the wrapper of {} still ran {} after its job",
                                             client.name(), span)
                               : fmt::format("{} did not answer `{}` within {}", client.name(),
                                             name_of(call->verb), span),
                           client.last_lines(), Cause::NoAnswer}};
    const auto waiter = std::ranges::find_if(clients_, waits);
    if (waiter == clients_.end())
        throw Curtain{{Outcome::Stuck, "a release did not succeed within " + span}};
    throw Curtain{{Outcome::Stuck,
                   fmt::format("{} did not get the lock within {}", waiter->name(), span),
                   waiter->last_lines()}};
}

void Stage::record(Fault::Kind kind, const Client& client, const std::string& what) {
    engine_.transcript().add("fault", client.name() + " " + what);
    trace_.faults.push_back({kind, client.number(), now()});
}

void Stage::pause(Client& client) {
    record(Fault::Kind::Pause, client, "is paused");
    client.pause();
}

void Stage::cut(Client& client, std::size_t first_server) {
    record(Fault::Kind::Cut, client, "is cut off");
    trace_.faults.back().stops_requests = first_server == 0;
    client.line().cut(first_server);
}

void Stage::kill(Client& client) {
    record(Fault::Kind::KillWrapper, client, "is killed");
    if (client.kill_wrapper()) return;
    trace_.faults.back().kind = Fault::Kind::Kill;
    client.kill();
}

void Stage::kill_all(Client& client) {
    record(Fault::Kind::Kill, client, "is killed");
    client.kill();
}

void Stage::shut_down(Client& client) {
    record(Fault::Kind::ShutDown, client, "gets SIGTERM");
    const std::size_t fault = trace_.faults.size() - 1;
    client.stop_acquiring();
    client.terminate();
    heal();
    const auto has_ended = [&] {
        return client.is_gone() || (setup_.is_wrapper && !client.holds() && !client.open_call());
    };
    wait(has_ended, setup_.past_lease() + time_to_notice);
    if (!client.is_gone()) client.kill();
    trace_.faults[fault].exited = now();
}

bool Stage::reset(Client& client) {
    // Some libraries open a connection for each request.
    const Trap next_request{Direction::Request, 1, true};
    if (!client.line().reset()) {
        client.line().set(next_request);
        if (!wait([&] { return client.line().caught_at().has_value(); }, setup_.lease))
            return false;
    }
    record(Fault::Kind::Reset, client, "has its connections reset");
    trace_.faults.back().to = trace_.faults.back().from;
    return true;
}

void Stage::stop_server(std::optional<std::size_t> server, Signal signal) {
    const bool kills = signal == Signal::Kill;
    engine_.transcript().add("fault",
                             (server ? node_name(*setup_.server, *server) : "each server") +
                                 (kills ? " is killed" : " is paused"));
    trace_.faults.push_back({kills ? Fault::Kind::ServerKill : Fault::Kind::ServerPause, 0, now()});
    trace_.faults.back().is_durable = setup_.is_durable();
    for (std::size_t i = 0; i < setup_.servers(); ++i)
        if (server.value_or(i) == i) engine_.signal_server(i, signal);
}

void Stage::stall_servers(bool stalls) {
    for (std::size_t server = 0; server < setup_.servers(); ++server)
        engine_.signal_server(server, stalls ? Signal::Pause : Signal::Resume);
}

void Stage::restart_servers() {
    // After a long outage, no lease is left that a server could have forgotten.
    if (trace_.faults.empty() || !trace_.faults.back().is_of_server()) {
        stop_server(std::nullopt, Signal::Kill);
        if (!setup_.keeps_locks_when_killed()) trace_.faults.back().kind = Fault::Kind::Restart;
    }
    has_restarted_ = true;
    engine_.start_servers();
    while (!engine_.are_servers_ready()) turn();
    engine_.transcript().add("fault", "the server is ready again");
    trace_.faults.back().to = now();
}

std::size_t Stage::await_leader() {
    std::optional<std::size_t> leader;
    wait([&] { return (leader = engine_.leader()).has_value(); }, setup_.patience);
    if (!leader)
        throw Curtain{{Outcome::DidNotHit,
                       "the servers had no leader within " + rough_text(setup_.patience)}};
    engine_.transcript().add("server", node_name(*setup_.server, *leader) + " leads");
    return *leader;
}

void Stage::expect_old_leader() {
    trace_.old_leader_limit = old_leader_limit(*setup_.server, engine_.version());
    if (!trace_.old_leader_limit.empty()) trace_.old_leader_back = now();
}

void Stage::record_trap(Client& client, const Trap& trap) {
    record(trap.loses ? Fault::Kind::Loss : Fault::Kind::Delay, client,
           trap.loses ? "loses a message, and its connection" : "has a message delayed");
    Fault& fault = trace_.faults.back();
    fault.from = client.line().caught_at().value_or(fault.from);
    if (trap.loses) fault.to = fault.from;
}

void Stage::heal() {
    for (Fault& fault : trace_.faults) {
        if (fault.to != never || fault.kind == Fault::Kind::Kill ||
            fault.kind == Fault::Kind::ShutDown || fault.kind == Fault::Kind::KillWrapper ||
            fault.kind == Fault::Kind::ServerKill)
            continue;
        for (std::size_t i = 0; fault.kind == Fault::Kind::ServerPause && i < setup_.servers(); ++i)
            engine_.signal_server(i, Signal::Resume);
        engine_.transcript().add("fault", "is over");
        fault.to = now();
    }
    for (Client& client : clients_) {
        client.resume();
        client.line().heal();
    }
}

bool Stage::close() {
    bool around = has_direct_connection_ || engine_.is_bypassed();
    for (const Client& client : clients_) {
        if (const auto& call = client.open_call(); call && call->verb != Verb::Check)
            trace_.calls.push_back(*call);
        around = around || (!setup_.is_simulated && setup_.servers() > 0 && client.grants() > 0 &&
                            client.bytes_sent() == 0);
    }
    // Nobody has counted the messages that went around.
    for (Hold& hold : trace_.holds) hold.is_unasked = hold.is_unasked && !around;
    trace_.end = now();
    assert_sound(trace_);
    return around;
}

}  // namespace lockstep::real::live
