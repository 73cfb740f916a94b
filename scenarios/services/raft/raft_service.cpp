#include "scenarios/services/raft/raft_service.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"
#include "properties/audit/table_audit.hpp"
#include "scenarios/plan/age.hpp"
#include "scenarios/services/raft/groups.hpp"
#include "scenarios/services/raft/raft_client.hpp"
#include "scenarios/services/raft/raft_host.hpp"
#include "scenarios/services/raft/raft_server.hpp"
#include "scenarios/services/raft/rude_client.hpp"
#include "scenarios/services/raft/server_settings.hpp"
#include "scenarios/services/raft/sharded_client.hpp"
#include "scenarios/world/log_audits.hpp"
#include "sim/disk.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::services {

namespace {

Prng own_luck(const scenario::Resolved& settings, const sim::Process& process) {
    return Prng(
        hash_words(settings.seed, hash_name("mixed-settings"), process.id().value, process.life()));
}

void mix_client_settings(client::Config& config, Prng luck) {
    config.ttl = config.ttl * luck.between(std::int64_t{1}, std::int64_t{2});
    config.hold_max = config.hold_max * luck.between(std::int64_t{0}, std::int64_t{2});
    config.renewals_kept = std::size_t{2} << luck.below(4);
    // The service must enforce its own limit, too.
    if (luck.below(2) == 0) config.requests_max *= 4;
}

/// No client is slower or less careful than the scenario says, so all limits stay valid.
void mix_client_times(client::Config& config, Prng luck) {
    config.renew_every = luck.between(config.renew_every * 3 / 4, config.renew_every);
    config.retry_every = luck.between(config.retry_every * 3 / 4, config.retry_every);
    config.jitter_percent = luck.between(std::int64_t{0}, config.jitter_percent * 2);
    config.margin += luck.between(Duration(), config.ttl / 100);
    config.drift_bound.value += luck.between(std::int64_t{0}, million / 100);
}

}  // namespace

RaftService::RaftService(const scenario::Resolved& settings, world::Recorder& recorder)
    : settings_(settings),
      recorder_(recorder),
      server_(server_settings(settings)),
      log_audits_(std::make_unique<world::LogAudits>(settings, recorder)) {
    for (std::uint32_t i = 1; i <= settings.servers.size(); ++i) members_.push_back(NodeId(i));
    server_.raft.members = members_;
    // Only a group has a first log, in which an old cluster has its term and index.
    if (settings.has_groups() || settings.age > 0) groups_ = std::make_unique<Groups>(settings);
    const std::uint64_t log = std::max<std::uint64_t>(
        settings.snapshot_every,
        settings.locks.size() + settings.clients.size() * settings.sessions);
    for (std::uint32_t group = 0; group < settings.shards; ++group) {
        const LogIndex first = groups_ ? groups_->first_index(group) : LogIndex();
        shards_.push_back({FirstApplier(log),
                           settings.audits ? std::make_unique<audit::TableAudit>(first) : nullptr});
    }
}

RaftService::~RaftService() = default;

server::Config RaftService::server_config(const sim::Process& process) const {
    server::Config config = server_;
    config.raft.self = process.id();
    config.raft.counters_from = scenario::Age(settings_).counters(process.id(), process.life());
    if (settings_.mixed_settings) mix_settings(config, settings_.ttl, own_luck(settings_, process));
    return config;
}

