#include "scenarios/audit/replica_audit.hpp"

#include "core/base/assert.hpp"

#include <bit>

namespace lockstep::audit {
namespace {

std::uint64_t bit_of(NodeId id) {
    return std::uint64_t{1} << id.value % 64;
}

template <class Reply>
std::size_t kind_of_reply() {
    return raft::Message(Reply{}).index();
}

}  // namespace

ReplicaAudit::ReplicaAudit(const raft::Replica& replica, const raft::Config& config)
    : replica_(replica),
      config_(config),
      hard_(replica.stored().hard),
      last_(replica.last_index()),
      base_(replica.log().base_index()) {}

void ReplicaAudit::before(const server::Input& input) {
    expected_ = {};
    expected_.nothing_due = std::holds_alternative<server::Tick>(input);
    commit_ = replica_.commit_index();
    oldest_ = replica_.log().oldest_index();
    if (const auto* done = std::get_if<server::Persisted>(&input)) durable_ = done->id;
    if (const auto* reset = std::get_if<server::LinkReset>(&input))
        if (replica_.members().find(reset->peer) != nullptr) listening_ &= ~bit_of(reset->peer);
    if (const auto* received = std::get_if<server::PeerMessage>(&input))
        std::visit([&](const auto& message) { expect(received->from, message); },
                   received->message);
}

/// False for a past term, and for a second leader of this term, as after a loss of data.
bool ReplicaAudit::follows(NodeId from, Term term) const {
    return term > replica_.term() || (term == replica_.term() && replica_.leader() == from);
}

void ReplicaAudit::expect(NodeId from, const raft::VoteRequest& request) {
    owed_[kind_of_reply<raft::VoteReply>()] |= bit_of(from);
    if (!request.pre && !replica_.leader()) expected_.term = request.term;
}

void ReplicaAudit::expect(NodeId from, const raft::VoteReply& reply) {
    if (!reply.granted && replica_.members().votes(from)) expected_.term = reply.term;
}

void ReplicaAudit::expect(NodeId from, const raft::AppendRequest& request) {
    expected_.term = request.term;
    const bool follower = follows(from, request.term);
    const bool fits = follower && replica_.log().has(request.prev_index, request.prev_term) &&
                      (request.entries.empty() || request.prev_index >= commit_);
    const LogIndex last(request.prev_index.value + request.entries.size());
    if (fits) {
        // A disk that has stored everything cannot hang.
        if (request.take_over && last == last_ && replica_.votes() && durable_ == written_)
            expected_.term = request.term.next();
        expected_.commit = std::min(request.commit, last);
        expected_.reply = {{}, std::min(last, replica_.durable_index()), {}, 0, true};
    } else if (follower && request.prev_index > commit_) {
        LogIndex hint = std::min(request.prev_index.prev(), last_);
        while (hint > replica_.log().oldest_index() &&
               replica_.log().term_at(hint) > request.prev_term)
            hint = hint.prev();
        expected_.reply = {{}, hint, {}, 0, false};
    }
    // A repeated append may begin within the snapshot.
    const LogIndex base = replica_.log().base_index();
    const bool overlaps =
        request.prev_index < base &&
        (last <= base ||
         (commit_ == base && request.entries[base.value - request.prev_index.value - 1].term ==
                                 replica_.log().term_at(base)));
    if (fits || request.term < replica_.term() ||
        (follower && (overlaps || request.prev_index > commit_)))
        owed_[kind_of_reply<raft::AppendReply>()] |= bit_of(from);
}

void ReplicaAudit::expect(NodeId from, const raft::SnapshotRequest& request) {
    expected_.term = request.term;
    if (request.total > 0 && request.term >= replica_.term())
        return;  // pieces may come in any order
    const LogIndex index = request.snapshot.index;
    const bool forked = index <= commit_ && index >= replica_.log().oldest_index() &&
                        replica_.log().term_at(index) != request.snapshot.term;
    if (follows(from, request.term)) expected_.commit = index;
    if ((follows(from, request.term) && !forked) || request.term < replica_.term())
        owed_[kind_of_reply<raft::SnapshotReply>()] |= bit_of(from);
}

void ReplicaAudit::expect(NodeId from, const raft::AppendReply& reply) {
    expect(from,
           raft::SnapshotReply{reply.term, reply.success ? reply.index : LogIndex(), reply.round});
    if (reply.success || !expected_.peer || !replica_.leads() ||
        !replica_.log().has(reply.index, reply.hint_term))
        return;
    for (const raft::Peer& peer : std::get<raft::Leader>(replica_.role()).peers)
        if (peer.id() == from && peer.mode() != raft::Peer::Mode::Snapshot &&
            reply.index >= peer.match() && reply.index.next() < peer.next())
            expected_.next = reply.index.next();
}

void ReplicaAudit::expect(NodeId from, const raft::SnapshotReply& reply) {
    if (replica_.members().find(from) == nullptr) return;
    expected_.term = reply.term;
    listening_ |= bit_of(from);
    if (reply.term != replica_.term() || reply.round != round_ || reply.index > last_) return;
    expected_.peer = from;
    expected_.match = reply.index;
    expected_.round = reply.round;
    if (!replica_.leads() || reply.index < commit_) return;
    for (const raft::Peer& peer : std::get<raft::Leader>(replica_.role()).peers)
        expected_.catches_up |= peer.id() == from && peer.match() < commit_;
}

void ReplicaAudit::after(const server::Effects& effects, LocalTime now) {
    LOCKSTEP_ASSERT(replica_.term() >= expected_.term, "the replica ignores term {}",
                    expected_.term.value);
    LOCKSTEP_ASSERT(replica_.commit_index() >= expected_.commit,
                    "the follower ignores that entry {} is committed", expected_.commit.value);
    for (const raft::Send& send : effects.to_peers) check_sent(send);
    check_disk(effects);
    LOCKSTEP_ASSERT(!expected_.nothing_due || replica_.wake_at() > now,
                    "the replica ignores its timer in term {}", hard_.term.value);
    const auto* leader = std::get_if<raft::Leader>(&replica_.role());
    if (leader != nullptr) check_leader(*leader, effects);
    if (leader != nullptr) check_transfer(*leader, effects, now);
    if (leader != nullptr) check_sample(*leader, now);
    if (leader != nullptr) check_confirmed(*leader);
    if (!effects.events.empty() && std::holds_alternative<events::Compacted>(effects.events.back()))
        check_tail(now);
    if (leader != nullptr && leader->round > round_) check_progress(*leader, now);
    if (leader != nullptr && !leader->asked.empty()) {
        const raft::Leader::Asked& newest = leader->asked.back();
        LOCKSTEP_ASSERT(newest.context == context_ || newest.round > round_,
                        "round {} began before the request that it should confirm", newest.round);
        context_ = newest.context;
    }
    round_ = leader != nullptr ? leader->round : 0;
}

void ReplicaAudit::check_sent(const raft::Send& send) {
    owed_[send.message.index()] &= ~bit_of(send.to);
    LOCKSTEP_ASSERT(send.to != config_.self, "server {} sends to itself", send.to.value);
    if (const auto* sent = std::get_if<raft::SnapshotRequest>(&send.message)) {
        LOCKSTEP_ASSERT(sent->snapshot.state.size() <= config_.max_snapshot_piece,
                        "one message has {} bytes of a snapshot", sent->snapshot.state.size());
        if (sent->offset == 0) check_snapshot(send.to);
    }
    if (const auto* reply = std::get_if<raft::AppendReply>(&send.message);
        reply != nullptr && expected_.reply)
        LOCKSTEP_ASSERT(
            reply->success == expected_.reply->success && reply->index == expected_.reply->index,
            "the follower should {} entry {}",
            expected_.reply->success ? "confirm" : "ask for what follows",
            expected_.reply->index.value);
    if (const auto* request = std::get_if<raft::VoteRequest>(&send.message);
        request != nullptr && !request->pre)
        LOCKSTEP_ASSERT(request->term == replica_.term() &&
                            std::holds_alternative<raft::Candidate>(replica_.role()),
                        "the replica asks for votes in term {}, which it has given up",
                        request->term.value);
}

void ReplicaAudit::check_disk(const server::Effects& effects) {
    for (const raft::Persist& persist : effects.persist) {
        written_ = persist.id;
        if (persist.has_hard || persist.rewrite) hard_ = persist.hard;
        if (persist.rewrite) last_ = base_ = persist.snapshot.index;
        if (persist.truncate_from) last_ = persist.truncate_from.prev();
        last_ = LogIndex(last_.value + persist.entries.size());
    }
    const bool stored = hard_ == replica_.stored().hard && last_ == replica_.last_index() &&
                        base_ == replica_.log().base_index();
    LOCKSTEP_ASSERT(
        stored, "the disk got term {}, vote {} and entries {} to {}, but the replica has others",
        hard_.term.value, hard_.vote.value, base_.value + 1, last_.value);
    if (durable_ < written_) return;
    LOCKSTEP_ASSERT(replica_.durable_index() == last_,
                    "the disk has {} entries, but only {} count as durable", last_.value,
                    replica_.durable_index().value);
    for (const std::uint64_t peers : owed_)
        LOCKSTEP_ASSERT(peers == 0, "the replica will never answer server {}",
                        std::countr_zero(peers));
}

void ReplicaAudit::check_snapshot(NodeId to) {
    LOCKSTEP_ASSERT((listening_ & bit_of(to)) != 0,
                    "server {} gets a snapshot without having answered", to.value);
    listening_ &= ~bit_of(to);
}

void ReplicaAudit::check_leader(const raft::Leader& leader, const server::Effects& effects) const {
    const LogIndex next = std::max(replica_.commit_index().next(), leader.opening);
    std::size_t have = replica_.votes() && replica_.durable_index() >= next ? 1 : 0;
    std::size_t confirm = replica_.votes() && leader.round > leader.round_acked ? 1 : 0;
    for (const raft::Peer& peer : leader.voters()) {
        have += peer.match() >= next ? 1 : 0;
        confirm += peer.round_acked() > leader.round_acked ? 1 : 0;
    }
    for (const raft::Peer& peer : leader.peers)
        check_peer(peer, round_ != 0 && leader.round > round_, effects);
    LOCKSTEP_ASSERT(2 * have <= replica_.voters().size(),
                    "a majority has entry {}, but the leader does not commit it", next.value);
    LOCKSTEP_ASSERT(2 * confirm <= replica_.voters().size(),
                    "a majority has answered round {}, but the leader does not count it",
                    leader.round_acked + 1);
    LOCKSTEP_ASSERT(replica_.commit_index() == commit_ || replica_.committed_in_own_term(),
                    "the leader commits entry {} of an earlier term by counting copies",
                    replica_.commit_index().value);
    if (leader.asked.empty()) return;
    LOCKSTEP_ASSERT(
        leader.round > leader.round_acked && leader.asked.front().round > leader.round_acked,
        "a request waits for round {} without need", leader.asked.front().round);
}

void ReplicaAudit::check_transfer(const raft::Leader& leader, const server::Effects& effects,
                                  LocalTime now) {
    const auto successor = std::ranges::find(leader.peers, leader.successor, &raft::Peer::id);
    const bool ready = successor != leader.peers.end() && successor->match() == last_;
    bool urged = false;
    for (const raft::Send& send : effects.to_peers) {
        const auto* append = std::get_if<raft::AppendRequest>(&send.message);
        if (append == nullptr || !append->take_over) continue;
        LOCKSTEP_ASSERT(send.to == leader.successor && append->prev_index == last_,
                        "server {} is told to take over without need, or too early", send.to.value);
        urged = true;
    }
    const bool was_ready = std::exchange(successor_ready_, ready);
    LOCKSTEP_ASSERT(urged || !ready || was_ready,
                    "server {} has the whole log, and is not told to take over",
                    leader.successor.value);
    if (leader.round == round_ || !expected_.nothing_due) return;
    LOCKSTEP_ASSERT(!leader.successor || now < leader.transfer_until,
                    "the leader still waits for server {}", leader.successor.value);
}

void ReplicaAudit::check_confirmed(const raft::Leader& leader) {
    if (std::exchange(round_acked_, leader.round_acked) == leader.round_acked || round_ == 0)
        return;
    std::size_t confirm = replica_.votes() ? 1 : 0;
    for (const raft::Peer& peer : leader.voters())
        confirm += peer.round_acked() >= leader.round_acked ? 1 : 0;
    LOCKSTEP_ASSERT(2 * confirm > replica_.voters().size() || replica_.members().since > commit_,
                    "the leader counts round {} without a majority", leader.round_acked);
}

/// After a snapshot, the log keeps what peers that answer still need, and no more than its limit.
void ReplicaAudit::check_tail(LocalTime now) const {
    const raft::Log& log = replica_.log();
    LogIndex needed = log.base_index();
    if (const auto* leader = std::get_if<raft::Leader>(&replica_.role()))
        for (const raft::Peer& peer : leader->peers)
            if (now - peer.heard_at() < config_.election_max)
                needed = std::min(needed, peer.match());
    const std::uint64_t tail = log.base_index().value - log.oldest_index().value;
    const std::uint64_t wanted = log.base_index().value - std::max(needed, oldest_).value;
    LOCKSTEP_ASSERT(tail == std::min<std::uint64_t>(wanted, config_.max_tail_entries),
                    "the log keeps {} entries before its snapshot; peers need {}", tail, wanted);
}

/// A peer keeps up if it has what was committed about an election timeout ago.
void ReplicaAudit::check_sample(const raft::Leader& leader, LocalTime now) {
    const bool due =
        round_ == 0 || (leader.round > round_ && now - sampled_at_ >= config_.election_min);
    const LogIndex before = std::exchange(committed_lately_, leader.committed_lately);
    if (due) sampled_at_ = now;
    const bool fresh = committed_lately_ >= std::max(commit_, leader.opening);
    LOCKSTEP_ASSERT(due ? fresh : committed_lately_ == before,
                    "the leader measures its peers by entry {}", committed_lately_.value);
}

/// Called when the leader begins a round.
void ReplicaAudit::check_progress(const raft::Leader& leader, LocalTime now) {
    const LogIndex commit = replica_.commit_index();
    std::uint64_t progress = commit.value;
    std::size_t others = 0;  // that could form a majority without this leader
    for (const raft::Peer& peer : leader.peers) {
        progress += std::min(peer.match(), commit.next()).value;
        const bool may_store =
            peer.match() > commit || now - peer.heard_at() > config_.election_max;
        others += may_store && replica_.members().votes(peer.id()) ? 1 : 0;
    }
    if (std::exchange(progress_, progress) != progress || round_ == 0 || commit == last_)
        stuck_since_ = LocalTime::never();
    else
        stuck_since_ = std::min(stuck_since_, now);
    // Only a heartbeat must make the leader look.
    if (!expected_.nothing_due || stuck_since_ >= now) return;
    LOCKSTEP_ASSERT(
        now - stuck_since_ < config_.election_max * 4 || 2 * others <= replica_.voters().size(),
        "the leader stays although it cannot commit entry {}", commit.value + 1);
}

void ReplicaAudit::check_peer(const raft::Peer& peer, bool new_round,
                              const server::Effects& effects) const {
    const std::uint32_t id = peer.id().value;
    LOCKSTEP_ASSERT(peer.id() != expected_.peer ||
                        (peer.match() >= expected_.match && peer.round_acked() >= expected_.round),
                    "the leader ignores an answer of server {}", id);
    const auto is_told = [&] {
        return std::ranges::count(effects.to_peers, peer.id(), &raft::Send::to) > 0;
    };
    if (peer.id() == expected_.peer && expected_.next)
        LOCKSTEP_ASSERT(peer.next() == expected_.next && is_told(),
                        "server {} needs entry {} next, and does not get it", id,
                        expected_.next.value);
    if (peer.mode() == raft::Peer::Mode::Replicate && peer.next() > replica_.log().oldest_index()) {
        const std::uint64_t in_flight = peer.next().value - peer.match().value - 1;
        LOCKSTEP_ASSERT(in_flight <= config_.max_inflight_appends * config_.max_entries_per_append,
                        "{} entries are in flight to server {}", in_flight, id);
        LOCKSTEP_ASSERT(peer.next() > last_ || in_flight >= config_.max_inflight_appends,
                        "the leader keeps entry {} from server {}", peer.next().value, id);
    }
    const LogIndex commit = replica_.commit_index();
    const bool news = commit > commit_ || (expected_.catches_up && peer.id() == expected_.peer);
    if (new_round || (config_.announce_commits && news && peer.match() >= commit))
        LOCKSTEP_ASSERT(is_told(), "server {} does not hear of a new {}", id,
                        new_round ? "round" : "commit");
}

}  // namespace lockstep::audit
