#include "tests/rapid/strays.hpp"

#include "core/base/assert.hpp"
#include "core/raft/codec.hpp"
#include "core/raft/wal.hpp"
#include "core/wire/codec.hpp"

#include <array>

namespace lockstep::test {
namespace {

using events::AnswerStatus;
using events::Operation;
using server::PeerMessage;

constexpr Term last_term(UINT64_MAX);

Prng luck_at(LocalTime now) {
    return Prng(static_cast<std::uint64_t>(now.ns));
}

Blob unknown_command() {
    const std::array bytes{std::byte{std::variant_size_v<lock::Command>}, std::byte{1}};
    return Blob::copy_of(bytes);
}

raft::SnapshotRequest snapshot_from(const lock::Table& table, Term term) {
    Writer state;
    table.encode(state);
    return {term, 0, {table.applied(), term, 0, table.state_hash(), Blob::copy_of(state.bytes())}};
}

Blob flawed_members(raft::Membership members, LogIndex index, Prng& luck) {
    members.since = index;
    switch (luck.below(6)) {
        case 4:
            members.retired.clear();
            while (members.members.size() <= raft::Membership::most)
                members.members.push_back({members.members.back().id.next(), false});
            break;
        case 0:
            members.since = index.next();
            break;
        case 1:
            members.members.push_back(members.members.back());
            break;
        case 2:
            members.retired = {members.members.front().id};
            break;
        case 3:
            members.retired.assign(2, members.members.back().id.next());
            break;
        default:
            for (raft::Member& member : members.members) member.votes = false;
    }
    return encode(members);
}

/// Without its flaw, the message would begin a new term.
raft::Message flawed_append(const raft::Replica& replica, Prng& luck) {
    const Term term = replica.term().next();
    const LogIndex last = replica.last_index();
    raft::AppendRequest request{term, last, replica.log().last_term(),
                                last, 1,    {{last.next(), term, Blob()}}};
    raft::Entry& entry = request.entries.front();
    switch (luck.below(8)) {
        case 5:
            entry = {entry.index, term, encode(replica.members()), raft::EntryKind::Members};
            break;
        case 6:
            entry = {entry.index, term, flawed_members(replica.members(), entry.index, luck),
                     raft::EntryKind::Members};
            break;
        case 0:
            entry.index = entry.index.next();
            break;
        case 1:
            entry.term = Term();
            break;
        case 2:
            entry.term = term.next();
            break;
        case 3:
            entry.command = unknown_command();
            break;
        case 4:
            request.term = last_term;
            break;
        default:
            return raft::AppendReply{last_term, last, Term(), 1, true};
    }
    return request;
}

raft::Message flawed_snapshot(const server::Server& server, Prng& luck) {
    raft::SnapshotRequest request = snapshot_from(server.table(), server.replica().term().next());
    raft::Snapshot& snapshot = request.snapshot;
    switch (luck.below(8)) {
        case 5:
            snapshot.members = flawed_members(server.replica().members(), snapshot.index, luck);
            break;
        case 6:
            request.total = snapshot.state.size();
            request.offset = luck.below(2) == 0 ? 1 : request.total + 1;
            break;
        case 0:
            snapshot.index = snapshot.index.next();
            break;
        case 1:
            snapshot.term = Term();
            break;
        case 2:
            snapshot.term = request.term.next();
            break;
        case 3:
            // Without its last byte, an empty table is the same table in the first layout.
            snapshot.state = Blob::copy_of(snapshot.state.bytes().first(
                luck.below(snapshot.state.size() - (snapshot.index ? 0 : 1))));
            break;
        case 4:
            request.term = last_term;
            break;
        default:
            ++snapshot.state_hash;
    }
    return request;
}

/// The leader contradicts a committed entry, as if a majority had lost its data.
server::Input against_commit(const raft::Replica& replica) {
    const raft::Log& log = replica.log();
    const LogIndex commit = replica.commit_index();
    if (!commit || !replica.leader()) return server::Tick{};
    raft::AppendRequest request{replica.term(), commit, Term(), commit, 0, {}};
    if (commit > log.base_index() && log.term_at(commit) < replica.term()) {
        request.prev_index = commit.prev();
        request.prev_term = log.term_at(commit.prev());
        request.entries = {{commit, replica.term(), Blob()}};
    } else if (commit == log.base_index() && log.term_at(commit) > Term(1)) {
        request.prev_index = commit.prev();
        request.entries = {{commit, Term(1), Blob()}, {commit.next(), Term(1), Blob()}};
    }
    return PeerMessage{replica.leader(), request};
}

/// An answer to something that the replica has not sent.
server::Input unasked(const raft::Replica& replica, NodeId from, Prng& luck) {
    const Term term = replica.term();
    const LogIndex last = replica.last_index();
    if (const auto* leader = std::get_if<raft::Leader>(&replica.role())) {
        const auto peer = std::ranges::find(leader->peers, from, &raft::Peer::id);
        // A very late refusal must not make the leader forget what the peer has stored since.
        if (peer != leader->peers.end() && peer->match() && peer->round_acked() > 0 &&
            luck.below(2) == 0)
            return PeerMessage{from, raft::AppendReply{term, LogIndex(), Term(), 1, false}};
        if (luck.below(2) == 0)
            return PeerMessage{from, raft::SnapshotReply{term, last, leader->round + 1}};
        return PeerMessage{from, raft::AppendReply{term, last.next(), Term(), 0, true}};
    }
    const auto* candidate = std::get_if<raft::Candidate>(&replica.role());
    const bool asked = candidate != nullptr && candidate->granted.size() > 0;
    return PeerMessage{from, raft::VoteReply{asked ? term.prev() : term, luck.below(2) == 0, true}};
}

server::Input draw_stray(const server::Server& server, const raft::Config& config, Prng& luck) {
    const raft::Replica& replica = server.replica();
    const std::vector<NodeId>& voters = replica.voters();
    if (voters.empty()) return server::Tick{};
    const NodeId member = voters[luck.below(voters.size())];
    const NodeId no_peer =
        luck.below(2) == 0 ? config.self : replica.members().members.back().id.next();
    const bool second_leader = replica.leader() && replica.leader() != member;
    switch (luck.below(11)) {
        case 9:
            if (replica.leads() || !replica.leader() || !replica.commit_index() ||
                replica.log().term_at(replica.commit_index()) == replica.term())
                break;
            return PeerMessage{replica.leader(), snapshot_from(server.table(), replica.term())};
        case 0:
            return PeerMessage{member, flawed_append(replica, luck)};
        case 1:
            return PeerMessage{member, flawed_snapshot(server, luck)};
        case 2:
            return PeerMessage{no_peer, raft::VoteReply{replica.term().next(), false, false}};
        case 3:
            return against_commit(replica);
        case 4:
            return unasked(replica, member, luck);
        case 5:
            return server::LinkReset{no_peer};
        case 6:
            return server::Persisted{PersistId()};
        case 7:
            if (!second_leader) break;
            return PeerMessage{member, raft::AppendRequest{replica.term(), {}, {}, {}, 1, {}}};
        case 8:
            if (!second_leader) break;
            return PeerMessage{member, snapshot_from(lock::Table(), replica.term())};
        default:
            return PeerMessage{NodeId(),
                               raft::AppendRequest{replica.term().next(), {}, {}, {}, 1, {}}};
    }
    return server::Tick{};
}

/// A power loss may keep a later page of unsynced records, and lose an earlier one.
void lose_unsynced_page(std::span<const std::byte> durable, const raft::wal::Head& head) {
    Writer unsynced;
    raft::wal::encode_append({}, unsynced, durable.size(), head.salt);
    std::vector file(durable.begin(), durable.end());
    file.resize(file.size() + unsynced.size());
    file.append_range(unsynced.bytes());
    const raft::wal::Recovery recovery = raft::wal::recover_own(file, head.identity);
    LOCKSTEP_ASSERT(!recovery.refused && recovery.valid_bytes == durable.size(),
                    "recovery would not cut a log after a lost page that was never synced: {}",
                    recovery.reason);
}

}  // namespace

void deliver_stray(server::Server& server, const raft::Config& config, LocalTime now) {
    const LocalTime wake_at = server.wake_at();
    if (wake_at <= now) return;
    Prng luck = luck_at(now);
    const server::Input stray = draw_stray(server, config, luck);
    server::Effects effects;
    server.step(server::Input(stray), now, effects);
    const bool ignored = effects.to_peers.empty() && effects.replies.empty() &&
                         effects.persist.empty() && effects.events.empty() &&
                         server.wake_at() == wake_at;
    const auto* sent = std::get_if<PeerMessage>(&stray);
    LOCKSTEP_ASSERT(
        ignored, "the server acts on a stray input: {}",
        sent != nullptr ? raft::to_string(sent->message) : "an early tick, an old sync or a reset");
}

void deliver_stray(client::Client& client, NodeId from, wire::RequestReply reply, LocalTime now) {
    if (client.wake_at() <= now || reply.status == AnswerStatus::SessionOver) return;
    constexpr std::array not_for_acquires{AnswerStatus::Ok, AnswerStatus::Cancelled,
                                          AnswerStatus::NotHeld};
    const bool granted = reply.status == AnswerStatus::Granted;
    Prng luck = luck_at(now);
    const Operation other =
        reply.operation == Operation::Release ? Operation::Acquire : Operation::Release;
    wire::Busy busy{other, reply.session, reply.seq, Nonce(), Duration()};
    if (luck.below(2) == 0) busy = {reply.operation, SessionId(), reply.seq, Nonce(), Duration()};
    const std::uint64_t flaw = luck.below(7);
    if (flaw == 0 && granted)
        reply.lock = reply.lock.next();
    else if (flaw == 1 && granted)
        reply.token = FencingToken();
    else if (flaw == 2 && reply.operation == Operation::Acquire)
        reply.status = not_for_acquires[luck.below(not_for_acquires.size())];
    else if (flaw == 2 && reply.operation != Operation::Cancel)
        reply.status = AnswerStatus::Stale;
    else if (flaw == 3)
        reply.operation = Operation::KeepAlive;
    else if (flaw == 4)
        reply.seq = RequestSeq();
    else
        reply.session = SessionId();
    const LocalTime wake_at = client.wake_at();
    client::Effects effects;
    const wire::Reply stray = flaw == 6 ? wire::Reply(busy) : wire::Reply(reply);
    client.step(client::Receive{from, stray}, now, effects);
    const bool ignored =
        effects.send.empty() && effects.notices.empty() && client.wake_at() == wake_at;
    LOCKSTEP_ASSERT(ignored, "the client acts on a stray reply: {}", wire::to_string(stray));
}

void deliver_stray(client::Client& client, NodeId from, wire::KeepAliveReply reply, LocalTime now) {
    if (client.wake_at() <= now) return;
    Prng luck = luck_at(now);
    if (luck.below(2) == 0)
        reply.session = reply.session.next();
    else
        reply.sending = SendingNo(reply.sending.value + 1'000'000);
    if (reply.session != client.session().next() && reply.session != client.session()) return;
    const LocalTime deadline = client.deadline();
    client::Effects effects;
    client.step(client::Receive{from, reply}, now, effects);
    LOCKSTEP_ASSERT(effects.notices.empty() && client.deadline() == deadline,
                    "the client takes the answer to another renewal: {}",
                    wire::to_string(wire::Reply(reply)));
}

void forge_frame(const server::Frame& frame, const raft::Identity& own, LocalTime now) {
    Prng luck = luck_at(now);
    const std::uint64_t flaw = luck.below(7);
    server::Frame forged = frame;
    if (flaw == 0) ++forged.from.cluster;
    if (flaw == 1) ++forged.from.group;
    if (flaw == 2) ++forged.from.groups;
    if (flaw == 3) forged.from.member = luck.below(2) == 0 ? own.member : NodeId();
    Writer out;
    encode(forged, out);
    if (flaw == 4) out.u32_at(0, raft::format_version + 1);
    if (flaw == 5) out.u8(0);
    const auto bytes = flaw == 6 ? out.bytes().first(luck.below(out.size())) : out.bytes();
    LOCKSTEP_ASSERT(!server::open_frame(bytes, own).has_value(),
                    "the server would accept a foreign frame with: {}",
                    raft::to_string(frame.message));
}

void damage_file(const raft::Stored& stored, LocalTime now) {
    Prng luck = luck_at(now);
    Writer out;
    const std::size_t entries = std::min<std::size_t>(stored.entries.size(), 8);
    const raft::wal::Head head{{luck.next(), NodeId(1), 0, 2}, luck.next()};
    raft::wal::encode_file(head, stored.hard, stored.snapshot,
                           std::span(stored.entries).first(entries), out);
    raft::Identity other = head.identity;
    if (luck.below(2) == 0)
        other.member = NodeId(2);
    else
        other.group = 1;
    LOCKSTEP_ASSERT(raft::wal::recover_own(out.bytes(), other).refused,
                    "recovery would accept the log of another member or group");
    lose_unsynced_page(out.bytes(), head);
    const std::size_t created = out.size();
    raft::wal::encode_append({}, out, created, head.salt);
    const std::size_t witnessed = out.size();
    raft::wal::encode_append({}, out, witnessed, head.salt);
    std::vector file(out.bytes().begin(), out.bytes().end());
    const bool cut = luck.below(2) == 0;
    const std::size_t at = luck.below(cut ? created : witnessed);
    if (cut)
        file.resize(at);
    else
        file[at] ^= std::byte{1} << luck.below(8);
    LOCKSTEP_ASSERT(raft::wal::recover_own(file, head.identity).refused,
                    "recovery would accept a log that is {} at byte {} of {}",
                    cut ? "cut" : "damaged", at, out.size());
}

}  // namespace lockstep::test
