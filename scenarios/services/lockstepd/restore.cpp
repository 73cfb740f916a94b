#include "scenarios/services/lockstepd/restore.hpp"

#include "core/base/assert.hpp"
#include "core/base/in_seconds.hpp"
#include "core/raft/log_file.hpp"
#include "properties/audit/backup_audit.hpp"
#include "properties/facts/testimony.hpp"
#include "scenarios/services/lockstepd/http_client.hpp"
#include "scenarios/services/lockstepd/messages.hpp"
#include "scenarios/services/lockstepd/node_server.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/disk.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace lockstep::services::lockstepd {

/// A NodeServer that the operator restarts once, and that stops at the loss.
class Restore::Server final : public sim::Program {
public:
    Server(sim::Process& process, Restore& restore)
        : restore_(restore),
          old_(!restore.lost(process)),
          node_(process, restore.scene_, &restore) {}

    void start(sim::Process& process) override {
        if (!old_) {
            restore_.begin_new_life(process);
        } else {
            const Duration left = restore_.lost_at_ - process.true_now();
            const bool restarts = process.life() == 1;
            const Duration lasts = restarts ? process.prng().between(left / 4, left / 2) : left;
            process.set_timer(stop, process.now() + lasts);
        }
        node_.start(process);
    }
    void on_message(sim::Process& process, sim::Envelope& message) override {
        if (runs(process) && (old_ || reaches_new_cluster(message)))
            node_.on_message(process, message);
    }
    void on_timer(sim::Process& process, sim::TimerId timer) override {
        if (timer == stop) return process.fail();
        if (runs(process)) node_.on_timer(process, timer);
    }
    void on_reset(sim::Process& process, sim::ProcessId peer) override {
        if (runs(process)) node_.on_reset(process, peer);
    }

private:
    static constexpr sim::TimerId stop = 15;  ///< above the timers of NodeServer

    bool runs(sim::Process& process) const {
        if (!old_ || !restore_.lost(process)) return true;
        process.fail();
        return false;
    }
    /// The old servers' connections have ended. Every second client learns the new addresses only
    /// after a lease, so no refused renewal tells it that its lock is gone.
    bool reaches_new_cluster(const sim::Envelope& message) const {
        const Scene& scene = restore_.scene_;
        if (message.from.value > scene.settings.servers.size())
            return message.from.value % 2 == 0 ||
                   message.sent >= restore_.lost_at_ + scene.times.lease;
        const auto renewed = restore_.renewed_.find(message.from);
        return renewed != restore_.renewed_.end() && message.sent >= renewed->second;
    }

    Restore& restore_;
    const bool old_;  ///< this life belongs to the old cluster
    NodeServer node_;
};

/// An HttpClient whose machine also asks each server for a backup, as `lockstepctl backup` does.
class Restore::Client final : public world::LockClient {
public:
    Client(sim::Process& process, Restore& restore, world::ClientSlot slot)
        : process_(process),
          restore_(restore),
          timer_(slot.first_timer() + timers - 1),
          client_(process, restore.scene_, slot) {
        client_.on_lost([this](LockId lock, FencingToken token, events::LossReason reason) {
            tell_lost(lock, token, reason);
        });
    }

    void open() override {
        if (!std::exchange(asks_, true)) ask_for_backup();
        client_.open();
    }
    bool has_session() const override { return client_.has_session(); }
    world::Acquired acquire(LockId lock, Duration wait_max) override {
        const world::Acquired result = client_.acquire(lock, wait_max);
        if (result.granted() && restore_.plan_) restore_.scene_.hit("granted-after-restore");
        return result;
    }
    bool may_act(LockId lock) override { return client_.may_act(lock); }
    void release(LockId lock, Duration patience) override { client_.release(lock, patience); }
    void close() override { client_.close(); }

    bool on_message(sim::Envelope& message) override {
        if (!message.payload.holds<HttpResponse>()) return client_.on_message(message);
        const auto& response = message.payload.get<HttpResponse>();
        if (!calls_.contains(response.id)) return client_.on_message(message);
        if (response.status == 200 && !restore_.lost(process_))
            restore_.take_backup(message.from, response.body, calls_.at(response.id));
        return true;
    }
    void on_timer(sim::TimerId timer) override {
        if (timer == timer_) return ask_for_backup();
        client_.on_timer(timer);
    }
    void on_reset(sim::ProcessId peer) override { client_.on_reset(peer); }

private:
    void ask_for_backup() {
        if (restore_.lost(process_)) return;
        process_.set_timer(timer_, process_.now() + Duration{restore_.lost_at_.ns / 16});
        if (!restore_.backs_up(process_)) return;
        const Call call{Verb::Backup};
        for (const raft::Member& member : restore_.scene_.groups[0].known.members) {
            if (restore_.backups_.contains(member.id)) continue;
            const node::CallId id = restore_.scene_.audit.sent(process_.id(), call);
            calls_.emplace(id, process_.true_now());
            process_.send_value(member.id,
                                HttpRequest{id, call.verb, text_of(call, "", process_.prng())});
        }
    }

    sim::Process& process_;
    Restore& restore_;
    const sim::TimerId timer_;
    HttpClient client_;
    bool asks_ = false;
    std::map<node::CallId, sim::SimTime> calls_;  ///< when each call for a backup was sent
};

Restore::Restore(Scene& scene)
    : scene_(scene), lost_at_{std::min(lost_at.in(scene.settings), scene.settings.faults_for).ns} {}

std::unique_ptr<sim::Program> Restore::make_server(sim::Process& process) {
    return std::make_unique<Server>(process, *this);
}

