// Frames between this release and 0.2.0, which refuses all kinds and bytes that it does not know.
#include "core/node/ask.hpp"
#include "core/node/gateway.hpp"
#include "core/raft/identity.hpp"
#include "tests/core/node/nodes.hpp"
#include "tests/support/catch.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep::test::older_peers {
namespace {

using node::Ask;
using node::Reply;

/// Reads the frame of an ask by the rules of release 0.2.0.
Ask read_as_before(const Ask& ask) {
    const node::Config sender{.self = NodeId(1)};
    Writer frame;
    node::encode({NodeId(2), 0, ask}, sender, frame);
    const auto letter = node::open_letter(frame.bytes(), {.self = NodeId(2)});
    REQUIRE(letter);
    const auto& same = std::get<Ask>(letter.value().content);
    CHECK((same.kind == ask.kind && same.order.kind == ask.order.kind && same.room == ask.room));

    Reader in(frame.bytes());
    raft::Identity from;
    REQUIRE(raft::read_identity(in, sender.identity(0), from).empty());
    (void)in.id<NodeId>();
    (void)in.varint();
    (void)in.u8();
    const Ask read{in.enumerator<Ask::Kind>(10),
                   in.u64(),
                   in.id<Term>(),
                   lock::read_order(in),
                   {in.enumerator<events::ChangeKind>(4), in.id<NodeId>(), std::string(in.text()),
                    in.id<LogIndex>()},
                   std::string(in.text()),
                   in.u32()};
    CHECK(in.done());
    return read;
}

}  // namespace

TEST_CASE("node: an older leader takes each new ask for one that does no harm") {
    using enum Ask::Kind;
    for (const Ask::Kind kind : {Revoke, MayOpen, MayRenew, MayChange})
        CHECK(read_as_before({.kind = kind, .room = 300}).kind == Position);
    CHECK(read_as_before({.kind = List, .after = "x", .room = 70'000}).after == "x");
    CHECK(read_as_before({.order = {lock::Order::Kind::Abandon}, .room = 1}).order.kind ==
          lock::Order::Kind::Withdraw);
}

TEST_CASE("node: a revocation is refused if the leader proves to be older") {
    const bool from_the_start = GENERATE(true, false);
    const node::Config config{.self = NodeId(2)};
    std::vector<node::Letter> mail;
    node::Gateway gateway(config, Prng(1), mail);
    const raft::Membership members;
    gateway.follow(0, {NodeId(1), Term(2), &members}, {});
    gateway.begin(node::CallId(1), {.verb = node::Verb::Revoke, .name = node::blob_of("job")}, {});
    node::LockView lock{"job", "a", FencingToken(7)};
    if (!from_the_start) lock.times = node::LockView::Times{};
    const auto last_id = [&] { return std::get<Ask>(mail.back().content).id; };
    gateway.on_reply({.id = last_id(), .status = Reply::Status::Done, .locks = {lock}}, {});
    gateway.on_reply({.id = last_id(), .status = Reply::Status::Done, .token = FencingToken(9)},
                     {});
    CHECK(mail.size() == (from_the_start ? 1 : 2));
    REQUIRE(gateway.finished.size() == 1);
    const node::Gateway::Finished& call = gateway.finished.front();
    const node::Response answer = node::render(call.intent, call.ending, config, {});
    CHECK(answer.status == 409);
    CHECK(answer.body.find("upgrade all members") != std::string::npos);
}

TEST_CASE("node: an older member gets replies that it can read, whatever their size") {
    Nodes nodes(3);
    const std::uint32_t leader = nodes.leader();
    for (const char letter : {'a', 'b', 'c'})
        nodes.call(leader, "POST", "/locks/" + std::string(1'000, letter) + "/acquire",
                   wanting("a"));
    const node::Config& older = nodes.at(nodes.follower()).config();
    const Term term = nodes.at(leader).server(0).replica().term();
    Writer frame;
    node::encode(
        {NodeId(leader), 0, Ask{.kind = Ask::Kind::List, .id = 77, .term = term, .limit = 9}},
        older, frame);
    node::Effects lost;
    REQUIRE(nodes.at(leader).on_frame(frame.bytes(), nodes.now(), lost).empty());
    nodes.frames_seen.clear();
    nodes.pass(seconds(1));
    std::vector<node::LockView> locks;
    for (const Blob& bytes : nodes.frames_seen)
        if (const auto letter = node::open_letter(bytes.bytes(), older))
            if (const auto* reply = std::get_if<Reply>(&letter.value().content))
                locks = reply->locks;
    REQUIRE(locks.size() == 3);
    CHECK_FALSE(locks.front().times);
}

}  // namespace lockstep::test::older_peers
