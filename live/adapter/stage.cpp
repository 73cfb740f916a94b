#include "live/adapter/stage.hpp"

#include "live/adapter/beliefs.hpp"
#include "live/adapter/shell.hpp"
#include "live/clock.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace lockstep::adapter {
namespace {

using live::now_ns;

constexpr Duration longest_turn = milliseconds(20);
constexpr Duration longest_client_start = seconds(20);
/// How long a client holds the lock at least, so that it and an older holder are asked.
constexpr Duration shortest_hold = milliseconds(300);
constexpr Duration time_to_join_queue = milliseconds(400);
/// After so many answers `unknown` in a row, an application would report the error and give up.
constexpr std::size_t most_unknowns = 10;

constexpr const char* flush_hint =
    "Each answer is one line on standard output, and must be flushed. For a slow client, raise "
    "--patience";

}  // namespace

Stage::Stage(const Setup& setup, const std::filesystem::path& folder,
             const std::filesystem::path& log)
    : setup_(setup),
      folder_(folder),
      transcript_(log),
      server_(setup, folder / "server", transcript_) {}

void Stage::turn() {
    for (Client& client : clients_) client.ask();
    Poller poller;
    server_.watch(poller);
    for (const Client& client : clients_) client.watch(poller);
    poller.wait(longest_turn);
    server_.pump();
    for (Client& client : clients_) client.pump(poller);
    const Time before = std::exchange(last_turn_, now_ns());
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
    for (const Time end = now_ns() + longest.ns; !done(); turn())
        if (now_ns() >= end) return false;
    return true;
}

void Stage::dwell(Duration span) {
    wait([] { return false; }, span);
}

void Stage::refuse(const Client& client, const std::string& why) const {
    throw Refusal(fmt::format("the {} of {} {}\n{}", setup_.is_wrapper ? "wrapper" : "adapter",
                              client.name(), why, client.last_lines()));
}

