// The layer `raft`: bare replicas, whose commands and snapshots are arbitrary bytes.
#include "tools/adversary/cluster.hpp"
#include "tools/adversary/http_checker.hpp"
#include "tools/adversary/recovery_trial.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise applied_out_of_order{
    Raft5, "applied-out-of-order", harms::disagree,
    "a replica that skips or repeats an entry, or applies one that is not committed"};
const Promise snapshot_garbled{
    Raft5, "snapshot-garbled", harms::disagree,
    "a snapshot whose bytes are changed or mixed while it is sent or stored"};
const Promise read_misses_commit{
    Quorum1, "read-misses-commit", harms::stale,
    "a leader that serves a read before it knows all that is committed"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

Blob drawn_bytes(std::uint64_t seed, std::size_t size) {
    Prng prng(seed);
    std::vector<std::byte> bytes(size);
    for (std::byte& byte : bytes) byte = static_cast<std::byte>(prng.below(256));
    return Blob::copy_of(bytes);
}

class Replicas final : public Cluster {
public:
    explicit Replicas(Stage& run) : Cluster(run, 1), programs_(run.settings.servers.size()) {}

private:
    struct Program {
        std::unique_ptr<raft::Replica> replica;
        LogIndex applied;
    };
    struct Question {
        std::uint64_t step;
        std::uint64_t committed;
    };

    raft::Replica& replica_of(const Host& host) { return *programs_[host.id.value - 1].replica; }
    void step(Host& host, raft::Input input) {
        replica_of(host).step(std::move(input), host.clock, effects_);
        collect(host);
    }

    raft::Stored first_log() const override { return {}; }
    void start(Host& host, std::vector<raft::Stored> logs) override;
    const raft::Replica& replica(const Host& host, std::uint32_t /*group*/) const override {
        return *programs_[host.id.value - 1].replica;
    }
    LocalTime wake_at(const Host& host) const override { return replica(host, 0).wake_at(); }
    void tick(Host& host) override { step(host, raft::Tick{}); }
    void receive(Host& host, Packet packet) override {
        if (packet.message) step(host, raft::Receive{packet.from, *std::move(packet.message)});
    }
    void persisted(Host& host, std::uint32_t /*group*/, PersistId id) override {
        step(host, raft::Persisted{id});
    }
    void reset_link(Host& host, NodeId peer) override { step(host, raft::LinkReset{peer}); }
    void change(const raft::Change& requested, Host& leader, Choices& choices) override;
    void act(Move::Kind kind, Host& host, Choices& choices) override;
    void check_leftovers() override;

    void collect(Host& host);
    void restore(const Host& host, const raft::Snapshot& snapshot);
    void check_confirmation(const Host& host, const raft::Confirmation& answer);

    std::vector<Program> programs_;
    raft::Effects effects_;
    std::vector<Question> questions_;
    std::multimap<LogIndex, Blob> snapshots_;  ///< each server's has other bytes
};

void Replicas::start(Host& host, std::vector<raft::Stored> logs) {
    raft::Config config = settings_of(host).raft;
    if (is_founder(host)) config.members = founders();
    restore(host, logs[0].snapshot);
    programs_[host.id.value - 1].replica = std::make_unique<raft::Replica>(
        std::move(config), std::move(logs[0]), prng_of(host), host.clock, effects_);
    collect(host);
}

void Replicas::change(const raft::Change& requested, Host& leader, Choices& /*choices*/) {
    if (requested.kind == events::ChangeKind::Transfer)
        replica_of(leader).transfer(requested.server, leader.clock, effects_);
    else
        replica_of(leader).change(requested, leader.clock, effects_);
    collect(leader);
}

void Replicas::act(Move::Kind kind, Host& host, Choices& choices) {
    raft::Replica& own = replica_of(host);
    const std::uint64_t step = stage.step().step;
    if (kind == Move::Kind::Propose) {
        const Blob command = drawn_bytes(step, 1 + choices.below(40));
        if (const auto index = own.propose(command, host.clock, effects_))
            stage.tell(host.id, "appends entry {}", index->value);
    } else if (kind == Move::Kind::Confirm) {
        stage.tell(host.id, "is asked whether it still leads");
        questions_.push_back({step, checker(0).committed()});
        own.confirm(questions_.size() - 1, host.clock, effects_);
    } else if (kind == Move::Kind::Compact) {
        const LogIndex applied = programs_[host.id.value - 1].applied;
        const LogIndex index(applied.value - std::min(applied.value, choices.below(4) / 2));
        if (index < own.first_index()) return;
        const Blob state = drawn_bytes(step, 150 + choices.below(2));
        snapshots_.emplace(index, state);
        own.compact(index, 0, state, host.clock, effects_);
    }
    collect(host);
}

void Replicas::check_leftovers() {
    try_recovery(stage, host_of(NodeId(1)).disks.front(),
                 [this](const raft::Identity& identity, std::span<const std::byte> file) {
                     return LogDisk(stage, identity).starts_with(file);
                 });
}

void Replicas::collect(Host& host) {
    if (stage.tells())
        for (const events::Event& event : effects_.events) tell_event(host, 0, event);
    stepped(host, 0, effects_.persist);
    if (effects_.install.index) {
        restore(host, effects_.install);
    }
    LogIndex& applied = programs_[host.id.value - 1].applied;
    for (const raft::Entry& entry : effects_.committed) {
        applied = applied.next();
        LOCKSTEP_PROMISE(stage, kinds::applied_out_of_order,
                         entry.index == applied && applied.value <= checker(0).committed() &&
                             entry.command == checker(0).committed_entry(applied.value).command,
                         "n{} applies an entry {}; expected the committed entry {}", host.id.value,
                         cite(entry.index), cite(applied));
    }
    for (const raft::Confirmation& answer : effects_.confirmed)
        if (answer.leads) check_confirmation(host, answer);
    for (raft::Send& one : effects_.send)
        send({.from = host.id, .to = one.to, .message = std::move(one.message)});
    effects_.clear();
}

void Replicas::restore(const Host& host, const raft::Snapshot& snapshot) {
    programs_[host.id.value - 1].applied = snapshot.index;
    if (!snapshot.index) return;
    const auto [first, end] = snapshots_.equal_range(snapshot.index);
    const auto is_same = [&](const auto& taken) { return taken.second == snapshot.state; };
    LOCKSTEP_PROMISE(stage, kinds::snapshot_garbled, std::any_of(first, end, is_same),
                     "n{} uses a snapshot of entry {} with bytes that no server has written",
                     host.id.value, cite(snapshot.index));
}

void Replicas::check_confirmation(const Host& host, const raft::Confirmation& answer) {
    const Question& requested = questions_.at(answer.context);
    const bool has_waited = stage.now.step > requested.step + 1;
    checker(0).check_confirmation(host.id, requested.step, has_waited, "confirms that it leads");
    LOCKSTEP_PROMISE(
        stage, kinds::read_misses_commit, answer.read_index.value >= requested.committed,
        "n{} allows a read at entry {}, but entry {} was committed before the question",
        host.id.value, cite(answer.read_index), requested.committed);
}

}  // namespace

std::unique_ptr<Cluster> make_replicas(Stage& stage) {
    return std::make_unique<Replicas>(stage);
}

}  // namespace lockstep::adversary
