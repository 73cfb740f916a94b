// Answers that name a grant, forced releases, and the times in listings.
#include "tests/core/node/nodes.hpp"
#include "tests/support/catch.hpp"

#include <cstdint>
#include <string>

namespace lockstep::test::promises {
namespace {

using Json = nlohmann::json;

std::string session_of(Nodes& nodes, const std::string& client, int lease_ms) {
    return nodes.call(1, "POST", "/sessions", wanting(client, lease_ms)).body.at("sessionId");
}

Json holder_of(Nodes& nodes, std::uint32_t at) {
    return nodes.call(at, "GET", "/locks/job").body.value("holder", Json());
}

void hand_over(Nodes& nodes, std::uint32_t to) {
    REQUIRE(nodes.call(to, "POST", "/cluster/leader", {{"member", to}}).status == 200);
}

}  // namespace

TEST_CASE("node: a waiter that has hung up keeps a grant that any answer has named") {
    const std::string read = GENERATE("none", "renew", "show", "list", "session", "new leader");
    const bool shared = GENERATE(false, true);
    if (read == "session" && !shared) return;
    CAPTURE(read, shared);
    Nodes nodes(3);
    const std::uint32_t leader = nodes.leader();
    const std::uint32_t slow = nodes.follower();
    const std::uint64_t first =
        nodes.call(leader, "POST", "/locks/job/acquire", wanting("x")).token();
    const std::string session = session_of(nodes, "a", 30'000);
    const Json ask = shared ? Json{{"clientId", "a"}, {"sessionId", session}, {"waitMs", 60'000}}
                            : wanting("a", 30'000, 60'000);
    const node::CallId waiter = nodes.begin(slow, "POST", "/locks/job/acquire", ask);
    nodes.isolate(slow);
    nodes.hang_up(slow, waiter);
    REQUIRE(nodes.call(leader, "DELETE", "/locks/job", holding("x", first)).status == 200);
    const std::uint64_t token = nodes.table().token_of(nodes.table().number_of("job")).value;

    if (read == "renew")
        CHECK(nodes.call(leader, "POST", "/locks/job/renew", holding("a", token)).status == 200);
    if (read == "show" || read == "new leader")
        CHECK(holder_of(nodes, leader)["fencingToken"] == token);
    if (read == "list") CHECK(nodes.call(leader, "GET", "/locks").body["locks"].size() == 1);
    if (read == "session")
        CHECK(nodes.call(leader, "POST", "/sessions/" + session + "/renew", {{"clientId", "a"}})
                  .body["locks"]
                  .size() == 1);
    if (read == "new leader") hand_over(nodes, 6 - leader - slow);
    nodes.heal();
    CHECK(nodes.await(waiter).status == (read == "none" ? 409 : 200));
    CHECK(nodes.call(leader, "POST", "/locks/job/acquire", wanting("b")).status ==
          (read == "none" ? 200 : 409));
}

// In one of these orders, the close is in the log before the entry that would take the grant back.
TEST_CASE("node: a waiter that hangs up and closes its session blocks no read and no revocation") {
    const int rounds = GENERATE(0, 1, 2, 3, 4, 5);
    const bool at_leader = GENERATE(false, true);
    CAPTURE(rounds, at_leader);
    Nodes nodes(3);
    const std::uint32_t leader = nodes.leader();
    const std::uint32_t at = at_leader ? leader : nodes.follower();
    const std::uint64_t first =
        nodes.call(leader, "POST", "/locks/job/acquire", wanting("x")).token();
    const std::string session = session_of(nodes, "a", 2'000);
    const node::CallId waiter = nodes.begin(
        at, "POST", "/locks/job/campaign",
        {{"clientId", "a"}, {"sessionId", session}, {"waitMs", 9'000}, {"atLeastMs", 600'000}});
    nodes.hold();
    nodes.begin(leader, "DELETE", "/locks/job", holding("x", first));
    nodes.hang_up(at, waiter);
    for (int left = rounds; left > 0; --left) nodes.one_round();
    nodes.begin(leader, "DELETE", "/sessions/" + session,
                {{"clientId", "a"}, {"afterAtLeast", true}});
    nodes.resume();

    CHECK(nodes.call(at, "GET", "/locks").status == 200);
    const HttpAnswer shown = nodes.call(at, "GET", "/locks/job");
    REQUIRE(shown.status == 200);
    const int revoked = nodes.call(at, "POST", "/locks/job/revoke", {{"immediately", true}}).status;
    CHECK(revoked == (shown.body.at("held") == true ? 200 : 409));
    CHECK(nodes.call(at, "POST", "/locks/job/acquire", wanting("b")).status == 200);
}

TEST_CASE("node: a revoked lock passes on when its promised time is over") {
    const bool shared = GENERATE(false, true);
    const std::string change = GENERATE("none", "transfer", "election");
    CAPTURE(shared, change);
    Nodes nodes(3, [](node::Config& config) { config.server.snapshot_every = 2; });
    const std::uint32_t at = nodes.follower();
    const std::string session = session_of(nodes, "a", 20'000);
    const Json ask =
        shared ? Json{{"clientId", "a"}, {"sessionId", session}} : wanting("a", 20'000);
    const std::uint64_t token = nodes.call(at, "POST", "/locks/job/acquire", ask, "key").token();
    nodes.call(at, "POST", "/locks/other/acquire", {{"clientId", "a"}, {"sessionId", session}});
    const LocalTime promised = nodes.now().local + seconds(20);
    const node::CallId next =
        nodes.begin(at, "POST", "/locks/job/acquire", wanting("b", 9'000, 90'000));
    nodes.pass(seconds(8));

    const HttpAnswer revoked = nodes.call(at, "POST", "/locks/job/revoke");
    CHECK(revoked.body == Json{{"revoked", true},
                               {"clientId", "a"},
                               {"fencingToken", token},
                               {"remainingMs", 12'000}});
    CHECK(nodes.call(at, "POST", "/locks/job/revoke").body == revoked.body);
    if (change == "transfer") hand_over(nodes, at);
    if (change == "election") {
        nodes.isolate(nodes.leader());
        nodes.pass(seconds(5));
    }
    CHECK(holder_of(nodes, at)["revoked"] == true);
    CHECK(nodes.call(at, "POST", "/locks/job/acquire", ask, "key").status == 409);
    while (!nodes.answered(next)) {
        REQUIRE(nodes.now().local < promised + seconds(change == "election" ? 15 : 1));
        CHECK(nodes.call(at, "POST", "/locks/job/renew", holding("a", token)).status == 409);
        const Json listed = nodes
                                .call(at, "POST", "/sessions/" + session + "/renew",
                                      {{"clientId", "a"}, {"partial", true}})
                                .body["locks"];
        REQUIRE(listed.size() == 1);
        CHECK(listed[0]["resourceKey"] == "other");
        nodes.pass(milliseconds(250));
    }
    CHECK(nodes.now().local >= promised);
    CHECK(nodes.await(next).token() > token);
    nodes.pass(seconds(1));
    CHECK(nodes.at(at).server(0).table().session_count() == 2);  // nothing else stays behind
}

TEST_CASE("node: the wait for a revoked lock ends early only on request") {
    Nodes nodes(1);
    const std::uint64_t token = nodes.call(1, "POST", "/locks/job/acquire", wanting("a")).token();
    const node::CallId next =
        nodes.begin(1, "POST", "/locks/job/acquire", wanting("b", 9'000, 90'000));
    CHECK(nodes.await(nodes.begin(1, {"POST", "/locks/job/revoke", ""})).status == 403);
    CHECK(nodes.call(1, "POST", "/locks/jo/revoke").status == 409);
    CHECK(nodes.call(1, "POST", "/locks/job/revoke", {{"fencingToken", token + 1}}).status == 409);
    CHECK(nodes.call(1, "POST", "/locks/job/revoke", {{"immediately", "true"}}).status == 400);
    CHECK(nodes.call(1, "POST", "/locks/job/renew", holding("a", token)).status == 200);
    CHECK(nodes.call(1, "POST", "/locks/job/revoke?immediately=false").status == 200);
    CHECK_FALSE(nodes.answered(next));
    if (GENERATE(false, true))
        CHECK(nodes.call(1, "POST", "/locks/job/revoke", {{"immediately", true}})
                  .body["remainingMs"] == 0);
    else
        CHECK(nodes.call(1, "DELETE", "/locks/job", holding("a", token)).status == 200);
    REQUIRE(nodes.answered(next));
    CHECK(
        nodes.call(1, "POST", "/locks/job/renew", holding("b", nodes.await(next).token())).status ==
        200);
}

TEST_CASE("node: a read says since when a lock is held, and admits what it does not know") {
    Nodes nodes(3, [](node::Config& config) {
        config.server.snapshot_every = 2;
        config.server.raft.max_tail_entries = 0;
    });
    const std::uint32_t leader = nodes.leader();
    const std::uint32_t absent = nodes.follower();
    nodes.isolate(absent);
    const std::uint64_t token =
        nodes.call(leader, "POST", "/locks/job/acquire", wanting("a")).token();
    for (int i = 0; i < 20; ++i)
        nodes.call(leader, "POST", "/locks/more" + std::to_string(i) + "/acquire", wanting("b"));
    nodes.pass(seconds(7));
    nodes.call(leader, "POST", "/locks/job/renew", holding("a", token));
    nodes.pass(seconds(2));
    const Json holder = holder_of(nodes, leader);
    CHECK(holder["heldForMs"] == 9'000);
    CHECK(holder["heldForIsExact"] == true);
    CHECK(holder["heldSince"] == "2027-01-15T08:00:05.000Z");
    CHECK(holder["remainingMs"] == 28'000);
    CHECK(nodes.call(leader, "GET", "/locks?prefix=j").body["locks"][0]["holder"] == holder);

    nodes.heal();
    nodes.pass(seconds(3));
    hand_over(nodes, 6 - leader - absent);
    CHECK(holder_of(nodes, leader)["heldForIsExact"] == false);
    CHECK(holder_of(nodes, leader)["heldForMs"] >= 11'000);
    hand_over(nodes, absent);
    CHECK(holder_of(nodes, leader)["heldForIsExact"] == false);
    CHECK(holder_of(nodes, leader)["heldForMs"] < 4'000);
}

TEST_CASE("node: the keys . and .. get no new grants, but the other calls take them") {
    const std::string key = GENERATE(".", "..", "%2E", "%2e%2E");
    Nodes nodes(1);
    const HttpAnswer refused = nodes.call(1, "POST", "/locks/" + key + "/acquire", wanting("a"));
    CHECK(refused.status == 400);
    CHECK(refused.body["error"].get<std::string>().contains("may not be . or .."));
    CHECK(nodes.call(1, "GET", "/locks/" + key).status == 200);
    CHECK(nodes.call(1, "POST", "/locks/" + key + "/renew", holding("a", 1)).status == 409);
    CHECK(nodes.call(1, "DELETE", "/locks/" + key, holding("a", 1)).status == 409);
    CHECK(nodes.call(1, "POST", "/locks/.../acquire", wanting("a")).status == 200);
}

}  // namespace lockstep::test::promises
