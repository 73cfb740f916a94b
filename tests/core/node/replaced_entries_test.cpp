// A new leader can replace an uncommitted entry by another with the same index.
#include "core/raft/members_watch.hpp"
#include "tests/core/node/frames.hpp"
#include "tests/core/node/nodes.hpp"
#include "tests/support/catch.hpp"

#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep::test::replaced {
namespace {

using frames::append_members;

template <class Wanted>
std::vector<Wanted> sent(const node::Effects& effects, node::Config config) {
    std::vector<Wanted> all;
    for (const auto& [to, bytes] : effects.frames) {
        config.self = to;
        const node::Letter letter = node::open_letter(bytes.bytes(), config).value();
        if (const auto* wanted = std::get_if<Wanted>(&letter.content)) all.push_back(*wanted);
    }
    return all;
}

/// Member 1, which runs at a:1.
struct Follower {
    explicit Follower(Duration quiet = {})
        : node(config(), {node::restored_state(frames::members_with("a:1"), LogIndex(1), quiet)},
               Prng(1), {}, effects) {}

    static node::Config config() {
        node::Config own;
        own.self = NodeId(1);
        own.address = "a:1";
        return own;
    }
    void hears(std::uint32_t leader, raft::AppendRequest request) {
        const raft::Message message(std::move(request));
        REQUIRE(frames::deliver(node, leader, message, {}, effects).empty());
    }

    node::Effects effects;
    node::Node node;
};

TEST_CASE("node: it corrects its address in members that replace others at the same index") {
    Follower follower;
    follower.hears(2, append_members(Term(2), "a:1"));
    CHECK(sent<node::Ask>(follower.effects, follower.node.config()).empty());
    follower.hears(3, append_members(Term(3), "old:1"));
    const auto asks = sent<node::Ask>(follower.effects, follower.node.config());
    REQUIRE(asks.size() == 1);
    CHECK(asks.front().kind == node::Ask::Kind::Move);
    CHECK(asks.front().change.address == "a:1");
}

TEST_CASE("node: a watch notices members that replace others at the same index") {
    Follower follower;
    raft::MembersWatch watch;
    const raft::Replica& replica = follower.node.server(0).replica();
    CHECK(watch.changed(replica));
    CHECK_FALSE(watch.changed(replica));
    for (const auto& [leader, address] : {std::pair(2U, "a:1"), std::pair(3U, "old:1")}) {
        follower.hears(leader, append_members(Term(leader), address));
        CHECK(watch.changed(replica));
        CHECK_FALSE(watch.changed(replica));
    }
}

TEST_CASE("node: it reads a note on the quiet time that replaces an entry which it has read") {
    Follower follower(seconds(600));
    const LogIndex index = follower.node.server(0).replica().last_index().next();
    for (const auto& [leader, left] : {std::pair(2U, seconds(500)), std::pair(3U, seconds(20))}) {
        const lock::Order note{.kind = lock::Order::Kind::Release,
                               .name = node::blob_of(node::quiet_lock),
                               .ttl = left};
        Writer command;
        lock::encode(note, command);
        follower.hears(leader,
                       frames::first_append({index, Term(leader), Blob::copy_of(command.bytes())}));
        CHECK(follower.node.quiet_for(LocalTime()) == left);
    }
}

TEST_CASE("node: a removal that is not committed does not end the correction of an address") {
    Nodes nodes(3);
    const std::uint32_t leader = nodes.leader();
    const std::uint32_t removed = nodes.follower();
    nodes.isolate(leader);
    nodes.begin(leader, "DELETE", "/cluster/members/" + std::to_string(removed));
    const raft::Replica& replica = nodes.at(leader).server(0).replica();
    REQUIRE(replica.members().find(NodeId(removed)) == nullptr);

    node::Ask move{.kind = node::Ask::Kind::Move, .id = 1, .term = replica.term()};
    move.change = {events::ChangeKind::AddLearner, NodeId(removed), "new:1"};
    node::Effects effects;
    REQUIRE(frames::deliver(nodes.at(leader), removed, move, nodes.now(), effects).empty());
    const auto replies = sent<node::Reply>(effects, nodes.at(leader).config());
    REQUIRE(replies.size() == 1);
    CHECK(replies.front().status == node::Reply::Status::Later);
}

}  // namespace
}  // namespace lockstep::test::replaced
