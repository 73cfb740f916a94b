#include "tests/core/node/nodes.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>

namespace lockstep::test {

TEST_CASE("node: a sole voter grants, renews and releases at once") {
    Nodes nodes(1);
    const auto call = nodes.begin(1, "POST", "/locks/job/acquire", wanting("a"));
    REQUIRE(nodes.answered(call));
    const HttpAnswer got = nodes.await(call);
    CHECK(got.body == nlohmann::json{{"acquired", true},
                                     {"fencingToken", got.token()},
                                     {"expiresAt", "2027-01-15T08:00:30.000Z"},
                                     {"validForMs", 30'000}});
    nodes.pass(milliseconds(20'001));
    const HttpAnswer renewed = nodes.call(1, "POST", "/locks/job/renew", holding("a", got.token()));
    CHECK(renewed.body["newExpiresAt"] == "2027-01-15T08:00:50.001Z");
    nodes.pass(seconds(29));
    CHECK(nodes.call(1, "DELETE", "/locks/job", holding("a", got.token())).body ==
          nlohmann::json{{"released", true}});
    CHECK(nodes.call(1, "DELETE", "/locks/job", holding("a", got.token())).status == 409);
    CHECK(nodes.table().size() == 0);
}

TEST_CASE("node: only the holder's clientId and token renew or release") {
    Nodes nodes(3);
    const std::uint64_t token = nodes.call(1, "POST", "/locks/job/acquire", wanting("a")).token();
    const HttpAnswer twin = nodes.call(2, "POST", "/locks/job/acquire", wanting("a"));
    CHECK(twin.status == 409);
    CHECK(twin.body["acquired"] == false);
    CHECK(twin.token() == 0);
    CHECK(nodes.table().session_count() == 1);
    for (const auto& wrong : {holding("b", token), holding("a", token + 1), holding("a", 0)}) {
        CHECK(nodes.call(2, "POST", "/locks/job/renew", wrong).body["renewed"] == false);
        CHECK(nodes.call(3, "DELETE", "/locks/job", wrong).body["released"] == false);
    }
    CHECK(nodes.call(3, "POST", "/locks/other/renew", holding("a", token)).status == 409);
    const std::string query = "/locks/job?clientId=a&fencingToken=" + std::to_string(token);
    CHECK(nodes.call(3, "DELETE", query).status == 200);
}

TEST_CASE("node: each lock of a clientId has a lease of its own") {
    Nodes nodes(1);
    const auto kept = nodes.call(1, "POST", "/locks/kept/acquire", wanting("a", 1'000)).token();
    const auto lost = nodes.call(1, "POST", "/locks/lost/acquire", wanting("a", 1'000)).token();
    nodes.pass(milliseconds(999));
    CHECK(nodes.call(1, "POST", "/locks/lost/acquire", wanting("b")).status == 409);
    CHECK(nodes.call(1, "POST", "/locks/kept/renew", holding("a", kept)).status == 200);
    nodes.pass(milliseconds(2));
    CHECK(nodes.call(1, "POST", "/locks/lost/renew", holding("a", lost)).status == 409);
    CHECK(nodes.call(1, "POST", "/locks/lost/acquire", wanting("b")).token() > lost);
    CHECK(nodes.call(1, "POST", "/locks/kept/acquire", wanting("b")).status == 409);
}

TEST_CASE("node: an Idempotency-Key repeats a grant with a full lease, but not an ended one") {
    Nodes nodes(3);
    const auto acquire = [&](std::uint32_t at, const std::string& client, const std::string& key) {
        return nodes.call(at, "POST", "/locks/job/acquire", wanting(client, 1'000), key);
    };
    const std::uint64_t token = acquire(1, "a", "k").token();
    nodes.pass(milliseconds(900));
    CHECK(acquire(2, "a", "k").token() == token);
    nodes.pass(milliseconds(900));
    CHECK(acquire(3, "b", "k").status == 409);
    CHECK(acquire(3, "a", "other").status == 409);
    CHECK(nodes.call(3, "POST", "/locks/another/acquire", wanting("a", 1'000), "k").status == 200);
    nodes.pass(milliseconds(101));
    CHECK(acquire(1, "a", "k").token() > token);
}

TEST_CASE("node: a release answers the first of 500 waiters and no other") {
    Nodes nodes(3);
    std::uint64_t token = nodes.call(1, "POST", "/locks/job/acquire", wanting("w")).token();
    std::vector<node::CallId> calls;
    calls.reserve(500);
    for (std::uint32_t i = 0; i < 500; ++i)
        calls.push_back(
            nodes.begin(i % 3 + 1, "POST", "/locks/job/acquire", wanting("w", 30'000, 60'000)));
    CHECK(nodes.call(2, "GET", "/locks/job").body["waiterCount"] == 500);
    for (std::size_t turn = 0; turn < 5; ++turn) {
        REQUIRE(nodes.call(2, "DELETE", "/locks/job", holding("w", token)).status == 200);
        REQUIRE(nodes.answered(calls[turn]));
        CHECK(std::ranges::none_of(std::span(calls).subspan(turn + 1),
                                   [&](node::CallId call) { return nodes.answered(call); }));
        token = nodes.await(calls[turn]).token();
    }
}

TEST_CASE("node: a waiter outlasts its lease in the queue, and then gets a full one") {
    Nodes nodes(3);
    const auto token = nodes.call(1, "POST", "/locks/job/acquire", wanting("a")).token();
    const auto first = nodes.begin(2, "POST", "/locks/job/acquire", wanting("b", 900, 60'000));
    nodes.begin(3, "POST", "/locks/job/acquire", wanting("c", 30'000, 60'000));
    nodes.pass(milliseconds(10'250));
    nodes.call(1, "DELETE", "/locks/job", holding("a", token));
    CHECK(nodes.await(first).body["validForMs"] == 11'150);
    nodes.pass(milliseconds(899));
    CHECK(nodes.call(1, "GET", "/locks/job").body["holder"]["clientId"] == "b");
    nodes.pass(milliseconds(2));
    CHECK(nodes.call(1, "GET", "/locks/job").body["holder"]["clientId"] == "c");
}

TEST_CASE("node: a wait that runs out or is hung up leaves nothing behind") {
    Nodes nodes(3);
    nodes.call(1, "POST", "/locks/job/acquire", wanting("a"));
    const auto timed = nodes.begin(2, "POST", "/locks/job/acquire", wanting("b", 30'000, 500));
    const auto gone =
        nodes.begin(3, "POST", "/locks/job/acquire", wanting("c", 30'000, 9'000), "k");
    nodes.pass(milliseconds(499));
    CHECK_FALSE(nodes.answered(timed));
    nodes.pass(milliseconds(1));
    REQUIRE(nodes.answered(timed));
    CHECK(nodes.await(timed).status == 409);
    nodes.hang_up(3, gone);
    CHECK(nodes.answered(gone));
    CHECK(nodes.table().session_count() == 1);
    CHECK(nodes.at(2).open_calls() + nodes.at(3).open_calls() == 0);
}

TEST_CASE("node: a session renews its locks in all shards at once") {
    Nodes nodes(3, [](node::Config& config) { config.groups = 3; });
    const HttpAnswer opened = nodes.call(1, "POST", "/sessions", wanting("a", 1'000), "k");
    const std::string id = opened.body["sessionId"];
    CHECK(nodes.call(2, "POST", "/sessions", wanting("a", 1'000), "k").body["sessionId"] == id);
    const nlohmann::json own{{"clientId", "a"}, {"sessionId", id}};
    for (char name = 'a'; name <= 'h'; ++name)
        REQUIRE(nodes.call(2, "POST", std::string("/locks/") + name + "/acquire", own).status ==
                200);
    CHECK(nodes.call(3, "POST", "/locks/a/acquire", own).status == 409);
    CHECK(
        nodes.call(3, "POST", "/locks/z/acquire", {{"clientId", "b"}, {"sessionId", id}}).status ==
        409);
    HttpAnswer renewed;
    for (int i = 0; i < 3; ++i) {
        nodes.pass(milliseconds(800));
        renewed = nodes.call(3, "POST", "/sessions/" + id + "/renew", {{"clientId", "a"}});
        REQUIRE(renewed.body["locks"].size() == 8);
    }
    const std::uint64_t token = renewed.body["locks"][0]["fencingToken"];
    CHECK(nodes.call(1, "DELETE", "/locks/a", holding("a", token)).status == 200);
    const HttpAnswer page = nodes.call(1, "GET", "/locks?after=b&limit=3");
    CHECK(page.body["locks"][0]["resourceKey"] == "c");
    CHECK(page.body["locks"][2]["resourceKey"] == "e");
    CHECK(page.body["more"] == true);
    CHECK(nodes.call(1, "GET", "/locks?prefix=h&limit=1").body["more"] == false);
    CHECK(nodes.call(1, "DELETE", "/sessions/" + id, {{"clientId", "b"}}).status == 409);
    CHECK(nodes.call(1, "DELETE", "/sessions/" + id, {{"clientId", "a"}}).status == 200);
    CHECK(nodes.call(1, "GET", "/locks").body["locks"].empty());
    CHECK(nodes.call(1, "POST", "/locks/a/acquire", own).status == 409);
}

TEST_CASE("node: a waiting call does not keep its caller's session alive") {
    Nodes nodes(1);
    nodes.call(1, "POST", "/locks/job/acquire", wanting("a"));
    const auto id = nodes.call(1, "POST", "/sessions", wanting("b", 1'000)).body["sessionId"];
    const auto waits = nodes.begin(1, "POST", "/locks/job/acquire",
                                   {{"clientId", "b"}, {"sessionId", id}, {"waitMs", 20'000}});
    nodes.pass(milliseconds(1'001));
    REQUIRE(nodes.answered(waits));
    CHECK(nodes.await(waits).status == 409);
}

TEST_CASE("node: a table's limits give 429") {
    Nodes nodes(1, [](node::Config& config) {
        config.server.limits.sessions = 3;
        config.server.limits.waiters = 1;
    });
    nodes.call(1, "POST", "/locks/job/acquire", wanting("a"));
    nodes.begin(1, "POST", "/locks/job/acquire", wanting("b", 30'000, 9'000));
    CHECK(nodes.call(1, "POST", "/locks/job/acquire", wanting("c", 30'000, 9'000)).status == 429);
    CHECK(nodes.call(1, "POST", "/locks/second/acquire", wanting("c")).status == 200);
    CHECK(nodes.call(1, "POST", "/locks/third/acquire", wanting("c")).status == 429);
}

TEST_CASE("node: the locks of a shared session count against the limit of leases") {
    Nodes nodes(1, [](node::Config& config) { config.server.limits.sessions = 2; });
    const auto id = nodes.call(1, "POST", "/sessions", wanting("a")).body["sessionId"];
    const nlohmann::json own{{"clientId", "a"}, {"sessionId", id}};
    const auto token = nodes.call(1, "POST", "/locks/a/acquire", own).token();
    CHECK(nodes.call(1, "POST", "/locks/b/acquire", own).status == 200);
    CHECK(nodes.call(1, "POST", "/locks/c/acquire", own).status == 429);
    CHECK(nodes.call(1, "DELETE", "/locks/a", holding("a", token)).status == 200);
    CHECK(nodes.call(1, "POST", "/locks/c/acquire", own).status == 200);
}

TEST_CASE("node: a session that has expired in one shard only is closed with 200") {
    Nodes nodes(1, [](node::Config& config) { config.groups = 2; });
    const std::string id =
        nodes.call(1, "POST", "/sessions", wanting("a", 1'000)).body["sessionId"];
    nodes.pass(milliseconds(600));
    REQUIRE(nodes.call(1, "POST", "/locks/job/acquire", {{"clientId", "a"}, {"sessionId", id}})
                .status == 200);
    nodes.pass(milliseconds(600));
    CHECK(nodes.call(1, "POST", "/sessions/" + id + "/renew", {{"clientId", "a"}}).status == 409);
    CHECK(nodes.call(1, "DELETE", "/sessions/" + id, {{"clientId", "a"}}).status == 200);
    CHECK(nodes.call(1, "GET", "/locks/job").body["held"] == false);
    CHECK(nodes.call(1, "DELETE", "/sessions/" + id, {{"clientId", "a"}}).status == 409);
}

TEST_CASE("node: a snapshot keeps callers and their keys") {
    Nodes nodes(1);
    const auto id = nodes.call(1, "POST", "/sessions", wanting("s"), "k").body["sessionId"];
    nodes.call(1, "POST", "/locks/job/acquire", {{"clientId", "s"}, {"sessionId", id}}, "k");
    const auto waits = nodes.begin(1, "POST", "/locks/job/acquire", wanting("w", 30'000, 9'000));
    Writer written;
    nodes.table().encode(written);
    const lock::Table read = lock::Table::decode(written.bytes()).value_or(lock::Table());
    CHECK(read.state_hash() == nodes.table().state_hash());
    CHECK(read.callers().find_key(nodes.at(1).key_of(waits)).lock == read.number_of("job"));
    Writer again;
    read.encode(again);
    CHECK(std::ranges::equal(again.bytes(), written.bytes()));
    CHECK_FALSE(lock::Table::decode(written.bytes().first(written.size() - 1)));
}

}  // namespace lockstep::test