void Stage::start_clients(std::size_t count) {
    while (!server_.is_ready()) turn();
    while (clients_.size() < count)
        clients_.emplace_back(clients_.size(), setup_, server_.port(), folder_, trace_,
                              transcript_);
    const Duration limit = std::max(longest_client_start, setup_.patience);
    for (const Client& client : clients_)
        if (!wait([&] { return client.is_ready(); }, limit))
            refuse(client, fmt::format("has not printed `lockstep: ready` after {}. {}",
                                       rough_text(limit), flush_hint));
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

void Stage::queue(Client& client) {
    // Behind a pool, a check would keep the holder's session busy, and so hide that it is shared.
    for (Client& other : clients_) {
        if (!other.holds()) continue;
        other.hush(now_ns() + std::min(shortest_hold, setup_.ttl / 5).ns);
        wait([&] { return !other.open_call(); }, shortest_hold / 3);
    }
    const std::uint64_t bytes = client.proxy().bytes_sent();
    client.acquire();
    wait([&] { return client.proxy().bytes_sent() > bytes || !client.wants(); },
         setup_.patience / 3);
    dwell(std::min(time_to_join_queue, setup_.ttl / 4));
}

bool Stage::is_granted(Client& client, Duration longest) {
    return wait([&] { return !client.wants(); }, longest) && !client.is_gone();
}

void Stage::await_grant(Client& client) {
    if (!is_granted(client, setup_.patience)) stuck();
}

void Stage::release(Client& client) {
    // An older holder must have its chance to contradict this one.
    if (client.holds()) {
        dwell({client.hold().granted + shortest_hold.ns - now_ns()});
        wait([&] { return !client.holds() || client.confirmed_since(trace_.holds.back().granted); },
             time_to_notice);
    }
    // A client that exits when it is told has not crashed in its release.
    if (client.owes_release() && client.hold().ending == Hold::Ending::Told) {
        wait([&] { return !client.open_call(); }, time_to_notice);
        dwell(shortest_hold);
    }
    client.release();
    if (!wait([&] { return !client.owes_release(); }, setup_.patience)) stuck();
}

void Stage::observe(const Client& client, Duration extra) {
    wait([&] { return !client.holds(); }, std::max(setup_.ttl * 4, time_to_notice * 3) + extra);
}

void Stage::drain() {
    const auto owes = [](const Client& client) { return client.owes_release(); };
    const auto is_done = [&] {
        for (Client& client : clients_)
            if (client.unknowns() >= most_unknowns && !client.open_call() &&
                Beliefs(trace_, setup_).fault_of(client.number(), 0, never) != nullptr)
                client.stop_acquiring();
        return std::ranges::none_of(clients_, &Client::wants);
    };
    for (;;) {
        if (!wait([&] { return std::ranges::any_of(clients_, owes) || is_done(); },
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

void Stage::finish(Client& witness) {
    heal();
    std::vector<pid_t> processes;
    for (const Client& client : clients_)
        for (const pid_t process : client.processes()) processes.push_back(process);
    has_direct_connection_ = is_connected_to(server_.port(), processes);
    drain();
    witness.acquire();
    drain();
}

void Stage::stuck() {
    const std::string span = rough_text(setup_.patience);
    for (const Client& client : clients_)
        if (const auto& call = client.open_call();
            call && call->verb != Verb::Acquire && now_ns() - call->asked > setup_.patience.ns / 2)
            throw Curtain{{Outcome::Stuck,
                           setup_.is_wrapper
                               ? fmt::format("the wrapper of {} still ran {} after its job",
                                             client.name(), span)
                               : fmt::format("{} did not answer `{}` within {}", client.name(),
                                             name_of(call->verb), span),
                           client.last_lines()}};
    const auto waiter = std::ranges::find_if(clients_, &Client::wants);
    if (waiter == clients_.end())
        throw Curtain{{Outcome::Stuck, "a release did not succeed within " + span}};
    throw Curtain{{Outcome::Stuck,
                   fmt::format("{} did not get the lock within {}", waiter->name(), span),
                   waiter->last_lines()}};
}

void Stage::record(Fault::Kind kind, const Client& client, const std::string& what) {
    transcript_.add("fault", client.name() + " " + what);
    trace_.faults.push_back({kind, client.number(), now_ns()});
}

void Stage::pause(Client& client) {
    record(Fault::Kind::Pause, client, "is paused");
    client.pause();
}

void Stage::cut(Client& client) {
    record(Fault::Kind::Cut, client, "is cut off");
    client.proxy().cut();
}

void Stage::kill(Client& client) {
    record(Fault::Kind::KillWrapper, client, "is killed");
    if (client.kill_wrapper()) return;
    trace_.faults.back().kind = Fault::Kind::Kill;
    client.kill();
}

bool Stage::reset(Client& client) {
    // Some libraries open a connection for each request.
    const Trap next_request{Direction::Request, 1, true};
    if (!client.proxy().reset()) {
        client.proxy().set(next_request);
        if (!wait([&] { return client.proxy().caught_at().has_value(); }, setup_.lease))
            return false;
    }
    record(Fault::Kind::Reset, client, "has its connections reset");
    trace_.faults.back().to = trace_.faults.back().from;
    return true;
}

void Stage::restart_server() {
    transcript_.add("fault", "the server is killed");
    trace_.faults.push_back({Fault::Kind::Restart, 0, now_ns()});
    server_.restart();
    while (!server_.is_ready()) turn();
    transcript_.add("fault", "the server is ready again");
    trace_.faults.back().to = now_ns();
}

void Stage::record_trap(Client& client, const Trap& trap) {
    record(trap.loses ? Fault::Kind::Loss : Fault::Kind::Delay, client,
           trap.loses ? "loses a message, and its connection" : "has a message delayed");
    Fault& fault = trace_.faults.back();
    fault.from = client.proxy().caught_at().value_or(fault.from);
    if (trap.loses) fault.to = fault.from;
}

void Stage::heal() {
    for (Fault& fault : trace_.faults) {
        if (fault.to != never || fault.kind == Fault::Kind::Kill ||
            fault.kind == Fault::Kind::KillWrapper)
            continue;
        transcript_.add("fault", "is over");
        fault.to = now_ns();
    }
    for (Client& client : clients_) {
        client.resume();
        client.proxy().heal();
    }
}

bool Stage::close() {
    bool around = has_direct_connection_;
    for (const Client& client : clients_) {
        if (const auto& call = client.open_call(); call && call->verb != Verb::Check)
            trace_.calls.push_back(*call);
        around = around || client.went_around();
    }
    trace_.end = now_ns();
    return around;
}

}  // namespace lockstep::adapter
