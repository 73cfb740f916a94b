#include "tools/live/explore/own_clients.hpp"

#include "tools/live/simulated/guest_environment.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <sstream>
#include <utility>

namespace lockstep::adapter {

OwnClients::OwnClients(SimulatedEngine& engine, live::GuestJob job, std::size_t count)
    : engine_(engine), job_(std::move(job)), clients_(count) {
    // Clients reach the store through a Unix socket, so no fault of the network hits it.
    job_.role = live::GuestJob::Role::Store;
    store_ = start_guest(engine.world().add_node({"store", "127.0.0.250"}), job_);
    const Time give_up = engine.now() + seconds(60).ns;
    std::string reading;
    for (; reading.empty(); reading = store_.output->receive()) {
        watch_guest("the store", store_);
        if (engine.now() >= give_up) throw FailedStart("the store has not started");
        engine.wait_until(give_up);
    }
    clock_offset_ = std::atoll(reading.c_str()) - engine.now();
    job_.role = live::GuestJob::Role::Client;
    for (std::size_t client = 0; client < count; ++client) restart(client);
}

sandbox::Started OwnClients::start_guest(sandbox::NodeId node, const live::GuestJob& job) {
    const std::vector<std::string> command = live::guest_command(job);
    return engine_.world().start(
        node, {.command = command,
               .environment = servers_environment(command.front(), sandbox::guest_folder),
               .directory = sandbox::guest_folder});
}

void OwnClients::watch_guest(const std::string& name, const sandbox::Started& process) {
    std::istringstream errors(process.errors->receive());
    for (std::string line; std::getline(errors, line);) engine_.transcript().add(name, line);
    if (engine_.world().status_of(process.id))
        throw Refusal(name + " has ended by itself. " + engine_.transcript().last_lines(name));
}

void OwnClients::listen(FaultPlayer* player) {
    watch_guest("the store", store_);
    for (std::size_t number = 0; number < clients_.size(); ++number) {
        Client& client = clients_[number];
        if (!client.process) continue;
        watch_guest(client.name, *client.process);
        client.unread += client.process->output->receive();
        // The player may kill the client, which empties `unread`.
        while (client.unread.size() >= sizeof(live::ClientNews)) {
            live::ClientNews news;
            std::memcpy(&news, client.unread.data(), sizeof news);
            client.unread.erase(0, sizeof news);
            hear(number, news, player);
        }
    }
}

void OwnClients::hear(std::size_t client, const live::ClientNews& news, FaultPlayer* player) {
    using Kind = live::ClientNews::Kind;
    Client& one = clients_[client];
    const auto say = [&](const std::string& text) {
        tell(one.name + " " + text);
        engine_.transcript().add(one.name, text);
    };
    const char* point = nullptr;
    switch (news.kind) {
        case Kind::Asks:
            one.asks_since = engine_.now();
            point = "before-acquire";
            break;
        case Kind::Granted:
            ++grants_;
            last_grant_ = engine_.now();
            one.asks_since = never;
            one.holds_since = engine_.now();
            say(news.token == 0 ? "gets the lock"
                                : fmt::format("gets the lock, with token {}", news.token));
            point = "after-grant";
            break;
        case Kind::Lost:
            if (std::exchange(one.holds_since, never) != never) say("stops relying on the lock");
            break;
        case Kind::Releases:
            if (std::exchange(one.holds_since, never) != never) say("releases the lock");
            point = "before-release";
            break;
        case Kind::Wrote:
            written_grant_ = std::max(written_grant_, news.granted - clock_offset_);
            lease_ = std::max(lease_, news.lease);
            break;
        case Kind::ServerError:
            server_error_ = news.error.data();
            break;
        case Kind::Waits:
            break;
    }
    if (point != nullptr && player != nullptr) player->reach(client, point);
}

std::optional<std::size_t> OwnClients::holder() const {
    std::optional<std::size_t> latest;
    for (std::size_t i = 0; i < clients_.size(); ++i)
        if (clients_[i].holds_since != never &&
            (!latest || clients_[i].holds_since > clients_[*latest].holds_since))
            latest = i;
    return latest;
}

std::optional<std::size_t> OwnClients::next_waiter() const {
    const auto first = std::ranges::min_element(clients_, {}, &Client::asks_since);
    if (first == clients_.end() || first->asks_since == never) return std::nullopt;
    return static_cast<std::size_t>(first - clients_.begin());
}

void OwnClients::kill(std::size_t client) {
    Client& one = clients_[client];
    one = {.starts = one.starts};
}

void OwnClients::restart(std::size_t client) {
    Client& one = clients_[client];
    one.name = name_of(Party{false, client});
    if (++one.starts > 1) one.name += fmt::format("-{}", one.starts);
    job_.client = lives_.size();
    job_.name = one.name;
    lives_.push_back({one.name, client, engine_.now()});
    one.process = start_guest(engine_.client_node(client), job_);
}

void OwnClients::tell(const std::string& text) {
    story_.push_back({{engine_.now()}, text});
}

}  // namespace lockstep::adapter