std::unique_ptr<world::LockClient> Restore::make_client(sim::Process& process,
                                                        world::ClientSlot slot) {
    return std::make_unique<Client>(process, *this, slot);
}

std::uint64_t Restore::new_cluster() const {
    return scene_.config.cluster + 1;
}

// Clients always ask for the scenario's lease. So a server with a lower limit refuses their
// acquires, but still renews their leases.
void Restore::configure(sim::Process& process, node::Config& config) {
    Duration limit = scene_.times.lease;
    if (lost(process)) {
        config.cluster = new_cluster();
    } else if (process.life() > 1) {
        if (process.prng().below(4) != 0)
            limit = milliseconds(std::max<std::int64_t>(limit.ns / million / 8, 1));
        if (backs_up(process)) limit = std::min(limit, limits_[process.id()]);
    }
    if (!lost(process)) limits_[process.id()] = limit;
    config.server.ttl_max = limit;
    config.server.ttl_min = std::min(config.server.ttl_min, limit);
}

void Restore::take_backup(sim::ProcessId server, std::string_view body, sim::SimTime asked) {
    const Result<node::Backup> backup = node::parse_backup(body);
    LOCKSTEP_ASSERT(backup.has_value(), "the backup {}", backup.error().message);
    backups_.emplace(server, backup.value());
    if (!scene_.weather.disks_honest()) return;
    world::always_audited(scene_.recorder, properties::PropertyId::Http1, server,
                          [&] { check_backup(backup.value(), asked); });
}

/// A wrong backup does harm only if a holder works on for long after the loss, which is rare.
void Restore::check_backup(const node::Backup& backup, sim::SimTime asked) const {
    for (LockId lock(1); lock.value <= scene_.settings.locks.size(); lock = lock.next()) {
        const Claim* holder = scene_.claims[lock].holder();
        if (holder != nullptr && holder->began < asked && holder->ask)
            audit::check_backup_covers(backup.lease_max, scene_.times.lease,
                                       scene_.settings.lock_delay);
    }
}

/// A power loss may bring a removed log back, so this looks for old logs at each start.
void Restore::begin_new_life(sim::Process& process) {
    renewed_.emplace(process.id(), process.true_now());
    scene_.is_audited = false;
    if (!plan_) {
        plan_ = plan(process);
        for (std::uint32_t group = 0; group < scene_.groups.size(); ++group)
            members_.emplace_back(scene_.groups[group].known).since = {};
        scene_.recorder.testify(process.id(), {properties::Restored{}});
    }
    sim::Disk& disk = process.disk();
    for (raft::Identity identity = scene_.config.identity(0); identity.group < identity.groups;
         ++identity.group) {
        const std::string log = raft::LogFile::name_of(identity);
        std::vector<std::byte> content = disk.read(log);
        raft::apply_tail(disk.read(raft::LogFile::tail_of(log)), content);
        if (raft::wal::recover(content).head.identity.cluster == new_cluster()) continue;
        for (const std::string& file : disk.files())
            if (file == log || file.starts_with(log + ".")) disk.remove(file);
    }
}

node::RestorePlan Restore::plan(const sim::Process& process) {
    node::Backup backup = backups_.empty() ? node::Backup() : backups_.begin()->second;
    for (const auto& [server, answer] : backups_)
        backup.lease_max = std::max(backup.lease_max, answer.lease_max);
    node::RestoreWishes wishes;
    // A backup counts the long record of a revocation as a lease, so the operator knows better.
    if (backups_.size() < scene_.groups[0].known.members.size() || revokes.in(scene_.settings)) {
        wishes.quiet = scene_.times.lease + scene_.settings.lock_delay;
    } else if (std::ranges::all_of(limits_, [this](const auto& limit) {
                   return limit.second < scene_.times.lease;
               })) {
        scene_.hit("restored-after-lower-limit");
    }
    const std::int64_t clock = process.wall().ns / 1'000;
    Result<node::RestorePlan> planned = node::plan_restore(backup, wishes, clock);
    if (!planned) {
        wishes.tokens_above = highest_token() + 1;
        planned = node::plan_restore(backup, wishes, clock);
    }
    LOCKSTEP_ASSERT(planned.has_value(), "restore fails: {}", planned.error().message);
    scene_.recorder.note_as(world::NoteKind::Milestone, process.id(),
                            "begins a new cluster from a backup, with tokens above {} and a quiet "
                            "time of {}",
                            planned.value().first.value, span_in_seconds(planned.value().quiet));
    if (!wishes.quiet)
        world::always_audited(scene_.recorder, properties::PropertyId::Http1, process.id(), [&] {
            audit::check_quiet_time(planned.value().quiet, backup.lease_max);
        });
    return planned.value();
}

std::uint64_t Restore::highest_token() const {
    std::uint64_t highest = 0;
    for (LockId lock(1); lock.value <= scene_.settings.locks.size(); lock = lock.next())
        if (const Claim* claim = scene_.claims.latest_grant(lock, 0))
            highest = std::max(highest, claim->token.value);
    return highest;
}

std::optional<FirstState> Restore::first_state(std::uint32_t group) const {
    if (!plan_) return std::nullopt;
    // As in the old cluster, the groups stay apart, so that no two sessions have one number.
    const std::uint64_t apart =
        scene_.groups.first_index(group).value - scene_.groups.first_index(0).value;
    return FirstState{members_[group], LogIndex(plan_->first.value + apart), plan_->quiet};
}

Duration longest_restore(const scenario::Resolved& settings) {
    if (lost_at.in(settings).ns == 0) return {};
    return stretch(Times(settings).lease + settings.lock_delay, settings.drift_bound) +
           settings.live1_bound();
}

}  // namespace lockstep::services::lockstepd
