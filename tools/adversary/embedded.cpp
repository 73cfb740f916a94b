// The layer `embedded`: lock servers, and applications that use core/client. Beside the rules of
// Raft, only what the applications see is checked.
#include "core/node/ask.hpp"
#include "scenarios/plan/age.hpp"
#include "tools/adversary/decisions.hpp"
#include "tools/adversary/futures/users.hpp"
#include "tools/adversary/futures/wire_processes.hpp"
#include "tools/adversary/server_cluster.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <utility>

namespace lockstep::adversary {
namespace {

class Embedded final : public ServerCluster {
public:
    explicit Embedded(Stage& run) : ServerCluster(run), users_(run) {
        for (std::size_t lock = 0; lock <= spare_lock(stage.settings); ++lock)
            names_.push_back(node::blob_of(lock_name(run.settings, lock)));
        for (std::size_t place = 0; place < stage.settings.clients.size(); ++place)
            users_.all.push_back(new_user(place));
    }

private:
    void act(Move::Kind kind, Host& host, Choices& choices) override;
    void receive(Host& host, Packet packet) override;
    void on_step(Host& host) override {
        if (!stage.tells() || !server_of(host).replica().leads()) return;
        for (const events::Event& event : effects.events)
            tell_change_of_lock(stage, host.id, event);
    }
    void on_reply(NodeId server, NodeId caller, const wire::Reply& reply) override;
    std::string describe(const Packet& packet) const override {
        return packet.call == 0 ? Cluster::describe(packet)
                                : wire_text(replies_[packet.call - 1].reply);
    }
    sim::SimTime others_due() const override { return users_.due(); }
    void on_time() override {
        users_.run_timers();
        send_requests();
    }
    /// All servers that a client knows may have been replaced.
    void on_fault_free() override {
        for (User& user : users_.all) users_.receive(user, {{}, user.id, Message::Begin{roster()}});
    }

    bool has_users() const override { return true; }
    std::unique_ptr<ServerProcess> copy_server(const Host& host) override {
        return copy_of(server_of(host), settings_of(host));
    }
    UserCopies copy_users() override;

    client::Config config_for(NodeId id, Duration lease) const;
    User new_user(std::size_t place);
    void acquire(User& user, Choices& choices);
    void await_renewal(Choices& choices);
    void send_requests();
    static const WireClient& client_of(const User& user) {
        return dynamic_cast<const WireClient&>(*user.client);
    }

