#include "core/raft/wal.hpp"
#include "tests/core/client/client_driver.hpp"
#include "tests/core/lock/table_driver.hpp"
#include "tests/core/server/cluster.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::test::hard_cases {

TEST_CASE("server: other settings after a restart change nothing that was decided") {
    for (const std::uint64_t snapshot_every : {1, 2'000}) {
        server::Config config;
        config.snapshot_every = snapshot_every;
        config.limits.locks_per_session = 1;
        Cluster c(1, config);
        const NodeId n = c.elect();
        const SessionId a = c.open(n, 10, seconds(60));
        const SessionId b = c.open(n, 11, seconds(60));
        c.acquire(n, 10, a, 1, 1);
        c.acquire(n, 10, a, 2, 2);
        c.acquire(n, 11, b, 1, 2);
        c.config().limits.locks_per_session = 2;
        c.config().hold_max = seconds(1);
        c.restart(n);
        c.run(seconds(10));
        CHECK(c.at(n).table().holder(LockId(2)) == b);
        c.acquire(n, 10, a, 3, 3);
        CHECK(c.at(n).table().holder(LockId(3)) == a);
        c.open(n, 12, seconds(60));
        CHECK(c.last<wire::OpenReply>().hold_max == seconds(1));
    }
}

void open_with_hold_max(clients::ClientDriver& d, Duration hold_max) {
    d.open();
    const auto open = d.sent<wire::Open>().at(0);
    d.receive(d.target(), wire::OpenReply{open.nonce, open.sending, AnswerStatus::Ok, SessionId(9),
                                          open.ttl, hold_max});
}

TEST_CASE("client: the service's hold_max counts, and so does a grant that it no longer lists") {
    clients::ClientDriver d;
    open_with_hold_max(d, seconds(8));
    d.tick_at(seconds(3));
    const SendingNo before_grant = d.sent<wire::KeepAlive>().at(0).sending;
    d.with_grant(LockId(1), FencingToken(12));
    CHECK(d.client.hold_deadline(LockId(1), FencingToken(12)) < LocalTime() + seconds(11));
    d.renewed(before_grant);
    CHECK(d.told<client::Lost>().empty());
    d.tick_at(seconds(6));
    d.renewed(d.sent<wire::KeepAlive>().at(0).sending);
    CHECK(d.told<client::Lost>().size() == 1);
}

TEST_CASE("client: a grant that the service has lost ends at the next renewal") {
    clients::ClientDriver d;
    open_with_hold_max(d, Duration::max());
    d.with_grant(LockId(1), FencingToken(12));
    d.tick_at(seconds(4));
    d.renewed(d.sent<wire::KeepAlive>().at(0).sending);
    CHECK(d.told<client::Lost>().size() == 1);
}

TEST_CASE("client: a waiter renews often enough for a short hold_max") {
    clients::ClientDriver d;
    open_with_hold_max(d, milliseconds(900));
    const RequestSeq seq = d.acquire(LockId(1), Duration::max());
    d.receive(d.target(), wire::RequestReply{events::Operation::Acquire,
                                             AnswerStatus::Queued,
                                             SessionId(9),
                                             seq,
                                             LockId(1),
                                             {},
                                             {}});
    CHECK(d.client.wake_at() == LocalTime() + milliseconds(300));
}

TEST_CASE("client: requests that are turned away do not put off a renewal") {
    clients::ClientDriver d;
    d.with_session();
    d.tick_at(seconds(4));
    for (const std::uint32_t i : {1, 2, 3}) {
        d.at(seconds(4) + milliseconds(30) * i);
        d.acquire(LockId(i), Duration::max());
        d.receive(d.target(), wire::NotLeader{});
    }
    d.tick_at(milliseconds(4'130));
    CHECK(d.sent<wire::KeepAlive>().size() == 1);
}

TEST_CASE("raft: a reset link does not send the probe of a new leader back to the first entry") {
    raft::Peer peer(NodeId(2), LogIndex(50), LocalTime(), 4);
    peer.link_was_reset();
    CHECK(peer.next() == LogIndex(50));
}

TEST_CASE("table: the oldest request gets a final answer after the limits were lowered") {
    TableDriver d;
    const SessionId session = d.session(1);
    for (std::uint64_t i = 1; i <= 9; ++i)
        d.release(session, 100 + i, 1, d.acquire(session, i, 1, true, i).answer.token, i);
    d.table.configure({{10, 2, 2, 10}}, d.table.applied().next());
    CHECK(d.acquire(session, 10, 1, true, 10).limit == events::Limit::LocksPerSession);
    CHECK(d.acquire(session, 110, 1, true, 110).answer.status == AnswerStatus::Granted);
}

TEST_CASE("server: a repeated Open renews, also for the next leader, and a stranger does not") {
    for (const bool owner : {true, false}) {
        server::Config config;
        config.checkpoint_every = seconds(8);
        Cluster c(3, config);
        const NodeId old = c.elect();
        const SessionId session = c.open(old, 10, seconds(10));
        c.run(seconds(9));
        if (owner)
            c.open(old, 10, seconds(10));
        else
            c.renew(old, 11, session, 2);
        const NodeId next = c.depose(old);
        c.run(seconds(7));
        CHECK(c.at(next).table().live(session) == owner);
    }
}

TEST_CASE("server: a leader that can commit nothing steps down, and says what is unknown") {
    Cluster c(5);
    const NodeId leader = c.elect();
    const SessionId session = c.open(leader, 10, seconds(60));
    const auto peer = [&](std::uint32_t n) { return NodeId((leader.value + n - 1) % 5 + 1); };
    for (const std::uint32_t n : {1, 2, 3}) c.hold_disk(peer(n));
    c.acquire(leader, 10, session, 1);
    c.run(seconds(20));
    CHECK(c.at(leader).serves());  // no other majority can exist
    for (const std::uint32_t n : {2, 3}) c.cut(peer(n));
    c.run(seconds(3));
    CHECK(c.reported<events::SteppedDown>().at(0).second.reason ==
          events::StepDownReason::CannotCommit);
    CHECK(c.last<wire::NotLeader>().outcome_unknown);
    c.acquire(leader, 10, session, 2);
    CHECK(!c.last<wire::NotLeader>().outcome_unknown);
}

TEST_CASE("server: messages that no peer can have sent change nothing") {
    const Blob junk = Blob::copy_of(std::array{std::byte{200}});
    const Term term(9);
    const LogIndex one(1);
    for (const raft::Message& message : std::vector<raft::Message>{
             raft::AppendRequest{term, one, Term(1), {}, 1, {{one.next(), term.next(), {}}}},
             raft::AppendRequest{term, one, Term(1), {}, 1, {{one.next(), Term(), {}}}},
             raft::AppendRequest{term, one, Term(1), one.next(), 1, {{one.next(), term, junk}}},
             raft::SnapshotRequest{term, 1, {LogIndex(5), term, 0, 0, junk}},
             raft::VoteReply{Term(UINT64_MAX), false, false}}) {
        Cluster c(3);
        const NodeId leader = c.elect();
        c.events.clear();
        c.step(leader, server::PeerMessage{c.other_than(leader), message});
        CHECK(c.events.empty());
    }
}

TEST_CASE("wal: a file without a first record is refused") {
    for (const std::byte fill : {std::byte{0}, std::byte{'x'}})
        for (const std::size_t size : {1, 100, 5'000})
            CHECK(raft::wal::recover(std::vector(size, fill)).refused);
    Writer file;
    raft::wal::encode_file({}, {}, {}, file);
    for (std::size_t size = 0; size <= file.size(); ++size)
        CHECK(raft::wal::recover_created(file.bytes().first(size)).refused == (size < file.size()));
}

TEST_CASE("table: a wait can be repeated and cancelled after the mark has passed it") {
    TableDriver d;
    const SessionId a = d.session(1);
    const SessionId b = d.session(2);
    d.acquire(a, 1, 5);
    d.acquire(b, 1, 5);
    CHECK(d.acquire(b, 1, 5, false, 900).answer.status == AnswerStatus::Queued);
    d.close(a, 2);
    CHECK(d.acquire(b, 1, 5).answer.status == AnswerStatus::Granted);
    CHECK(d.cancel(b, 1, 5).answer.status == AnswerStatus::Cancelled);
    CHECK(d.acquire(b, 1, 5).answer.status == AnswerStatus::Stale);
    CHECK(!d.table.holder(LockId(5)));
}

TEST_CASE("table: later requests cannot take the room of the oldest") {
    TableDriver d({10, 10, 1, 10});
    const SessionId session = d.session(1);
    d.acquire(session, 2, 2);
    CHECK(d.acquire(session, 3, 3).answer.status == AnswerStatus::LimitReached);
    CHECK(d.acquire(session, 1, 1).answer.status == AnswerStatus::Granted);
}

TEST_CASE("table: kept answers to releases have a bound") {
    TableDriver d({10, 4, 4, 10});
    const SessionId session = d.session(1);
    for (std::uint64_t i = 1; i <= 1'000; ++i)
        d.release(session, 1'000'000 + i, 1, d.acquire(session, i, 1, true, i).answer.token, i);
    Writer state;
    d.table.encode(state);
    CHECK(state.size() < 200);
}

}  // namespace lockstep::test::hard_cases
