#include "tools/adversary/cluster.hpp"

#include "core/raft/codec.hpp"
#include "core/wire/codec.hpp"
#include "scenarios/plan/age.hpp"
#include "scenarios/services/raft/server_settings.hpp"
#include "tools/adversary/decisions.hpp"
#include "tools/adversary/mixed_options.hpp"
#include "tools/adversary/scale.hpp"
#include "tools/adversary/sent_kinds.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise never_quiet{Cost4, "never-quiet", harms::load,
                          "servers that answer each other's messages without end"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

constexpr std::size_t most_flying = 80;  ///< beyond these, the oldest messages are lost
constexpr std::size_t most_past = 256;
/// If no server catches up within so many steps, the messages will never end.
constexpr std::uint32_t most_steps_at_once = 20'000;
/// The last grants can wait for each other, and each can have a minimum time of some leases.
constexpr std::int64_t leases_to_end = 12;

/// In a large world, the servers have run for weeks. Their milliseconds soon need one more bit.
LocalTime first_reading(const scenario::Resolved& settings, NodeId id) {
    if (const Duration uptime = scenario::Age(settings).uptime(id, 0); uptime.ns > 0)
        return LocalTime() + uptime;
    if (time_scale.in(settings) == 1) return LocalTime() + seconds(1'000) * id.value;
    return LocalTime() + milliseconds(std::int64_t{1} << (31 + id.value % 2)) -
           std::min(settings.election_max * 4 * id.value, seconds(1'000'000));
}

}  // namespace

std::uint32_t founders_of(const scenario::Resolved& settings) {
    const std::uint64_t servers = settings.servers.size();
    return static_cast<std::uint32_t>(servers - std::min(joiners.in(settings), servers - 1));
}

Cluster::Cluster(Stage& run, std::uint32_t groups)
    : stage(run),
      groups_(groups),
      founders_(founders_of(run.settings)),
      deaf_(run.settings.servers.size() + 1),
      muted_(Packet::Kinds),
      newest_(groups) {}

void Cluster::play(const std::vector<Move>& moves, const Advance& advance) {
    advance_ = &advance;
    begin();
    for (const Move& move : moves) play(move);
    play_last_what_ifs();
    Choices choices(static_cast<std::uint32_t>(stage.settings.seed) | 1U);
    recover(choices);
    on_end();
    run_for(stage.settings.ttl * leases_to_end + stage.settings.election_max * 4 +
                longest_lock_delay(stage.settings),
            [this] { return is_idle(); });
    check_leftovers();
}

void Cluster::begin() {
    if (time_scale.in(stage.settings) > 1)
        stage.tell({}, "the usual lease is {}, and the election timeout at most {}",
                   sim::to_string(stage.settings.ttl), sim::to_string(stage.settings.election_max));
    if (stage.settings.age > 0)
        stage.tell({}, "the cluster is old: terms and counters begin just below {}",
                   stage.settings.age);
    for (NodeId id(1); id.value <= stage.settings.servers.size(); id = id.next()) {
        Host& host = hosts_.emplace_back();
        host.id = id;
        host.clock = first_reading(stage.settings, id);
        for (std::uint32_t group = 0; group < groups_; ++group)
            host.disks.emplace_back(stage, raft::Identity{1, id, group, groups_});
    }
    const Servers founding = (Servers{2} << founders_) - 2;
    for (std::uint32_t group = 0; group < groups_; ++group) {
        std::vector<LogDisk*> disks;
        disks.reserve(hosts_.size());
        for (Host& host : hosts_) disks.push_back(&host.disks[group]);
        checkers_.emplace_back(stage, group, scenario::Age(stage.settings).with_term(first_log()),
                               founding, std::move(disks));
    }
    for (Host& host : hosts_) open_disks(host);
    for (Host& host : hosts_) follow_disks(host);
}

std::vector<NodeId> Cluster::founders() const {
    std::vector<NodeId> ids;
    for (NodeId id(1); id.value <= founders_; id = id.next()) ids.push_back(id);
    return ids;
}

Prng Cluster::prng_of(const Host& host) const {
    return Prng(hash_words(stage.settings.seed, host.id.value, host.lives));
}

bool Cluster::has_lowered_limit(const Host& host) const {
    return lowers_lease_max.in(stage.settings) && host.lives % 2 == 0;
}

server::Config Cluster::settings_of(const Host& host) const {
    server::Config config = services::server_settings(stage.settings);
    services::mix_settings(config, stage.settings.ttl, Prng(~prng_of(host).next()));
    config.ttl_min = milliseconds(1);
    config.ttl_max =
        has_lowered_limit(host) ? stage.settings.ttl + milliseconds(1) : scenario::limits::longest;
    config.expiries_at_once = expiries_at_once.in(stage.settings);
    config.raft.self = host.id;
    config.raft.counters_from = scenario::Age(stage.settings).counters(host.id, host.lives);
    config.raft.pre_vote = pre_vote.in(stage.settings);
    if (table_bytes.in(stage.settings) > 0 && layer.in(stage.settings) == scenario::Layer::Node)
        config.text_bytes = table_bytes.in(stage.settings);
    mix_options(config, stage,
                Prng(hash_words(prng_of(host).next(), hash_name("adversary/options"))));
    return config;
}

