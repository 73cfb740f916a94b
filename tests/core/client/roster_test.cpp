#include "core/wire/roster.hpp"

#include "core/base/blob.hpp"
#include "tests/core/client/client_driver.hpp"
#include "tests/support/catch.hpp"

#include <cstdint>
#include <set>
#include <span>
#include <string_view>
#include <vector>

/// A client of a group whose servers change, and of locks with names.
namespace lockstep::test::clients::rosters {
namespace {

std::vector<NodeId> successors() {
    return {NodeId(4), NodeId(5), NodeId(6)};
}

Blob roster_of(std::uint64_t since, const std::vector<NodeId>& servers) {
    return wire::encode(wire::Roster{LogIndex(since), servers});
}

wire::NotLeader turned_away(NodeId leader, const Blob& roster) {
    return {leader, Operation::Open, SessionId(), RequestSeq(), false, roster};
}

Blob text_blob(std::string_view text) {
    return Blob::copy_of(std::as_bytes(std::span(text)));
}

}  // namespace

TEST_CASE("client: each reply with a roster replaces the list of servers") {
    const Blob roster = roster_of(20, successors());
    ClientDriver d;
    d.open();
    const wire::Open open = d.sent<wire::Open>().at(0);
    SECTION("a refusal") {
        d.receive(d.target(), turned_away(NodeId(), roster));
    }
    SECTION("an opened session") {
        d.receive(d.target(), wire::OpenReply{open.nonce, open.sending, AnswerStatus::Ok,
                                              SessionId(100), open.ttl, Duration(), roster});
    }
    SECTION("a renewal") {
        d.opened(open);
        d.sleep();
        const SendingNo sending = d.sent<wire::KeepAlive>().at(0).sending;
        d.receive(d.target(),
                  wire::KeepAliveReply{SessionId(100), sending, AnswerStatus::Ok, {}, {}, roster});
    }
    CHECK(d.client.servers() == successors());
    const auto learned = d.reported<events::ServersLearned>();
    REQUIRE(learned.size() == 1);
    CHECK(learned[0].index == LogIndex(20));
    CHECK(learned[0].servers.value == 0b111'0000);
}

TEST_CASE("client: after a roster it tries each new server, and no former one") {
    ClientDriver d;
    d.open();
    d.receive(d.target(), turned_away(NodeId(), roster_of(20, successors())));
    std::set<NodeId> asked;
    for (int i = 0; i < 12; ++i) {
        d.sleep();
        for (const auto& send : d.effects.send) asked.insert(send.to);
    }
    CHECK(std::vector(asked.begin(), asked.end()) == successors());
}

TEST_CASE("client: a roster that is not newer, or is malformed, changes nothing") {
    ClientDriver d;
    d.open();
    d.client.learn({LogIndex(20), successors()}, d.effects);
    for (const Blob& roster : {roster_of(19, {NodeId(1)}), roster_of(20, {NodeId(1)}),
                               roster_of(30, {}), text_blob("no roster"), Blob()}) {
        d.receive(d.target(), turned_away(NodeId(), roster));
        CHECK(d.client.servers() == successors());
        CHECK(d.reported<events::ServersLearned>().empty());
    }
    d.client.learn({LogIndex(30), {}}, d.effects);
    CHECK(d.client.servers() == successors());

    d.receive(d.target(), turned_away(NodeId(), roster_of(21, {NodeId(7)})));
    CHECK(d.client.servers() == std::vector{NodeId(7)});
}

TEST_CASE("client: it follows a hint to a leader that is in no roster, and comes back") {
    ClientDriver d;
    d.open();
    d.receive(d.target(), turned_away(NodeId(7), roster_of(5, {NodeId(1), NodeId(2), NodeId(3)})));
    CHECK(d.target() == NodeId(7));
    d.sleep();
    d.sleep();
    CHECK(d.target() <= NodeId(3));
}

TEST_CASE("client: acquires, cancels and releases carry the name of their lock") {
    const std::vector<Blob> names{text_blob("red"), text_blob("blue")};
    client::Config config = ClientDriver::config();
    config.lock_names = names;
    ClientDriver d(config);
    d.with_session();

    d.with_grant(lock_a, FencingToken(101));
    d.release(lock_a, FencingToken(101));
    CHECK(d.sent<wire::Release>().at(0).name == names[0]);

    d.acquire(LockId(3), Duration::max());
    CHECK(d.sent<wire::Acquire>().at(0).name.empty());

    d.acquire(lock_b, milliseconds(100));
    CHECK(d.sent<wire::Acquire>().at(0).name == names[1]);
    d.tick_at(milliseconds(100));
    CHECK(d.sent<wire::Cancel>().at(0).name == names[1]);
}

TEST_CASE("client: only a lock with a name may be granted under another number") {
    const std::vector<Blob> names{text_blob("red")};
    client::Config config = ClientDriver::config();
    config.lock_names = names;
    ClientDriver d(config);
    d.with_session();
    const FencingToken given(101);
    const LockId lock = GENERATE(lock_a, lock_b);
    const RequestSeq seq = d.acquire(lock, Duration::max());
    SECTION("in the answer") {
        d.answer(Operation::Acquire, AnswerStatus::Granted, seq, LockId(77), given);
    }
    SECTION("in the answer to a renewal") {
        d.answer(Operation::Acquire, AnswerStatus::Queued, seq, LockId(77));
        d.sleep();
        d.renewed(d.sent<wire::KeepAlive>().at(0).sending, {{LockId(77), seq, given}});
    }
    CHECK(d.client.holds(lock, given) == (lock == lock_a));
    CHECK_FALSE(d.client.holds(LockId(77), given));
}

}  // namespace lockstep::test::clients::rosters
