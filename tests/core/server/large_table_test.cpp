#include "tests/core/server/cluster.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace lockstep::test::large_table {
namespace {

constexpr Duration long_lease = seconds(600);

void open_sessions(Cluster& c, NodeId leader, std::uint32_t first, std::uint32_t count) {
    for (std::uint32_t client = first; client < first + count; ++client)
        c.open(leader, client, long_lease);
}

/// Orders a lock whose name has 100 bytes. Only a sole server can take orders here.
class Orders {
public:
    explicit Orders(const server::Config& config)
        : server(alone(config), {}, Prng(1), now_, effects) {
        now_ = now_ + seconds(5);
        server.step(server::Tick{}, now_, effects);
        sync();
    }

    wire::RequestReply give(char name, lock::Order::Kind kind, FencingToken token = {}) {
        const std::string text(100, name);
        const auto key = static_cast<std::uint64_t>(static_cast<unsigned char>(name));
        const Blob bytes = Blob::copy_of(std::as_bytes(std::span(text)));
        server.submit({.kind = kind, .key = key, .name = bytes, .token = token, .ttl = long_lease},
                      now_, effects);
        sync();
        return effects.decisions.back().answer;
    }
    wire::RequestReply acquire(char name) { return give(name, lock::Order::Kind::Acquire); }

private:
    static server::Config alone(server::Config config) {
        config.raft.self = NodeId(1);
        config.raft.members = {NodeId(1)};
        return config;
    }
    void sync() {
        while (!effects.persist.empty())
            server.step(server::Persisted{std::exchange(effects.persist, {}).back().id}, now_,
                        effects);
    }

    LocalTime now_{};

public:
    server::Effects effects;
    server::Server server;
};

}  // namespace

TEST_CASE("server: it answers while it takes the snapshot of a large table") {
    server::Config config;
    config.snapshot_every = 10;
    config.large_table = 5;
    Cluster c(1, config);
    const NodeId leader = c.elect();
    open_sessions(c, leader, 100, 200);
    const SessionId session = c.open(leader, 99, long_lease);
    c.events.clear();
    for (int i = 0; i < 300 && c.reported<events::Compacted>().empty(); ++i)
        c.acquire(leader, 99, session, 1);

    const raft::Snapshot& snapshot = c.at(leader).replica().stored().snapshot;
    REQUIRE(c.reported<events::Compacted>().size() == 1);
    CHECK(c.at(leader).table().applied().value > snapshot.index.value + 10);
    const auto table = lock::Table::decode(snapshot.state.bytes());
    REQUIRE(table);
    CHECK((table && table->state_hash() == snapshot.state_hash));
}

TEST_CASE("server: a follower reads a large snapshot as its pieces arrive") {
    server::Config config;
    config.snapshot_every = 10;
    config.large_table = 5;
    config.raft.max_snapshot_piece = 50;
    config.raft.max_tail_entries = 0;
    Cluster c(3, config);
    const NodeId leader = c.elect();
    const NodeId behind = c.other_than(leader);
    open_sessions(c, leader, 100, 30);
    c.cut(behind);
    const SessionId session = c.open(leader, 99, long_lease);
    for (int i = 0; i < 40; ++i) c.acquire(leader, 99, session, 1);
    c.run(milliseconds(100));  // an idle server finishes its snapshot too
    c.heal();
    c.run(seconds(3));
    CHECK(c.reported<events::SnapshotPieceTaken>().size() > 10);
    CHECK(c.reported<events::SnapshotInstalled>().size() == 1);
    CHECK(c.at(behind).table().state_hash() == c.at(leader).table().state_hash());
    CHECK(c.at(behind).wake_at() > c.now + config.raft.heartbeat);  // the old table is freed
}

TEST_CASE("server: a table full of text takes no new lock, but answers repeats and releases") {
    using events::AnswerStatus;
    server::Config config;
    config.text_bytes = 200;
    Orders orders(config);
    const FencingToken token = orders.acquire('a').token;
    CHECK(orders.acquire('b').status == AnswerStatus::Granted);
    CHECK(orders.acquire('c').status == AnswerStatus::LimitReached);
    CHECK(orders.acquire('a').token == token);
    CHECK(orders.give('a', lock::Order::Kind::Release, token).status == AnswerStatus::Ok);
    CHECK(orders.acquire('c').status == AnswerStatus::Granted);
    CHECK(orders.acquire('d').status == AnswerStatus::LimitReached);
}

TEST_CASE("server: few but long entries make a snapshot due") {
    server::Config config;
    config.log_bytes = 1'000;
    Orders orders(config);
    for (int i = 0; i < 5; ++i) orders.acquire('a');
    CHECK_FALSE(orders.server.replica().stored().snapshot.index);
    for (int i = 0; i < 5; ++i) orders.acquire('a');
    CHECK(orders.server.replica().stored().snapshot.index);
}

TEST_CASE("server: leases that end at the same time expire in several steps") {
    constexpr std::uint32_t sessions = 3'000;
    Cluster c(1, 100'000);
    const NodeId leader = c.elect();
    for (std::uint32_t client = 0; client < sessions; ++client)
        c.open(leader, 100 + client, seconds(1));
    c.hold_disk(leader);
    c.run(milliseconds(1'100));
    CHECK(c.reported<events::ExpiryProposed>().size() > 100);
    CHECK(c.reported<events::ExpiryProposed>().size() < sessions / 2);
    c.release_disk(leader);
    c.run(milliseconds(1));
    CHECK(c.at(leader).table().session_count() == 0);
}

}  // namespace lockstep::test::large_table