void Cluster::open_disks(Host& host) {
    ++host.lives;
    host.unsynced.assign(groups_, PersistId());
    const raft::Stored first =
        is_founder(host) ? scenario::Age(stage.settings).with_term(first_log()) : raft::Stored();
    for (LogDisk& disk : host.disks) disk.open(first);
}

void Cluster::follow_disks(Host& host) {
    if (!host.up) {
        std::vector<raft::Stored> logs;
        for (const LogDisk& disk : host.disks)
            if (disk.opened) logs.push_back(*disk.opened);
        if (logs.size() < groups_) return;
        for (std::uint32_t group = 0; group < groups_; ++group)
            checker(group).on_opened(host.id, logs[group]);
        host.up = true;
        start(host, std::move(logs));
    }
    for (std::uint32_t group = 0; group < groups_; ++group)
        if (const PersistId id = std::exchange(host.disks[group].durable, {})) {
            if (id >= host.unsynced[group]) host.unsynced[group] = {};
            persisted(host, group, id);
        }
}

void Cluster::stepped(Host& host, std::uint32_t group, std::span<const raft::Persist> writes) {
    stage.step();
    checker(group).on_step(host.id, replica(host, group), writes);
    notice_changes(host, group);
    if (writes.empty()) return;
    host.unsynced[group] = writes.back().id;
    host.disks[group].write(writes);
}

void Cluster::tell_event(const Host& host, std::uint32_t group, const events::Event& event) {
    tell_decision(stage, host.id, group, event);
    checker(group).on_event(host.id, event);
}

void Cluster::send(Packet packet) {
    if (packet.message) {
        packet.kind = packet.message->index();
        check_sent(checker(packet.group), packet.from, packet.to, *packet.message);
    }
    packet.sent = stage.now.step;
    stage.add_to_digest(packet.to.value, packet.kind);
    if (packet.to.value > hosts_.size()) return;  // a member that was added, but never started
    const bool blocked = (deaf_[packet.to.value] & only(packet.from)) != 0 ||
                         (muted_[packet.kind] & only(packet.to)) != 0;
    if (blocked && loses_) return shelve(std::move(packet));
    flying_.push_back(std::move(packet));
}

void Cluster::shelve(Packet packet) {
    if (past_.size() == most_past) past_.pop_front();
    past_.push_back(std::move(packet));
}

bool Cluster::is_held(const Packet& packet) const {
    return (deaf_[packet.to.value] & only(packet.from)) != 0 ||
           ((muted_[packet.kind] | paused_) & only(packet.to)) != 0 ||
           !hosts_[packet.to.value - 1].up;
}

std::string Cluster::describe(const Packet& packet) const {
    if (packet.message) return raft::to_string(*packet.message) + stage.in_shard(packet.group);
    return packet.request ? wire_text(*packet.request) : "a message";
}

void Cluster::deliver(Packet packet) {
    Host& host = hosts_[packet.to.value - 1];
    if (packet.message)
        checker(packet.group)
            .on_delivery(packet.from, packet.to, replica(host, packet.group), *packet.message,
                         packet.sent);
    const auto* reply =
        packet.message ? std::get_if<raft::SnapshotReply>(&*packet.message) : nullptr;
    if (reply != nullptr && reply->incomplete && reply->bytes > 0) ++pieces_;
    receive(host, std::move(packet));
}

/// Delivers one message or finishes one sync. Returns false if none can be.
bool Cluster::take_step(bool in_order, Choices& choices) {
    const auto is_free = [this](const Packet& packet) { return !is_held(packet); };
    const auto packets = static_cast<std::uint64_t>(std::ranges::count_if(flying_, is_free));
    const auto syncs_of = [this](const Host& host, const LogDisk& disk) {
        return ((stalled_ | paused_) & only(host.id)) != 0 ? 0 : disk.open_syncs();
    };
    std::uint64_t all = packets;
    for (const Host& host : hosts_)
        for (const LogDisk& disk : host.disks) all += syncs_of(host, disk);
    if (all == 0) return false;
    std::uint64_t pick = choices.below(all);
    if (pick < packets) {
        auto next = std::ranges::find_if(flying_, is_free);
        for (; !in_order && pick > 0; --pick) next = std::find_if(next + 1, flying_.end(), is_free);
        Packet packet = std::move(*next);
        flying_.erase(next);
        if (stage.tells())
            stage.tell(NoteKind::Detail, packet.receiver(), "receives from {}: {}",
                       stage.name(packet.sender()), describe(packet));
        if (repeats_messages()) shelve(packet);
        deliver(std::move(packet));
        return true;
    }
    pick -= packets;
    for (Host& host : hosts_)
        for (std::uint32_t group = 0; group < groups_; ++group) {
            const LogDisk& disk = host.disks[group];
            if (const std::uint64_t syncs = syncs_of(host, disk); pick >= syncs) {
                pick -= syncs;
                continue;
            }
            finish_sync(host, group, pick);
            return true;
        }
    return true;
}

