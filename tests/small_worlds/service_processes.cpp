#include "tests/small_worlds/service_processes.hpp"

#include "core/client/client.hpp"
#include "core/resource/store.hpp"
#include "core/server/server.hpp"
#include "tests/small_worlds/demand.hpp"
#include "tests/small_worlds/machine.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::test::small_worlds {
namespace {

constexpr Duration tick = seconds(1);
constexpr LockId the_lock(1);

bool moves_clock(const Input& input) {
    return input.is(Action::Tick) || input.is(Action::TickWhilePaused);
}
bool runs_timers(const Input& input) {
    return input.is(Action::Tick) || input.is(Action::Wake);
}

class ServerProcess : public Process<ServiceView> {
public:
    ServerProcess(int self, const ServiceBounds& bounds) : self_(self), bounds_(bounds) {
        restart();
    }

    void step(const Input& input, std::vector<Input>& sent) override {
        StateReader::reseed(*server_);
        handle(input);
        for (const server::Reply& reply : effects_.replies) check_renewal(reply.reply);
        machine_.write(effects_.persist);
        for (auto& [to, message] : effects_.to_peers)
            sent.push_back({self_, process_at(to), std::move(message)});
        for (auto& [to, reply] : effects_.replies)
            sent.push_back({self_, process_at(to), std::move(reply)});
        effects_.clear();
    }

    std::uint64_t fingerprint() const override {
        return machine_.reader().fingerprint(*server_, machine_);
    }

    ServiceView view() const override {
        server_->check_invariants();
        const lock::Table& table = server_->table();
        ServerView view{.leads = server_->replica().leads(),
                        .serves = server_->serves(),
                        .unsynced = !machine_.unsynced.empty(),
                        .term = server_->replica().term(),
                        .applied = table.applied(),
                        .table_hash = table.state_hash(),
                        .holder = {table.holder(the_lock), table.token_of(the_lock)},
                        .waiters = table.waiters(the_lock)};
        view.holder_expires = server_->is_expiring(view.holder.session);
        if (view.serves)
            table.for_each_session([&](SessionId id, Duration ttl, const auto& checkpoint) {
                const Duration left =
                    server_->is_expiring(id) ? Duration() : server_->lease_end(id) - machine_.now;
                view.leases.push_back({id, std::min(left, checkpoint.value_or(ttl))});
            });
        const LocalTime hold_end = StateReader::hold_end(*server_, {the_lock, view.holder.token});
        if (hold_end != LocalTime()) view.hold_left = hold_end - machine_.now;
        return view;
    }

private:
    void restart() {
        server::Config config;
        config.raft = replica_config(self_, bounds_.servers, tick);
        config.hold_max = tick * bounds_.hold_max;
        config.lock_delay = tick * bounds_.lock_delay;
        config.snapshot_every = bounds_.snapshot_every;
        if (bounds_.checkpoint_every > 0) config.checkpoint_every = tick * bounds_.checkpoint_every;
        if (bounds_.tight_limits) {
            config.raft.max_entries_per_append = config.large_table = config.expiries_at_once = 1;
            config.raft.max_snapshot_piece = 64;
            config.pending = 4;
        }
        machine_.crash();
        server_ = std::make_unique<server::Server>(std::move(config), machine_.disk, Prng(1),
                                                   machine_.now, effects_);
    }

    void handle(const Input& input) {
        LocalTime& now = machine_.now;
        if (moves_clock(input)) now = now + tick;
        if (const auto* message = std::get_if<raft::Message>(&input.content)) {
            machine_.before_receiving(*message, server_->replica());
            server_->step(address_of(input.from), raft::Message(*message), now, effects_);
        } else if (const auto* request = std::get_if<wire::Request>(&input.content)) {
            server_->step(server::ClientRequest{address_of(input.from), *request}, now, effects_);
        } else if (input.is(Action::Sync)) {
            server_->step(server::Persisted{machine_.sync()}, now, effects_);
        } else if (input.is(Action::Campaign)) {
            now = std::max(now, server_->replica().wake_at());  // only a leader times leases
            server_->step(server::Tick{}, now, effects_);
        } else if (input.is(Action::Crash)) {
            restart();
        } else if (runs_timers(input) && server_->wake_at() <= now) {
            const bool would_campaign =
                !server_->replica().leads() && server_->replica().wake_at() <= now;
            if (!would_campaign) server_->step(server::Tick{}, now, effects_);
        }
    }

