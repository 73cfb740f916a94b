#pragma once

#include "tests/small_worlds/demand.hpp"
#include "tests/small_worlds/machine.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

namespace lockstep::test::small_worlds {

inline constexpr int replica_count = 3;

/// The terms of a log's entries. Index and term identify an entry.
struct LogTerms {
    std::uint8_t base = 0;  ///< the last index in the snapshot; earlier terms are unknown
    std::uint8_t last = 0;
    std::array<std::uint8_t, 30> terms{};

    static LogTerms of(const raft::Stored& stored) {
        LogTerms log;
        log.base = stored.snapshot.index.value;
        log.last = log.base + stored.entries.size();
        log.terms.at(log.base) = stored.snapshot.term.value;
        for (const raft::Entry& entry : stored.entries)
            log.terms.at(entry.index.value) = entry.term.value;
        return log;
    }
    bool has(std::size_t index, int term) const { return index < base || terms.at(index) == term; }
    bool has_entry_of(const LogTerms& other, std::size_t index) const {
        return index <= last && (index < other.base || has(index, other.terms.at(index)));
    }
    /// A voter refuses a candidate whose log has a lower rank than its own.
    std::pair<int, int> rank() const { return {terms.at(last), last}; }
};

/// True if a replica with this disk can give no other vote in `term`.
inline bool is_bound_to(const raft::HardState& disk, Term term, NodeId candidate) {
    return disk.term > term || disk == raft::HardState{term, candidate};
}

struct ReplicaView {
    Term term;
    LogIndex commit;
    raft::HardState disk_vote;
    LogTerms log;
    LogTerms disk_log;
    bool leads = false;
    bool unsynced = false;
    std::array<std::uint8_t, replica_count> match{};  ///< how far a leader counts on each peer
};

/// A real replica. Checks that each promise is on its disk when the replica makes it.
class ReplicaProcess : public Process<ReplicaView> {
public:
    ReplicaProcess(int self, const RaftBounds& bounds) : self_(self), bounds_(bounds) { restart(); }

    void step(const Input& input, std::vector<Input>& sent) override {
        const Term term_before = replica_->term();
        StateReader::reseed(*replica_);
        handle(input);
        if (replica_->term() != term_before) acknowledged_ = {};
        machine_.write(effects_.persist);
        for (const raft::Confirmation& read : effects_.confirmed)
            SMALL_WORLD_DEMAND(
                "fresh-reads", !read.leads || read.read_index.value >= read.context,
                "the replica confirms a read, but a later leader or commit came before it");
        for (raft::Send& send : effects_.send) {
            note_promise(send);
            sent.push_back({self_, process_at(send.to), std::move(send.message)});
        }
        effects_.clear();
        if (!bounds_.slow_disks && !machine_.unsynced.empty())
            step({self_, self_, Action::Sync}, sent);
    }

    std::uint64_t fingerprint() const override {
        StateReader reader = machine_.reader();
        reader.omits_outbox = bounds_.omits_outbox;
        return reader.fingerprint(*replica_, machine_, acknowledged_);
    }

    ReplicaView view() const override {
        ReplicaView view{replica_->term(),
                         replica_->commit_index(),
                         machine_.disk.hard,
                         LogTerms::of(replica_->stored()),
                         LogTerms::of(machine_.disk),
                         replica_->leads(),
                         !machine_.unsynced.empty()};
        if (const auto* leader = std::get_if<raft::Leader>(&replica_->role()))
            for (const raft::Peer& peer : leader->peers)
                view.match.at(process_at(peer.id())) = peer.match().value;
        SMALL_WORLD_DEMAND("durable-promises",
                           view.disk_log.has_entry_of(view.log, acknowledged_.value),
                           "the replica has acknowledged entry {}, but its log or disk lacks it",
                           acknowledged_.value);
        return view;
    }

private:
    /// Copies of old answers can make a leader send the same entries again, until it has used up
    /// the bytes of a burst. With empty commands, that would take hundreds of different states.
    static Blob command() {
        return Blob::copy_of(std::array<std::byte, raft::Pace::first_burst / 3>{});
    }

    void restart() {
        raft::Config config = replica_config(self_, replica_count, election_timeout / 10);
        config.opening_command = command();
        config.pre_vote = bounds_.pre_vote;
        config.max_entries_per_append = bounds_.entries_per_append;
        machine_.crash();
        replica_ = std::make_unique<raft::Replica>(std::move(config), machine_.disk, Prng(1),
                                                   machine_.now, effects_);
    }

    void handle(const Input& input) {
        LocalTime& now = machine_.now;
        if (const auto* message = std::get_if<raft::Message>(&input.content)) {
            machine_.before_receiving(*message, *replica_);
            replica_->step(address_of(input.from), raft::Message(*message), now, effects_);
        } else if (const auto* read = std::get_if<Read>(&input.content)) {
            replica_->confirm(read->must_cover, now, effects_);
        } else if (input.is(Action::Sync)) {
            replica_->step(raft::Persisted{machine_.sync()}, now, effects_);
        } else if (input.is(Action::Campaign)) {
            now = std::max(now, replica_->wake_at());
            replica_->step(raft::Tick{}, now, effects_);
        } else if (input.is(Action::Heartbeat)) {
            now = now + election_timeout * 3 / 4;  // so late that the leader also repeats appends
            replica_->step(raft::Tick{}, now, effects_);
        } else if (input.is(Action::Propose)) {
            replica_->propose(command(), now, effects_);
        } else if (input.is(Action::Compact)) {
            replica_->compact(replica_->commit_index(), 0, Blob(), now, effects_);
        } else if (input.is(Action::Crash)) {
            restart();
        }
    }

    void note_promise(const raft::Send& send) {
        const auto acknowledge = [this](const auto& reply) {
            if (reply.term == replica_->term())
                acknowledged_ = std::max(acknowledged_, reply.index);
        };
        if (const auto* append = std::get_if<raft::AppendReply>(&send.message);
            append && append->success)
            acknowledge(*append);
        if (const auto* snapshot = std::get_if<raft::SnapshotReply>(&send.message))
            acknowledge(*snapshot);
        if (const auto* vote = std::get_if<raft::VoteReply>(&send.message);
            vote && vote->granted && !vote->pre)
            SMALL_WORLD_DEMAND(
                "durable-promises", is_bound_to(machine_.disk.hard, vote->term, send.to),
                "the replica sends a vote for term {} that is not on its disk", vote->term.value);
    }

    int self_;
    const RaftBounds& bounds_;
    Machine machine_;
    raft::Effects effects_;
    std::unique_ptr<raft::Replica> replica_;
    LogIndex acknowledged_;  ///< the highest index that it has acknowledged in its current term
};

}  // namespace lockstep::test::small_worlds
