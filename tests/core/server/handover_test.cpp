#include "core/base/blob.hpp"
#include "core/server/server.hpp"
#include "core/wire/roster.hpp"
#include "tests/core/server/cluster.hpp"
#include "tests/support/catch.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>
#include <variant>
#include <vector>

/// What a server adds to transfers of leadership and to changes of members.
namespace lockstep::test::handover {
namespace {

using events::AnswerStatus;
using events::ChangeKind;
using events::ChangeStatus;

constexpr Duration full_lease = seconds(10);

/// Three servers, one of which leads, and an operator.
class Operated : public Cluster {
public:
    explicit Operated(server::Config config = {}) : Cluster(3, std::move(config)) {}

    void isolate(NodeId id) {
        cut(id);
        isolated_.insert(id);
    }
    ChangeStatus change(NodeId id, const raft::Change& asked) {
        server::Effects effects;
        const ChangeStatus status = at(id).change(asked, now, effects);
        for (const auto& event : effects.events) events.push_back({now, id, event});
        for (const auto& reply : effects.replies)
            replies.push_back({now, id, reply.to, reply.reply});
        for (const auto& persist : effects.persist) step(id, server::Persisted{persist.id});
        for (auto& send : effects.to_peers)
            if (!isolated_.contains(id) && !isolated_.contains(send.to))
                step(send.to, server::PeerMessage{id, std::move(send.message)});
        return status;
    }
    ChangeStatus transfer(NodeId from, NodeId to) {
        return change(from, {ChangeKind::Transfer, to});
    }
    /// Stops the transfer where the heir campaigns, but its disk still holds its requests back.
    void transfer_halfway() {
        hold_disk(heir);
        REQUIRE(transfer(first, heir) == ChangeStatus::Begun);
        sync_one(heir);
        REQUIRE(at(heir).replica().term() > at(first).replica().term());
        REQUIRE(at(first).serves());
    }
    /// When a leader first proposed to end the session.
    LocalTime expiry_of(SessionId session) const {
        for (const auto& [when, expiry] : reported<events::ExpiryProposed>())
            if (expiry.session == session) return when;
        return LocalTime::never();
    }