    /// Nothing takes a proposed expiry back, so no renewal may follow it. The other order is
    /// correct even within one step: a renewal may have waited for a whole lease.
    void check_renewal(const wire::Reply& reply) const {
        const auto* renewal = std::get_if<wire::KeepAliveReply>(&reply);
        if (renewal == nullptr || renewal->status != events::AnswerStatus::Ok) return;
        const auto proposes_expiry = [&](const events::Event& event) {
            const auto* expiry = std::get_if<events::ExpiryProposed>(&event);
            return expiry != nullptr && expiry->session == renewal->session;
        };
        SMALL_WORLD_DEMAND("no-lost-grant",
                           !server_->is_expiring(renewal->session) ||
                               std::ranges::any_of(effects_.events, proposes_expiry),
                           "the leader renews session {} after it has proposed its expiry",
                           renewal->session.value);
    }

    int self_;
    const ServiceBounds& bounds_;
    Machine machine_;
    server::Effects effects_;
    std::unique_ptr<server::Server> server_;
};

/// A real client with a careless application. That asks for the lock in each new session. For each
/// grant, it reads the store and then writes. It never asks may_act(), so only fencing can stop it.
class ClientProcess : public Process<ServiceView> {
public:
    ClientProcess(int self, const ServiceBounds& bounds) : self_(self), bounds_(bounds) {
        restart();
    }

    void step(const Input& input, std::vector<Input>& sent) override {
        StateReader::reseed(*client_);
        if (const auto* reply = std::get_if<wire::ResourceReply>(&input.content))
            std::visit([&](const auto& answer) { continue_work(answer, sent); }, *reply);
        else
            handle(input);
        while (!effects_.notices.empty())
            for (const client::Notice& notice : std::exchange(effects_.notices, {}))
                react(notice, sent);
        if (work_.awaited == 0 && !client_->holds(the_lock, work_.token)) work_ = {};
        for (auto& [to, request] : effects_.send)
            sent.push_back({self_, process_at(to), std::move(request)});
        effects_.clear();
    }

    std::uint64_t fingerprint() const override {
        StateReader reader;
        reader.now = now_;
        return reader.fingerprint(*client_, work_, waits_, sessions_, starts_);
    }

    ServiceView view() const override {
        const bool holds = client_->holds(the_lock, work_.token);
        client::Effects ignored;
        return ClientView{
            .grant = {client_->session(), holds ? work_.token : FencingToken()},
            // The question changes a client, so it goes to a copy.
            .may_act = work_.token &&
                       client::Client(*client_).may_act(the_lock, work_.token, now_, ignored),
            .busy = waits_ || client_->opening(),
            .has_open_requests = StateReader::has_open_requests(*client_),
            .lease_left = client_->session() ? time_until(client_->deadline()) : Duration(),
            .hold_left = time_until(client_->hold_deadline(the_lock, work_.token)),
            .sessions = sessions_};
    }

private:
    struct Work {
        FencingToken token;
        std::uint64_t writes = 0;
        std::uint64_t awaited = 0;  ///< the operation whose answer leads to the next write, or zero
    };

    Duration own_tick() const { return tick * bounds_.clock_percent / 100; }
    /// By the servers' clocks.
    Duration time_until(LocalTime deadline) const {
        if (deadline == LocalTime::never()) return Duration::max();
        return (deadline - now_) * 100 / bounds_.clock_percent;
    }

