#include "extras/real/live/explore/own_clients.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "harness/judge.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <sstream>
#include <sys/wait.h>
#include <utility>

namespace lockstep::real::live {

Access start_service(HostedEngine& engine, const Setup& setup, const std::function<bool()>& stop) {
    engine.start_servers();
    // The engine throws if they take too long.
    while (!engine.are_servers_ready()) {
        if (stop()) throw Refusal("interrupted");
        engine.wait_until(engine.now() + milliseconds(100).ns);
    }
    Access access;
    access.least_timeout = milliseconds(200);
    access.version = engine.version().empty() ? setup.server->product : engine.version();
    const bool has_sentinels = setup.teamwork() == Teamwork::Failover;
    if (has_sentinels) access.version += " with a replica";
    for (std::size_t i = has_sentinels ? first_sentinel : 0; i < setup.servers(); ++i)
        access.endpoints.push_back(engine.servers().nodes()[i].address());
    return access;
}

OwnClients::OwnClients(HostedEngine& engine, GuestJob job, std::size_t count)
    : engine_(engine), job_(std::move(job)), clients_(count) {
    // Clients reach the store through a Unix socket, so no fault of the network hits it.
    store_ = {.host = &engine.add_own_host(std::nullopt), .name = "the store"};
    start_guest(store_);
    const Time give_up = engine.now() + seconds(60).ns;
    std::string reading;
    for (; reading.empty(); reading = store_.host->output()) {
        watch_guest(store_);
        if (engine.now() >= give_up) throw FailedStart("the store has not started");
        engine.wait_until(engine.now() + milliseconds(100).ns);
    }
    if (!engine.shares_clock()) clock_offset_ = std::atoll(reading.c_str()) - engine.now();
    for (std::size_t client = 0; client < count; ++client) {
        clients_[client].host = &engine.add_own_host(client);
        restart(client);
    }
}

void OwnClients::start_guest(Client& guest) {
    LOCKSTEP_ASSERT(guest.process == 0, "{} runs already", guest.name);
    job_.is_store = &guest == &store_;
    job_.worker.name = guest.name;
    job_.worker.folder = engine_.seen_folder();
    guest.process = guest.host->start(guest_launch(job_), Wiring::Dialogue);
}

void OwnClients::watch_guest(const Client& guest) {
    const std::optional<int> status = guest.host->status_of(guest.process);
    std::istringstream errors(guest.host->errors());
    for (std::string line; std::getline(errors, line);) engine_.transcript().add(guest.name, line);
    if (!status) return;
    const std::string lines = engine_.transcript().last_lines(guest.name);
    if (WIFSIGNALED(*status))
        throw Refusal(signal_error(guest.name, WTERMSIG(*status)) + "\n" + lines);
    const std::string text = guest.name + " has ended by itself. " + lines;
    // The guest is Lockstep itself, which exits with this code after an internal error.
    const bool is_bug = WEXITSTATUS(*status) == static_cast<int>(harness::ExitCode::Inconclusive);
    throw Refusal(is_bug ? own_bug(text) : text);
}

std::vector<ClientNews> OwnClients::listen(FaultPlayer* player) {
    std::vector<ClientNews> heard;
    watch_guest(store_);
    for (std::size_t number = 0; number < clients_.size(); ++number) {
        Client& client = clients_[number];
        if (client.process == 0) continue;
        watch_guest(client);
        client.unread += client.host->output();
        // The player may kill the client, which empties `unread`.
        while (client.unread.size() >= sizeof(ClientNews)) {
            ClientNews news;
            std::memcpy(&news, client.unread.data(), sizeof news);
            client.unread.erase(0, sizeof news);
            LOCKSTEP_ASSERT(lives_.at(news.client).name == client.name,
                            "{} sent the news of life {}", client.name, news.client);
            news.time -= clock_offset_;
            news.granted -= clock_offset_;
            hear(number, heard.emplace_back(news), player);
        }
    }
    return heard;
}

void OwnClients::finish(Duration longest) {
    const Time end = engine_.now() + longest.ns;
    for (const Client& client : clients_) client.host->signal_all(Signal::Terminate);
    const auto runs = [](const Client& client) {
        client.host->output();  // unread news would end each wait
        return client.process != 0 && !client.host->status_of(client.process);
    };
    while (engine_.now() < end && std::ranges::count_if(clients_, runs) > 0)
        engine_.wait_until(engine_.now() + milliseconds(10).ns);
    for (std::size_t client = 0; client < clients_.size(); ++client) kill(client);
    store_.host->clear();
}

void OwnClients::write_history(const std::filesystem::path& folder, std::vector<FaultSpan> faults,
                               const std::string& path, std::int64_t drift_ppm) const {
    for (FaultSpan& fault : faults) {
        fault.from += clock_offset_;
        if (fault.to != never) fault.to += clock_offset_;
    }
    std::vector<std::filesystem::path> parts;
    parts.reserve(lives_.size());
    for (std::size_t life = 0; life < lives_.size(); ++life)
        parts.push_back(folder / history_file(life));
    if (const auto done = merge_history(parts, faults, path, drift_ppm); !done)
        throw Refusal(done.error().file + ": " + done.error().message);
}

void OwnClients::hear(std::size_t client, const ClientNews& news, FaultPlayer* player) {
    using Kind = ClientNews::Kind;
    Client& one = clients_[client];
    const auto say = [&](const std::string& text) {
        tell({{}, one.name + " " + text});
        engine_.transcript().add(one.name, text);
    };
    if (news.kind != Kind::ServerError) lease_ = std::max(lease_, news.lease);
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
            written_grant_ = std::max(written_grant_, news.granted);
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
    one.host->clear();
    one.host->output();  // its last news must not count for its next life
    one = {.host = one.host, .starts = one.starts};
}

void OwnClients::restart(std::size_t client) {
    Client& one = clients_[client];
    one.name = real::name_of(Party{false, client});
    if (++one.starts > 1) one.name += fmt::format("-{}", one.starts);
    if (!job_.worker.tells_steps) one.name = fmt::format("client-{}", lives_.size() + 1);
    job_.worker.client = lives_.size();
    lives_.push_back({one.name, client, engine_.now()});
    start_guest(one);
}

void OwnClients::tell(StoryLine line) {
    line.at = {engine_.now()};
    story_.push_back(std::move(line));
}

}  // namespace lockstep::real::live