void Cluster::finish_sync(Host& host, std::uint32_t group, std::size_t which) {
    LogDisk& disk = host.disks[group];
    // Most syncs are those of appends, so the others fail more readily.
    if ((failing_ & only(host.id)) != 0 && draws_once_in(disk.is_of_append(which) ? 16 : 2)) {
        failing_ &= ~only(host.id);
        stage.tell(NoteKind::Fault, host.id, "FAULT: a sync fails{}", stage.in_shard(group));
        if (!disk.fail_sync(which)) {
            stage.tell(NoteKind::Restart, host.id, "FAULT: stops, and starts again");
            return restart(host);
        }
    } else {
        disk.finish_sync(which);
    }
    checker(group).check_disk(host.id);
    follow_disks(host);
}

std::uint64_t Cluster::entries_missing() const {
    std::uint64_t missing = 0;
    for (std::uint32_t group = 0; group < groups_; ++group) {
        LogIndex longest;
        for (const Host& host : hosts_)
            if (host.up) longest = std::max(longest, replica(host, group).last_index());
        for (const Host& host : hosts_)
            if (host.up) missing += longest.value - replica(host, group).last_index().value;
    }
    return missing;
}

void Cluster::flow(std::uint32_t steps, Choices& choices) {
    const auto too_many = std::ssize(flying_) - std::ptrdiff_t{most_flying};
    for (std::ptrdiff_t i = 0; i < too_many; ++i) shelve(std::move(flying_[std::size_t(i)]));
    if (too_many > 0) {
        flying_.erase(flying_.begin(), flying_.begin() + too_many);
        end_calm();
    }
    // A message that overtakes another is a fault, which a calm cluster does not have.
    const bool in_order = choices.below(2) == 0 || stage.fault_free_since != sim::SimTime::never();
    for (std::uint32_t taken = 0; taken < steps; ++taken)
        if (!take_step(in_order, choices)) return;
    if (steps < Move::all) return;
    // Hours of idle time make long logs. To copy one takes many steps, but it ends.
    for (std::uint64_t before = UINT64_MAX, lag = 0; (lag = entries_missing()) < before;
         before = lag)
        for (std::uint32_t taken = 0; taken < most_steps_at_once; ++taken)
            if (!take_step(true, choices)) return;
    LOCKSTEP_PROMISE(stage, kinds::never_quiet, false,
                     "the messages have not ended after {} steps in which no time has passed",
                     Move::all + most_steps_at_once);
}

void Cluster::pass(Duration span, Servers frozen) {
    stage.now.time = stage.now.time + span;
    if (!(*advance_)(stage.now.time)) throw CutOff();
    // Rounding must not take a clock beyond the bound.
    const Duration lost = shrink(span, Ppm{million - stage.settings.drift_bound.value});
    for (Host& host : hosts_)
        if ((frozen & only(host.id)) == 0)
            host.clock = host.clock + ((slow_ & only(host.id)) != 0 ? span - lost : span);
}

Duration Cluster::time_until(const Host& host, LocalTime due) const {
    const Duration wait = std::max(due, host.clock) - host.clock;
    if ((slow_ & only(host.id)) == 0 || due == LocalTime::never()) return wait;
    return stretch(wait, stage.settings.drift_bound);
}

void Cluster::run_for(Duration span, const std::function<bool()>& done, Servers asleep) {
    const sim::SimTime end = stage.now.time + span;
    Choices plain(0);
    for (flow(Move::all, plain); stage.now.time < end && !done(); flow(Move::all, plain)) {
        if (asleep == 0) notice_fault_free();
        Duration soonest = std::clamp(others_due(), stage.now.time, end) - stage.now.time;
        Host* first = nullptr;
        for (Host& host : hosts_) {
            if (!runs(host) || (asleep & only(host.id)) != 0) continue;
            const Duration wait = time_until(host, wake_at(host));
            if (wait >= soonest) continue;
            soonest = wait;
            first = &host;
        }
        pass(std::max(soonest, microseconds(100)));
        if (first != nullptr) {
            stage.tell(NoteKind::Detail, first->id, "runs its timers");
            tick(*first);
        }
        on_time();
    }
    // Timers that do not fire are a fault. A leader may step down as soon as they do.
    if (asleep != 0) end_calm();
}

}  // namespace lockstep::adversary