std::unique_ptr<sim::Program> RaftService::make_server(sim::Process& process, std::size_t) {
    server::Config config = server_config(process);
    if (!groups_) {
        auto only = std::make_unique<RaftServer>(process, recorder_, shards_[0].applier,
                                                 std::move(config), shards_[0].table_audit.get());
        log_audits_->watch(process.id(), only->log());
        return only;
    }
    // A power loss may bring a removed file back, so this is done at each start.
    if (groups_->has_lost_disk(process.id()))
        for (const std::string& file : process.disk().files()) process.disk().remove(file);
    config.raft.members.clear();
    std::vector<std::unique_ptr<RaftServer>> servers(shards_.size());
    for (std::uint32_t group = 0; group < shards_.size(); ++group) {
        if (!groups_->hosts(process.id(), group)) continue;
        config.preferred_leader = (*groups_)[group].preferred_leader;
        servers[group] =
            std::make_unique<RaftServer>(process, recorder_, shards_[group].applier, config,
                                         shards_[group].table_audit.get(), groups_.get(), group);
        log_audits_->watch(process.id(), servers[group]->log());
    }
    return std::make_unique<RaftHost>(std::move(servers));
}

client::Config RaftService::client_config(const sim::Process& process, std::uint32_t group) const {
    client::Config config;
    config.self = process.id();
    config.servers = groups_ ? (*groups_)[group].directory.servers : members_;
    if (groups_) config.lock_names = groups_->lock_names();
    config.ttl = settings_.ttl;
    config.renew_every = settings_.renew_every;
    config.drift_bound = settings_.drift_bound;
    config.margin = settings_.margin;
    config.hold_max = settings_.hold_max;
    config.requests_max = std::max<std::uint64_t>(1, settings_.limits.requests_per_session / 2);
    config.counters_from = scenario::Age(settings_).counters(process.id(), process.life());
    if (mixed_clients.in(settings_))
        mix_client_times(config, Prng(own_luck(settings_, process).next()));
    if (settings_.mixed_settings) mix_client_settings(config, own_luck(settings_, process));
    return config;
}

std::unique_ptr<world::LockClient> RaftService::make_client(sim::Process& process,
                                                            world::ClientSlot slot) {
    const auto make = [this, &process, slot](std::uint32_t group) {
        const world::ClientSlot timers{slot.index + group * settings_.sessions};
        auto client = std::make_unique<RaftClient>(process, recorder_, timers,
                                                   client_config(process, group), settings_.audits);
        if (groups_) client->join(groups_->route(group), (*groups_)[group].directory);
        return client;
    };
    if (shards_.size() == 1) return make(0);
    return std::make_unique<ShardedClient>(process, recorder_, *groups_, settings_.ttl, make);
}

std::unique_ptr<sim::Program> RaftService::make_rude_client(sim::Process& process,
                                                            const bool& stopping) {
    const auto locks = static_cast<std::uint32_t>(settings_.locks.size());
    const std::uint32_t group =
        groups_ ? groups_->group_of(LockId(1 + process.id().value % locks)) : 0;
    auto client =
        std::make_unique<RudeClient>(process, recorder_, client_config(process, group), locks,
                                     stopping, settings_.mixed_settings, settings_.audits);
    client->remember_in(guessed_[process.id()]);
    if (groups_)
        client->join(groups_->route(group), (*groups_)[group].directory, (*groups_)[group].locks);
    return client;
}

std::optional<sim::ProcessId> RaftService::who_is(std::string_view role) const {
    const sim::ProcessId leader = leader_of(0);
    if (role == "leader") {
        if (!leader) return std::nullopt;
        return leader;
    }
    if (role == "follower") {  // the next running voter after the leader
        const auto servers = static_cast<std::uint32_t>(settings_.servers.size());
        for (std::uint32_t i = 0; leader && i + 1 < servers; ++i) {
            const sim::ProcessId next((leader.value + i) % servers + 1);
            if (groups_ && !(*groups_)[0].known.votes(next)) continue;
            const bool* down = down_.find(next);
            if (down == nullptr || !*down) return next;
        }
        return std::nullopt;
    }
    const LockView* view = nullptr;
    std::uint32_t lowest = world::no_group;  // the group of `view`
    for (const auto& [id, lock] : locks_) {
        const bool has =
            role == "holder" ? static_cast<bool>(lock.holder.session) : !lock.waiters.empty();
        const std::uint32_t group = groups_ ? groups_->group_of(id) : 0;
        if (!has || (view != nullptr && group > lowest)) continue;
        if (view == nullptr || group < lowest || lock.holder.token > view->holder.token)
            view = &lock;
        lowest = group;
    }
    if (view == nullptr) return std::nullopt;
    if (role == "holder") return client_of(view->holder.session);
    if (role == "next-waiter") return client_of(view->waiters.front().session);
    return std::nullopt;
}

