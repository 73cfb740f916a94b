// One client within the limits takes neither the memory nor the service of a server.
#include "core/node/rations.hpp"
#include "tests/core/node/nodes.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::test::crowds {
namespace {

/// Returns the path that renews the session.
std::string fill_session(Nodes& nodes, const std::string& client, int locks) {
    const std::string session =
        nodes.call(1, "POST", "/sessions", wanting(client)).body["sessionId"];
    for (int i = 0; i < locks; ++i)
        nodes.call(1, "POST",
                   "/locks/" + client + std::to_string(i) + std::string(1'000, 'x') + "/acquire",
                   {{"clientId", client}, {"sessionId", session}});
    return "/sessions/" + session + "/renew";
}

}  // namespace

TEST_CASE("node: renewals of a large session take turns, and others do not wait for them") {
    const std::uint32_t groups = GENERATE(1U, 3U);
    Nodes nodes(GENERATE(1U, 3U), [groups](node::Config& config) {
        config.groups = groups;
        config.calls_max = 64;
    });
    const std::string large = fill_session(nodes, "hog", 100);
    const std::string medium = fill_session(nodes, "other", 10);
    std::vector<node::CallId> calls(200);
    for (node::CallId& call : calls) call = nodes.begin(1, "POST", large, {{"clientId", "hog"}});
    const node::CallId other = nodes.begin(1, "POST", medium, {{"clientId", "other"}});
    CHECK(nodes.await(nodes.begin(1, "POST", "/locks/free/acquire", wanting("b"))).status == 200);

    const auto served = [&] {
        return std::ranges::count_if(calls, [&](node::CallId call) {
            return nodes.answered(call) && nodes.await(call).status == 200;
        });
    };
    CHECK(served() == 0);
    while (!nodes.answered(other)) nodes.pass(microseconds(500));
    CHECK(nodes.await(other).body["locks"].size() == 10);
    CHECK(served() <= 1);
    for (const node::CallId call : calls) {
        const HttpAnswer answer = nodes.await(call);
        CHECK((answer.status == 503 || answer.body["locks"].size() == 100));
    }
    CHECK(served() > 1);
    CHECK(nodes.call(1, "GET", "/locks?limit=1000").body["locks"].size() == 111);
}

TEST_CASE("node: the waiters of a hot lock leave free locks to others") {
    Nodes nodes(3, [](node::Config& config) { config.waiting_max = 3; });
    const std::uint32_t at = nodes.follower();
    const auto acquire = [&](const std::string& key) {
        return nodes.begin(at, "POST", "/locks/" + key + "/acquire", wanting("a", 30'000, 9'000));
    };
    for (int i = 0; i < 4; ++i) acquire("hot");
    CHECK(nodes.await(acquire("hot")).status == 503);
    CHECK(nodes.await(acquire("free")).status == 200);
    CHECK(nodes.call(at, "GET", "/locks/hot").body["waiterCount"] == 3);
}

TEST_CASE("node: calls about one lock or grant do not fill a server") {
    Nodes nodes(3, [](node::Config& config) { config.calls_max = 32; });
    const std::uint32_t at = nodes.follower();
    const std::uint64_t token = nodes.call(at, "POST", "/locks/hot/acquire", wanting("a")).token();
    nodes.isolate(at);
    const bool renews = GENERATE(false, true);
    for (int i = 0; i < 100; ++i)
        renews ? nodes.begin(at, "POST", "/locks/hot/renew", holding("b", token))
               : nodes.begin(at, "POST", "/locks/hot/acquire", wanting("b", 30'000, 9'000));
    const node::CallId renewal = nodes.begin(at, "POST", "/locks/hot/renew", holding("a", token));
    const node::CallId acquire = nodes.begin(at, "POST", "/locks/free/acquire", wanting("c"));
    nodes.heal();
    CHECK(nodes.await(renewal).status == 200);
    CHECK(nodes.await(acquire).status == 200);
}

TEST_CASE("node: rations stay within their budget, and go to clients in turn") {
    using node::CallId;
    node::Rations rations(100, 3);
    for (std::uint64_t call = 1; call <= 3; ++call) CHECK(rations.request(CallId(call), 7, 60));
    CHECK_FALSE(rations.request(CallId(4), 7, 60));
    CHECK(rations.next() == CallId(1));
    CHECK_FALSE(rations.next());
    CHECK(rations.request(CallId(5), 8, 40));
    CHECK(rations.request(CallId(6), 9, 500));
    CHECK(rations.next() == CallId(5));
    for (const std::uint64_t call : {1U, 2U, 3U}) rations.end(CallId(call));
    CHECK_FALSE(rations.next());
    rations.end(CallId(5));
    CHECK(rations.next() == CallId(6));
}

}  // namespace lockstep::test::crowds
