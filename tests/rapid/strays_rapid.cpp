// Three servers and two clients on a lossy network. Before each real input, they get a stray one.
#include "tests/rapid/luck.hpp"
#include "tests/rapid/strays.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep::test::strays {
namespace {

class Group {
public:
    explicit Group(std::uint64_t seed) : prng_(seed) {
        for (const NodeId id : ids_) {
            server::Config& config = configs_[id];
            config.raft.self = id;
            config.raft.members = ids_;
            config.raft.election_min = milliseconds(150);
            config.raft.election_max = milliseconds(300);
            config.raft.heartbeat = milliseconds(50);
            config.snapshot_every = 8;
            server::Effects effects;
            servers_.try_emplace(id, config, raft::Stored(), Prng(prng_.next()), now_, effects);
            carry_out(id, effects);
        }
        for (const NodeId id : {NodeId(11), NodeId(12)})
            clients_.try_emplace(id, client::Config{id, ids_, seconds(1), milliseconds(200)},
                                 Prng(prng_.next()));
    }

    void play(int steps) {
        for (int step = 0; step < steps; ++step) {
            now_ = now_ + prng_.between(Duration(), milliseconds(4));
            if (step % 500 == 499) cut_off_ = ids_[prng_.below(ids_.size())];
            for (auto& [id, server] : servers_)
                if (server.wake_at() <= now_) post(id, server::Tick{});
            for (auto& [id, client] : clients_) work(id, client);
            for (int left = 4; left > 0 && !mail_.empty(); --left) deliver();
        }
    }
    std::uint64_t grants() const { return grants_; }

private:
    using Input = std::variant<server::Input, client::Input>;

    void post(NodeId to, server::Input input) { mail_.emplace_back(to, std::move(input)); }
    bool arrives(NodeId from, NodeId to) {
        return from != cut_off_ && to != cut_off_ && prng_.below(50) != 0;
    }

    void deliver() {
        auto [to, input] = std::move(mail_.front());
        mail_.pop_front();
        now_ = now_ + Duration{1};  // so that each stray is another one
        if (auto* for_server = std::get_if<server::Input>(&input))
            step(to, std::move(*for_server));
        else
            step(to, std::get<client::Receive>(std::get<client::Input>(std::move(input))));
    }

    void step(NodeId id, server::Input&& input) {
        server::Server& server = servers_.at(id);
        deliver_stray(server, configs_.at(id).raft, now_);
        if (prng_.below(64) == 0) damage_file(server.replica().stored(), now_);
        server::Effects effects;
        server.step(std::move(input), now_, effects);
        carry_out(id, effects);
    }

    void carry_out(NodeId id, server::Effects& effects) {
        for (raft::Send& send : effects.to_peers) {
            forge_frame({{7, id}, send.message}, {7, send.to}, now_);
            if (arrives(id, send.to))
                post(send.to, server::PeerMessage{id, std::move(send.message)});
        }
        for (server::Reply& reply : effects.replies) {
            check_round_trip(reply.reply);
            if (arrives(id, reply.to))
                mail_.emplace_back(reply.to,
                                   client::Input(client::Receive{id, std::move(reply.reply)}));
        }
        if (!effects.persist.empty()) post(id, server::Persisted{effects.persist.back().id});
    }

    void step(NodeId id, client::Receive&& received) {
        client::Client& client = clients_.at(id);
        if (const auto* answer = std::get_if<wire::RequestReply>(&received.reply))
            deliver_stray(client, received.from, *answer, now_);
        if (const auto* renewed = std::get_if<wire::KeepAliveReply>(&received.reply))
            deliver_stray(client, received.from, *renewed, now_);
        client::Effects effects;
        client.step(std::move(received), now_, effects);
        carry_out(id, effects);
    }

    void work(NodeId id, client::Client& client) {
        client::Effects effects;
        client.step(client::Tick{}, now_, effects);
        const LockId lock(1);
        if (!client.session() && !client.opening())
            client.open(now_, effects);
        else if (client.holds(lock, tokens_[id]) && prng_.below(16) == 0)
            client.release(lock, tokens_[id], now_, effects);
        else if (client.session() && prng_.below(64) == 0)
            client.acquire(lock, milliseconds(100), now_, effects);
        carry_out(id, effects);
    }

    void carry_out(NodeId id, client::Effects& effects) {
        for (client::SendRequest& send : effects.send) {
            check_round_trip(send.request);
            if (arrives(id, send.to))
                post(send.to, server::ClientRequest{id, std::move(send.request)});
        }
        for (const client::Notice& notice : effects.notices)
            if (const auto* done = std::get_if<client::AcquireDone>(&notice); done && done->token) {
                tokens_[id] = done->token;
                ++grants_;
            }
    }

    const std::vector<NodeId> ids_{NodeId(1), NodeId(2), NodeId(3)};
    Prng prng_;
    LocalTime now_;
    NodeId cut_off_;
    std::map<NodeId, server::Config> configs_;
    std::map<NodeId, server::Server> servers_;
    std::map<NodeId, client::Client> clients_;
    std::map<NodeId, FencingToken> tokens_;
    std::deque<std::pair<NodeId, Input>> mail_;
    std::uint64_t grants_ = 0;
};

}  // namespace

TEST_CASE("strays: garbled, foreign and very late inputs change nothing") {
    check_with_luck(30, [](Luck& luck) {
        Group group(luck.next());
        group.play(3'000);
        RC_ASSERT(group.grants() > 0U);
    });
}

TEST_CASE("wire: each field of a resource's messages survives the codec") {
    const LockId lock(1);
    const FencingToken token(2);
    CHECK_NOTHROW(check_round_trip(wire::ResourceRequest(wire::Write{lock, token, 3, 4, 5, 6})));
    CHECK_NOTHROW(check_round_trip(wire::ResourceRequest(wire::Read{lock, token, 3})));
    CHECK_NOTHROW(check_round_trip(wire::ResourceRequest(wire::Call{lock, token, 3, 4, 5})));
    CHECK_NOTHROW(check_round_trip(wire::ResourceReply(wire::WriteReply{3, true, 4, token})));
    CHECK_NOTHROW(check_round_trip(wire::ResourceReply(wire::ReadReply{3, true, 4, 5, token})));
    CHECK_NOTHROW(check_round_trip(wire::ResourceReply(wire::CallReply{3, 4, true, true, 5})));
}

}  // namespace lockstep::test::strays