void RaftService::on_event(const world::Stamp& stamp, const events::Event& event) {
    Shard& shard = shards_[stamp.group == world::no_group ? 0 : stamp.group];
    if (const auto* became = std::get_if<events::BecameLeader>(&event)) {
        if (became->term >= shard.leader_term) {
            shard.leader_term = became->term;
            shard.leader = stamp.process;
        }
    } else if (const auto* stepped = std::get_if<events::SteppedDown>(&event)) {
        if (stamp.process == shard.leader && stepped->term >= shard.leader_term) shard.leader = {};
    } else if (const auto* opened = std::get_if<events::SessionOpened>(&event)) {
        sessions_[opened->session] = opened->client;
    } else if (const auto* granted = std::get_if<events::Granted>(&event)) {
        on(*granted);
    } else if (const auto* queued = std::get_if<events::Queued>(&event)) {
        locks_[queued->lock].waiters.push_back({queued->session, queued->seq});
    } else if (const auto* released = std::get_if<events::Released>(&event)) {
        LockView& view = locks_[released->lock];
        if (view.holder.token == released->token) view.holder.session = SessionId();
        if (!view.holder.session && view.waiters.empty()) locks_.erase(released->lock);
    } else if (const auto* over = std::get_if<events::HoldEnded>(&event)) {
        LockView& view = locks_[over->lock];
        if (view.holder.token == over->token) view.holder.session = SessionId();
    } else if (const auto* delayed = std::get_if<events::DelayStarted>(&event)) {
        LockView& view = locks_[delayed->lock];
        if (view.holder.token == delayed->token) view.holder.session = SessionId();
    } else if (const auto* cancelled = std::get_if<events::Cancelled>(&event)) {
        LockView& view = locks_[cancelled->lock];
        if (cancelled->effect == events::CancelEffect::ReleasedGrant &&
            view.holder.session == cancelled->session)
            view.holder.session = SessionId();
        leave_queue(cancelled->lock, cancelled->session, cancelled->seq);
    } else if (const auto* ended = std::get_if<events::SessionEnded>(&event)) {
        on(*ended);
    }
}

void RaftService::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    if (std::holds_alternative<sim::ProcessStarted>(event)) down_[stamp.process] = false;
    if (!std::holds_alternative<sim::ProcessStopped>(event)) return;
    down_[stamp.process] = true;
    for (Shard& shard : shards_)
        if (stamp.process == shard.leader) shard.leader = {};
}

void RaftService::on(const events::Granted& e) {
    LockView& view = locks_[e.lock];
    leave_queue(e.lock, e.session, e.seq);
    view.holder = {e.session, e.token};
}

void RaftService::on(const events::SessionEnded& e) {
    for (auto& [id, view] : locks_) {
        if (view.holder.session == e.session) view.holder.session = SessionId();
        std::erase_if(view.waiters, [&](const Waiter& w) { return w.session == e.session; });
    }
    sessions_.erase(e.session);
}

void RaftService::leave_queue(LockId lock, SessionId session, RequestSeq seq) {
    auto& waiters = locks_[lock].waiters;
    const auto is_it = [&](const Waiter& w) { return w.session == session && w.seq == seq; };
    // The waiter that gets the lock is at the front.
    if (!waiters.empty() && is_it(waiters.front()))
        waiters.pop_front();
    else
        std::erase_if(waiters, is_it);
}

std::optional<sim::ProcessId> RaftService::client_of(SessionId session) const {
    const NodeId* client = sessions_.find(session);
    if (client == nullptr) return std::nullopt;
    return *client;
}

}  // namespace lockstep::services