    const NodeId first = elect();
    const NodeId heir = other_than(first);

private:
    std::set<NodeId> isolated_;
};

server::Config preferring(NodeId leader) {
    server::Config config;
    config.preferred_leader = leader;
    return config;
}

}  // namespace

TEST_CASE("server: a transfer neither cuts a lease nor begins it again") {
    Operated c;
    const LocalTime start = c.now;
    const SessionId early = c.open(c.first, 8, full_lease);
    const SessionId renewed = c.open(c.first, 9, full_lease);
    const SessionId renewed_later = c.open(c.first, 10, full_lease);
    c.acquire(c.first, 8, early, 1);
    c.run(seconds(3));
    c.renew(c.first, 9, renewed, 2);
    c.run(seconds(2));

    REQUIRE(c.transfer(c.first, c.heir) == ChangeStatus::Begun);
    REQUIRE(c.at(c.heir).serves());
    CHECK(c.transfer(c.first, c.heir) == ChangeStatus::NotLeader);
    CHECK(c.transfer(c.heir, c.heir) == ChangeStatus::Done);
    CHECK(c.at(c.heir).table().holder(LockId(5)) == early);
    c.run(seconds(1));
    c.renew(c.heir, 10, renewed_later, 2);

    c.run(seconds(20));
    CHECK(c.expiry_of(early) == start + full_lease);
    CHECK(c.expiry_of(renewed) == start + seconds(3) + full_lease);
    CHECK(c.expiry_of(renewed_later) == start + seconds(6) + full_lease);
}

TEST_CASE("server: frequent transfers do not keep a dead client's session alive") {
    Operated c;
    const LocalTime start = c.now;
    const SessionId dead = c.open(c.first, 8, full_lease);
    for (int i = 0; i < 5; ++i) {
        c.run(seconds(3));
        const NodeId leader = c.elect();
        REQUIRE(c.transfer(leader, c.other_than(leader)) == ChangeStatus::Begun);
    }
    CHECK(c.expiry_of(dead) == start + full_lease);
}

// The successor goes on from the checkpoint, so it would end the lease before the client does.
TEST_CASE("server: a leader answers no renewal after it has told its successor to take over") {
    Operated c;
    const SessionId session = c.open(c.first, 8, full_lease);
    c.run(seconds(5));
    c.transfer_halfway();
    c.replies.clear();
    c.renew(c.first, 8, session, 2);
    c.ask(c.first, 8, wire::Open{Nonce(8), SendingNo(3), full_lease});  // renews, too
    CHECK(c.replies.empty());

    c.release_disk(c.heir);
    REQUIRE(c.at(c.heir).serves());
    REQUIRE(c.replies.size() == 2);
    for (const auto& told : c.replies)
        CHECK_FALSE(std::get<wire::NotLeader>(told.reply).outcome_unknown);
    CHECK(c.reported<events::LeaseInherited>().at(0).second.remaining == seconds(5));
}

TEST_CASE("server: requests and timers that waited for a failed transfer are served after it") {
    Operated c;
    const SessionId session = c.open(c.first, 8, full_lease);
    const SessionId brief = c.open(c.first, 9, milliseconds(5'500));
    c.run(seconds(5));
    c.isolate(c.heir);
    REQUIRE(c.transfer(c.first, c.heir) == ChangeStatus::Begun);
    const LocalTime asked = c.now;
    const LogIndex last = c.at(c.first).replica().last_index();
    c.replies.clear();
    c.acquire(c.first, 8, session, 1);
    c.renew(c.first, 8, session, 2);
    c.run(c.config().raft.election_min - milliseconds(1));
    CHECK(c.replies.empty());
    CHECK(c.at(c.first).replica().last_index() == last);

    c.run(c.config().raft.heartbeat * 2);
    const LocalTime aborted = c.reported<events::TransferAborted>().at(0).first;
    REQUIRE(c.replies.size() == 2);
    CHECK(std::get<wire::RequestReply>(c.replies[0].reply).status == AnswerStatus::Granted);
    CHECK(c.replies[0].at == aborted);
    CHECK(c.last<wire::KeepAliveReply>().status == AnswerStatus::Ok);
    CHECK(c.expiry_of(brief) == aborted);
    c.at(c.first).check_invariants();

    SECTION("the lease counts from the receipt of the renewal") {
        c.run(seconds(20));
        CHECK(c.expiry_of(session) == asked + full_lease);
    }
    SECTION("the next leader does not go on from the transfer's checkpoint") {
        c.heal();
        const NodeId next = c.depose(c.first);
        c.run(seconds(20));
        CHECK(c.expiry_of(session) == c.ready_at(next) + full_lease);
    }
}

TEST_CASE("server: a refused transfer holds nothing up") {
    Operated c;
    const SessionId session = c.open(c.first, 8, full_lease);
    c.isolate(c.heir);
    c.run(seconds(3));
    const LogIndex last = c.at(c.first).replica().last_index();
    CHECK(c.transfer(c.first, c.heir) == ChangeStatus::Behind);
    CHECK(c.transfer(c.first, NodeId(7)) == ChangeStatus::NotAMember);
    CHECK(c.at(c.first).replica().last_index() == last);
    c.acquire(c.first, 8, session, 1);
    CHECK(c.last<wire::RequestReply>().status == AnswerStatus::Granted);
}

TEST_CASE("server: a removed leader hands over at once, and replies name the remaining voters") {
    Operated c;
    const LocalTime start = c.now;
    const SessionId session = c.open(c.first, 8, full_lease);
    CHECK(c.last<wire::OpenReply>().roster.empty());
    c.run(seconds(4));
    REQUIRE(c.change(c.first, {ChangeKind::Remove, c.first}) == ChangeStatus::Begun);
    const NodeId next = c.reported<events::TransferBegan>().at(0).second.successor;
    REQUIRE(c.at(next).serves());
    CHECK(c.change(next, {ChangeKind::Remove, c.first}) == ChangeStatus::Done);

    c.run(seconds(20));
    CHECK(c.expiry_of(session) == start + full_lease);
    CHECK(c.reported<events::BecameLeader>().size() == 2);

    std::vector<NodeId> remaining{NodeId(1), NodeId(2), NodeId(3)};
    std::erase(remaining, c.first);
    const auto check_roster = [&](const Blob& bytes) {
        const wire::Roster roster = wire::decode_roster(bytes).value_or(wire::Roster());
        CHECK(roster.servers == remaining);
        CHECK(roster.since == c.at(next).replica().members().since);
    };
    const SessionId fresh = c.open(next, 9, full_lease);
    check_roster(c.last<wire::OpenReply>().roster);
    c.renew(next, 9, fresh, 2);
    check_roster(c.last<wire::KeepAliveReply>().roster);
    c.renew(c.first, 9, fresh, 3);
    check_roster(c.last<wire::NotLeader>().roster);
}

TEST_CASE("server: the preferred server comes to lead, and stays") {
    // An id that is no voter chooses one: 7 modulo 3 is the second.
    const auto [preferred, leader] =
        GENERATE(std::pair(1U, 1U), std::pair(2U, 2U), std::pair(3U, 3U), std::pair(7U, 2U));
    Operated c(preferring(NodeId(preferred)));
    c.run(seconds(60));
    CHECK(c.elect() == NodeId(leader));
    CHECK(c.reported<events::TransferBegan>().size() == (c.first == NodeId(leader) ? 0 : 1));
}

TEST_CASE("server: nobody hands over to a preferred server while it is cut off") {
    const NodeId preferred(2);
    Operated c(preferring(preferred));
    c.isolate(preferred);
    c.run(seconds(60));
    CHECK(c.reported<events::TransferBegan>().empty());
    CHECK(c.elect() != preferred);
    c.heal();
    c.run(seconds(15));
    CHECK(c.elect() == preferred);
}

TEST_CASE("server: a deposed leader gives no final answer to one who has seen newer members") {
    Operated c;
    c.open(c.first, 8, full_lease);
    c.transfer_halfway();
    const NodeId learner(4);
    c.isolate(c.first);
    c.isolate(learner);
    c.release_disk(c.heir);
    REQUIRE(c.change(c.heir, {ChangeKind::AddLearner, learner}) == ChangeStatus::Begun);
    const LogIndex seen = c.at(c.heir).replica().members().since;

    REQUIRE(events::is_final(c.change(c.first, {ChangeKind::Remove, learner})));
    CHECK(c.change(c.first, {ChangeKind::Remove, learner, "", seen}) == ChangeStatus::NotLeader);
    CHECK(c.change(c.first, {ChangeKind::Transfer, learner, "", seen}) == ChangeStatus::NotLeader);
    CHECK(c.change(c.heir, {ChangeKind::Transfer, learner, "", seen}) == ChangeStatus::NotAVoter);
}

TEST_CASE("server: a request with too long a name is refused, and enters no log") {
    Operated c;
    const SessionId session = c.open(c.first, 8, full_lease);
    const auto name_of = [](std::size_t size) {
        return Blob::copy_of(std::vector(size, std::byte{'x'}));
    };
    const Blob too_long = name_of(wire::max_lock_name + 1);
    const RequestSeq seq(1);
    const LockId lock(5);
    const LogIndex last = c.at(c.first).replica().last_index();
    const auto check_refused = [&](wire::Request request, events::Operation operation) {
        c.ask(c.first, 8, std::move(request));
        const auto& reply = c.last<wire::RequestReply>();
        CHECK(reply.status == AnswerStatus::LimitReached);
        CHECK(reply.operation == operation);
        CHECK(reply.session == session);
        CHECK(reply.seq == seq);
    };
    check_refused(wire::Acquire{session, seq, seq, lock, false, too_long},
                  events::Operation::Acquire);
    check_refused(wire::Cancel{session, seq, seq, lock, too_long}, events::Operation::Cancel);
    check_refused(wire::Release{session, seq, seq, lock, FencingToken(2), too_long},
                  events::Operation::Release);
    CHECK(c.at(c.first).replica().last_index() == last);

    c.ask(c.first, 8,
          wire::Acquire{session, seq.next(), seq, lock, false, name_of(wire::max_lock_name)});
    CHECK(c.last<wire::RequestReply>().status == AnswerStatus::Granted);
}

TEST_CASE(
    "server: a first state names the members and the lowest token; an empty one never leads") {
    const bool founds = GENERATE(true, false);
    server::Config config;
    config.raft.self = NodeId(4);
    const auto members = raft::Membership::of_voters(std::vector{config.raft.self});
    server::Effects effects;
    server::Server alone(config,
                         founds ? server::first_state(members, LogIndex(1'000)) : raft::Stored(),
                         Prng(1), LocalTime(), effects);
    const auto step = [&](server::Input input) {
        const LocalTime now = LocalTime() + seconds(10);
        alone.step(std::move(input), now, effects);
        while (!effects.persist.empty())
            alone.step(server::Persisted{std::exchange(effects.persist, {}).back().id}, now,
                       effects);
    };
    step(server::Tick{});
    REQUIRE(alone.serves() == founds);
    CHECK(effects.to_peers.empty());
    if (!founds) return;

    step(server::ClientRequest{NodeId(8), wire::Open{Nonce(1), SendingNo(1), full_lease}});
    const SessionId session = std::get<wire::OpenReply>(effects.replies.at(0).reply).session;
    step(server::ClientRequest{
        NodeId(8), wire::Acquire{session, RequestSeq(1), RequestSeq(1), LockId(5), false}});
    // The leader's first entry and the session come before the grant.
    CHECK(std::get<wire::RequestReply>(effects.replies.at(1).reply).token == FencingToken(1'003));
}

TEST_CASE("server: only a table above large_table waits for as many entries as it has items") {
    constexpr std::uint32_t sessions = 20;
    const bool large = GENERATE(true, false);
    server::Config config;
    config.snapshot_every = 4;
    config.large_table = large ? sessions : sessions + 1;
    Cluster c(1, config);
    const NodeId leader = c.elect();
    SessionId session;
    for (std::uint32_t client = 1; client <= sessions; ++client)
        session = c.open(leader, 100 + client, full_lease);
    c.acquire(leader, 100 + sessions, session, 1);
    REQUIRE(c.at(leader).table().size() == sessions + 1);

    c.events.clear();
    for (int i = 0; i < 70; ++i) c.acquire(leader, 100 + sessions, session, 1);
    const auto snapshots = c.reported<events::Compacted>();
    const std::uint64_t gap = snapshots.at(1).second.index.value - snapshots[0].second.index.value;
    const std::uint64_t least = large ? sessions + 1 : config.snapshot_every;
    CHECK(gap > least);
    CHECK(gap <= least + 2);
}

}  // namespace lockstep::test::handover
