#include "tools/adversary/futures/wire_processes.hpp"

#include "core/base/overloaded.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::adversary {
namespace {

class WireServer final : public ServerProcess {
public:
    WireServer(const server::Server& original, server::Config config)
        : config_(std::move(config)), server_(std::make_unique<server::Server>(original)) {}

    void restart(std::vector<raft::Stored> logs, Prng prng, LocalTime now) override {
        server_ =
            std::make_unique<server::Server>(config_, std::move(logs[0]), prng, now, effects_);
        collect();
    }
    void receive(Message message, LocalTime now) override {
        const NodeId from = message.from;
        const auto take = Overloaded{
            [&](raft::Message& body) { step(server::PeerMessage{from, std::move(body)}, now); },
            [&](wire::Request& body) { step(server::ClientRequest{from, std::move(body)}, now); },
            [&](Message::Synced& body) { step(server::Persisted{body.id}, now); }, [](auto&) {}};
        std::visit(take, message.body);
    }
    void tick(LocalTime now) override { step(server::Tick{}, now); }
    LocalTime wake_at() const override { return server_->wake_at(); }
    void hand_over(LocalTime now) override {
        if (!server_->replica().leads()) return;
        if (const NodeId heir = server_->replica().best_successor(now))
            server_->change({events::ChangeKind::Transfer, heir}, now, effects_);
        collect();
    }
    const server::Server& server(std::uint32_t /*group*/) const override { return *server_; }

private:
    void step(server::Input input, LocalTime now) {
        server_->step(std::move(input), now, effects_);
        collect();
    }
    void collect() {
        const NodeId self = config_.raft.self;
        for (raft::Send& one : effects_.to_peers)
            sent.emplace_back(self, one.to, std::move(one.message));
        for (server::Reply& one : effects_.replies)
            sent.emplace_back(self, one.to, std::move(one.reply));
        if (!effects_.persist.empty())
            sent.emplace_back(self, self, Message::Synced{0, effects_.persist.back().id});
        for (const events::Event& event : effects_.events) events.emplace_back(0, event);
        effects_.clear();
    }

    server::Config config_;
    std::unique_ptr<server::Server> server_;
    server::Effects effects_;
};

LockId id_of_lock(std::size_t lock) {
    return LockId(static_cast<std::uint32_t>(lock + 1));
}

/// Takes a copy, because the question lets the client's time pass.
bool allows_action(client::Client client, LockId lock, FencingToken token, LocalTime now) {
    client::Effects ignored;
    return client.may_act(lock, token, now, ignored);
}

}  // namespace

std::unique_ptr<ServerProcess> copy_of(const server::Server& server, server::Config config) {
    return std::make_unique<WireServer>(server, std::move(config));
}

void WireClient::acquire(std::size_t lock, std::optional<Duration> wait, LocalTime now) {
    wishes_[lock] = wait.value_or(Duration::max());
    follow(now);
}

void WireClient::release(std::size_t lock, FencingToken token, LocalTime now) {
    if (client_.holds(id_of_lock(lock), token))
        client_.release(id_of_lock(lock), token, now, effects_);
    follow(now);
}

void WireClient::close(LocalTime now) {
    wishes_.clear();
    if (client_.session()) client_.close(now, effects_);
    effects_.notices.clear();
    follow(now);
}

bool WireClient::may_act(std::size_t lock, FencingToken token, LocalTime now) const {
    return allows_action(client_, id_of_lock(lock), token, now);
}

void WireClient::receive(const Message& message, LocalTime now) {
    if (const auto* reply = std::get_if<wire::Reply>(&message.body)) {
        const client::Client before = client_;
        client_.step(client::Receive{message.from, *reply}, now, effects_);
        return follow(now, &before);
    }
    if (const auto* begin = std::get_if<Message::Begin>(&message.body))
        client_.learn(begin->members, effects_);
    else if (std::holds_alternative<Message::Reset>(message.body))
        client_.step(client::LinkReset{message.from}, now, effects_);
    follow(now);
}

void WireClient::tick(LocalTime now) {
    client_.step(client::Tick{}, now, effects_);
    follow(now);
}

Gain WireClient::gain_of(NodeId from, const wire::Reply& reply, LocalTime now) const {
    WireClient after = *this;
    after.receive({from, self_, reply}, now);
    if (std::ranges::contains(after.news, LockNews::Kind::Granted, &LockNews::kind))
        return Gain::Grant;
    const bool has_moved =
        after.client_.session() && after.client_.deadline() != client_.deadline();
    return has_moved ? Gain::MoreTime : Gain::Nothing;
}

void WireClient::follow(LocalTime now, const client::Client* before) {
    using enum LockNews::Kind;
    while (!wishes_.empty() && client_.session()) {
        const auto wish = wishes_.extract(wishes_.begin());
        client_.acquire(id_of_lock(wish.key()), wish.mapped(), now, effects_);
    }
    if (!wishes_.empty() && !client_.opening()) client_.open(now, effects_);
    for (client::SendRequest& one : effects_.send)
        sent.emplace_back(self_, one.to, std::move(one.request));
    for (const client::Notice& notice : effects_.notices) {
        if (const auto* done = std::get_if<client::AcquireDone>(&notice))
            news.emplace_back(done->token ? Granted : Refused, done->lock.value - 1, done->token);
        if (const auto* lost = std::get_if<client::Lost>(&notice)) {
            const bool is_early =
                before != nullptr && allows_action(*before, lost->lock, lost->token, now);
            news.emplace_back(is_early ? Taken : Expired, lost->lock.value - 1, lost->token);
        }
    }
    effects_.clear();
}

}  // namespace lockstep::adversary