    std::vector<Blob> names_;
    Users users_;
    std::uint64_t lives_ = 0;  ///< of all applications together
    struct SentReply {
        wire::Reply reply;
        bool is_slow;  ///< time has passed since the last request of its client reached a server
    };
    std::deque<SentReply> replies_;  ///< Packet::call is the place of one, from one
    std::map<NodeId, sim::SimTime> last_asked_;
};

client::Config Embedded::config_for(NodeId id, Duration lease) const {
    return {.self = id,
            .servers = founders(),
            .ttl = lease,
            .renew_every = lease / 3,
            .drift_bound = stage.settings.drift_bound,
            .margin = {},
            .retry_every = lease / 16,
            .lock_names = names_};
}

/// Each life of an application chooses its own settings.
User Embedded::new_user(std::size_t place) {
    const NodeId id = stage.caller_id(place);
    Prng random(hash_words(stage.settings.seed, hash_name("adversary/users"), ++lives_));
    const auto times = [&random](std::int64_t most) {
        return random.between(std::int64_t{1}, most);
    };
    client::Config config = config_for(id, stage.settings.ttl * (1 + times(4)) / 4);
    config.renew_every = config.ttl / (random.below(4) == 0 ? 3 * times(8) : 3);
    config.retry_every = config.ttl / (8 * times(3));
    config.jitter_percent = times(50) - 1;
    config.drift_bound.value *= random.below(4) == 0 ? times(5) : 1;
    config.margin = random.below(2) == 0 ? Duration() : config.ttl / (20 * times(10));
    config.hold_max = stage.settings.hold_max * (times(3) - 1);
    config.requests_max = random.below(4) == 0 ? 2 + random.below(8) : config.requests_max;
    config.renewals_kept = std::size_t{2} << random.below(4);
    config.counters_from = scenario::Age(stage.settings).counters(id, lives_);
    const Ppm slow = random.below(2) == 0 ? stage.settings.drift_bound : Ppm();
    const LocalTime reading = LocalTime() + scenario::Age(stage.settings).uptime(id, lives_);
    User user{id,
              stage.name(id),
              std::make_unique<WireClient>(config, Prng(random.next())),
              {stage.now.time, reading, slow}};
    if (random.below(4) == 0) user.polls_every = config.ttl / (1 + times(4));
    return user;
}

UserCopies Embedded::copy_users() {
    const auto new_client = [this](NodeId id, Duration lease) {
        client::Config config = config_for(id, lease);
        config.servers = roster().servers;
        return std::make_unique<WireClient>(config, Prng(id.value));
    };
    UserCopies copies{{}, users_.highest, new_client};
    for (const User& user : users_.all)
        copies.users.emplace_back(user.id, user.name, std::make_unique<WireClient>(client_of(user)),
                                  user.clock, user.requests);
    return copies;
}

void Embedded::act(Move::Kind kind, Host& /*host*/, Choices& choices) {
    using enum Move::Kind;
    on_time();
    const std::size_t place = stage.subject ? 0 : choices.below(users_.all.size());
    User& user = users_.all[place];
    if (kind == Acquire) acquire(user, choices);
    if (kind == Release) {
        std::vector<std::size_t> held;
        for (const auto& [lock, request] : user.requests)
            if (request.token) held.push_back(lock);
        if (!held.empty()) users_.release(user, choices.recent(held));
    } else if (kind == Renew) {
        await_renewal(choices);
    } else if (kind == Close && choices.rarely(3)) {
        stage.tell(NoteKind::Fault, user.id, "FAULT: is killed, and starts again");
        user = new_user(place);
    } else if (kind == Close) {
        users_.close(user);
    }
    send_requests();
}

void Embedded::acquire(User& user, Choices& choices) {
    constexpr std::array<std::int64_t, 3> half_leases{0, 1, 3};
    const std::size_t locks = stage.settings.locks.size();
    const std::size_t first = stage.subject.value_or(choices.below(locks));
    std::optional<Duration> wait;
    if (choices.rarely(2)) wait = stage.settings.ttl * half_leases.at(choices.below(3)) / 2;
    const std::size_t count = choices.rarely(6) ? locks : 1;
    for (std::size_t i = 0; i < count; ++i) users_.acquire(user, (first + i) % locks, wait);
}

/// Clients decide for themselves when they renew. So time passes until one has a timer due. The
/// leader's own timers may then fire while it waits for the others.
void Embedded::await_renewal(Choices& choices) {
    const Duration longest = stage.settings.election_min;
    const Duration span = std::min(users_.due() - stage.now.time, longest);
    if (choices.rarely(2)) return run_with_slow_links(std::min(span + longest / 2, longest));
    run_for(span, [] { return false; });
}

void Embedded::send_requests() {
    for (Message& message : std::exchange(users_.sent, {}))
        send({.from = message.from,
              .to = message.to,
              .kind = Packet::Request,
              .request = std::get<wire::Request>(std::move(message.body))});
}

void Embedded::on_reply(NodeId server, NodeId caller, const wire::Reply& reply) {
    replies_.emplace_back(reply, last_asked_[caller] < stage.now.time);
    send({.from = caller,
          .to = server,
          .kind = Packet::Reply,
          .call = replies_.size(),
          .part = Packet::Part::Answer});
}

void Embedded::receive(Host& host, Packet packet) {
    if (packet.request) last_asked_[packet.from] = stage.now.time;
    if (packet.call == 0) return ServerCluster::receive(host, std::move(packet));
    User& user = *users_.find(packet.from);
    const auto& [reply, is_slow] = replies_[packet.call - 1];
    const Message answer{packet.to, user.id, reply};
    if (awaits_answer())
        before_answer(answer,
                      client_of(user).gain_of(packet.to, reply, user.clock.at(stage.now.time)),
                      is_slow, stage.tells() ? describe(packet) : "");
    users_.receive(user, answer);
    send_requests();
}

}  // namespace

std::unique_ptr<Cluster> make_embedded(Stage& stage) {
    return std::make_unique<Embedded>(stage);
}

}  // namespace lockstep::adversary