    void restart() {
        client::Config config{.self = address_of(self_),
                              .servers = first_addresses(bounds_.servers),
                              .ttl = tick * bounds_.lease,
                              .renew_every = own_tick(),
                              .jitter_percent = 0,
                              .drift_bound = Ppm{250'000},
                              .margin = Duration(),
                              .retry_every = own_tick()};
        config.first_nonce = ++starts_ * 100;
        config.renewals_kept = bounds_.renewals_kept;
        client_ = std::make_unique<client::Client>(std::move(config), Prng(1));
        work_ = {};
        waits_ = false;
    }

    void handle(const Input& input) {
        if (const auto* reply = std::get_if<wire::Reply>(&input.content))
            client_->step(client::Receive{address_of(input.from), *reply}, now_, effects_);
        if (moves_clock(input)) now_ = now_ + own_tick();
        if (runs_timers(input) && client_->wake_at() <= now_)
            client_->step(client::Tick{}, now_, effects_);
        if (input.is(Action::Open)) client_->open(now_, effects_);
        if (input.is(Action::Acquire)) acquire(Duration::max());
        if (input.is(Action::AcquireBriefly)) acquire(own_tick());
        if (input.is(Action::Release)) client_->release(the_lock, work_.token, now_, effects_);
        if (input.is(Action::Close)) client_->close(now_, effects_);
        if (input.is(Action::Crash)) restart();
    }

    void acquire(Duration wait_max) {
        waits_ = true;
        client_->acquire(the_lock, wait_max, now_, effects_);
    }

    void react(const client::Notice& notice, std::vector<Input>& sent) {
        if (std::holds_alternative<client::SessionReady>(notice)) {
            ++sessions_;
            acquire(Duration::max());
        } else if (const auto* done = std::get_if<client::AcquireDone>(&notice)) {
            waits_ = false;
            work_ = {done->token};
            if (!work_.token || bounds_.writes == 0) return;
            work_.awaited = work_.token.value * 100;  // no two grants share an operation
            sent.push_back(to_store(wire::Read{the_lock, work_.token, work_.awaited}));
        }
    }

    void continue_work(const auto& answer, std::vector<Input>& sent) {
        if constexpr (requires { answer.version; }) {
            if (answer.op != work_.awaited) return;
            work_.awaited = 0;
            if (!answer.accepted) return;
            const std::uint64_t op = answer.op + 1;
            sent.push_back(to_store(
                wire::Write{the_lock, work_.token, ++work_.writes, op, answer.version, 0}));
            if (std::cmp_less(work_.writes, bounds_.writes)) work_.awaited = op;
        }
    }

    Input to_store(const wire::ResourceRequest& request) const {
        return {self_, bounds_.servers + bounds_.clients, request};
    }

    int self_;
    const ServiceBounds& bounds_;
    LocalTime now_ = start_time;
    client::Effects effects_;
    std::unique_ptr<client::Client> client_;
    Work work_;
    bool waits_ = false;
    std::size_t sessions_ = 0;
    std::uint64_t starts_ = 0;
};

/// A real store with an instant disk. Checks mutual exclusion: nobody else writes between a
/// holder's read and its write.
class StoreProcess : public Process<ServiceView> {
public:
    explicit StoreProcess(resource::Fencing fencing) : store_(fencing, {}) {}

    void step(const Input& input, std::vector<Input>& sent) override {
        const auto* request = std::get_if<wire::ResourceRequest>(&input.content);
        if (request == nullptr) return;
        const std::uint64_t version = store_.record().version;
        resource::Effects effects;
        store_.step(resource::Request{address_of(input.from), *request}, effects);
        check_durable(effects);
        if (!effects.persist.empty()) {
            disk_ = std::get<resource::Record>(effects.persist.back().entry);
            store_.step(resource::Persisted{effects.persist.back().id}, effects);
            check_durable(effects);
        }
        if (const auto* write = std::get_if<wire::Write>(request))
            SMALL_WORLD_DEMAND(
                "mutual-exclusion",
                store_.record().version == version || write->read_version == version,
                "lost update: the holder of token {} read version {}, and overwrites version {}",
                write->token.value, write->read_version, version);
        for (const auto& [to, reply] : effects.replies)
            sent.push_back({input.to, process_at(to), reply});
    }

    std::uint64_t fingerprint() const override { return StateReader().fingerprint(store_, disk_); }
    ServiceView view() const override { return StoreView{store_.record().n}; }

private:
    void check_durable(const resource::Effects& effects) const {
        SMALL_WORLD_DEMAND("durable-promises", effects.replies.empty() || store_.record() == disk_,
                           "the store answers from a record that is not on its disk");
    }

    resource::Store store_;
    resource::Record disk_;
};

}  // namespace

std::unique_ptr<Process<ServiceView>> make_service_process(int self, const ServiceBounds& bounds) {
    if (self < bounds.servers) return std::make_unique<ServerProcess>(self, bounds);
    if (self < bounds.servers + bounds.clients)
        return std::make_unique<ClientProcess>(self, bounds);
    return std::make_unique<StoreProcess>(bounds.fencing);
}

}  // namespace lockstep::test::small_worlds
