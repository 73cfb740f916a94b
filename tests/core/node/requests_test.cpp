#include "core/node/call.hpp"
#include "tests/core/node/nodes.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::test {

TEST_CASE("node: a bad request is refused with its reason, and changes nothing") {
    struct Case {
        std::string method;
        std::string target;
        std::string body;
        int status;
        std::string words;
    };
    const std::string good = R"({"clientId":"a","leaseDurationMs":1000})";
    const auto acquire = [](const std::string& body, const std::string& words) {
        return Case{"POST", "/locks/job/acquire", body, 400, words};
    };
    const auto lease = [&](const std::string& value) {
        return acquire(R"({"clientId":"a","leaseDurationMs":)" + value + "}",
                       "leaseDurationMs is invalid; expected a whole number from 100 to 3600000");
    };
    const std::vector<Case> cases{
        acquire("", "clientId is missing"),
        acquire("{", "not a JSON object"),
        acquire("[1]", "not a JSON object"),
        acquire("[" + good + "]", "not a JSON object"),
        acquire("7", "not a JSON object"),
        acquire(good + "{}", "not a JSON object"),
        acquire(R"({"x":{"clientId":"a"},"leaseDurationMs":1000})", "clientId is missing"),
        acquire(R"({"clientId":"a","clientId":null})", "clientId is missing"),
        acquire(R"({"clientId":["a"],"leaseDurationMs":1000})", "clientId is invalid"),
        acquire(good + std::string(1, '\0') + "x", "not a JSON object"),
        acquire(std::string(4'000, '['), "not a JSON object"),
        acquire(R"({"clientId":7,"leaseDurationMs":1000})", "clientId is invalid"),
        acquire(R"({"clientId":"","leaseDurationMs":1000})", "clientId is invalid"),
        acquire(R"({"clientId":"a"})", "leaseDurationMs is missing"),
        acquire(R"({"clientId":"a","leaseDurationMs":1000,"waitMs":-1})", "waitMs is invalid"),
        acquire(R"({"clientId":"a","sessionId":"1-2"})", "session id is invalid"),
        acquire(R"({"clientId":"a","sessionId":"1","leaseDurationMs":1000})", "leave out"),
        lease("0"),
        lease("-1000"),
        lease("3600001"),
        lease("1000.5"),
        lease("1e300"),
        lease("18446744073709552616"),
        lease("\"1000\""),
        {"POST", "/locks/job/acquire", std::string(4'097, ' '), 413, "over 4096 bytes"},
        {"POST", "/locks//acquire", good, 400, "resource key is invalid"},
        {"POST", "/locks/" + std::string(1'025, 'k') + "/acquire", good, 400, "1024 bytes"},
        {"POST", "/locks/%01quiet/acquire", good, 400, "control characters"},
        {"POST", "/locks/%ff/acquire", good, 400, "UTF-8"},
        {"POST", "/locks/%f/acquire", good, 400, "malformed"},
        {"POST", "/locks/%-1/acquire", good, 400, "malformed"},
        {"POST", "/locks/a/b/acquire", good, 404, "%2F"},
        {"GET", "/locks/job/acquire", good, 405, "expected POST"},
        {"PUT", "/locks/job", good, 405, "expected GET, DELETE"},
        {"POST", "/locks/job/renew", good, 400, "fencingToken is missing"},
        {"DELETE", "/locks/job?fencingToken=2", R"({"clientId":"a","fencingToken":3})", 400,
         "differs"},
        {"GET", "/locks?limit=0", "", 400, "limit is invalid"},
        {"POST", "/cluster/members", R"({"address":"host"})", 400, "HOST:PORT"},
        {"DELETE", "/cluster/members/4294967297", "", 400, "member id is invalid"},
        {"POST", "/cluster/leader", R"({"member":1,"group":1})", 400, "group is invalid"},
    };
    Nodes nodes(1);
    const LogIndex before = nodes.table().applied();
    for (const Case& c : cases) {
        INFO(c.method << " " << c.target << " " << c.body.substr(0, 80));
        const HttpAnswer answer =
            nodes.await(nodes.begin(1, {c.method, c.target, c.body, {}, node::Role::Admin}));
        INFO(answer.body);
        CHECK(answer.status == c.status);
        CHECK(answer.body.value("error", "").contains(c.words));
    }
    CHECK(nodes.table().applied() == before);
}

TEST_CASE("node: keys are percent-decoded text") {
    Nodes nodes(1);
    const nlohmann::json body{{"clientId", "a\"b"}, {"leaseDurationMs", 1'000.0}, {"new", 1}};
    CHECK(nodes.call(1, "POST", "/locks/a%2Fb+%C3%A9/acquire", body).status == 200);
    CHECK(nodes.call(1, "POST", "/locks/%61%2fb%2Bé/acquire", body).status == 409);
    CHECK(nodes.call(1, "POST", "/locks/acquire/acquire", body).status == 200);
    const HttpAnswer list = nodes.call(1, "GET", "/locks?prefix=a%2F");
    REQUIRE(list.body["locks"].size() == 1);
    CHECK(list.body["locks"][0]["resourceKey"] == "a/b+é");
    CHECK(list.body["locks"][0]["holder"]["clientId"] == "a\"b");
}

TEST_CASE("node: an answer escapes its texts, and pads its times") {
    CHECK(node::error_response(400, "a\"").body == "{\"error\":\"a\\\"\"}\n");
    CHECK(node::error_response(400, "a\\").body == "{\"error\":\"a\\\\\"}\n");
    CHECK(node::error_response(400, "a\n").body == "{\"error\":\"a\\n\"}\n");
    CHECK(node::error_response(400, "é\xff").body == "{\"error\":\"é\uFFFD\"}\n");

    node::Ending ending;
    ending.replies.push_back({.status = node::Reply::Status::Done, .ttl = milliseconds(7)});
    ending.replies[0].locks = {{.name = "b", .token = FencingToken(2)},
                               {.name = "a", .token = FencingToken(1)}};
    CHECK(node::render({node::Verb::RenewSession}, ending, {}, {{}, 1'709'251'201'000}).body ==
          R"({"renewed":true,"newExpiresAt":"2024-03-01T00:00:01.007Z","validForMs":7,"locks":)"
          R"([{"resourceKey":"a","fencingToken":1},{"resourceKey":"b","fencingToken":2}]})"
          "\n");
}

TEST_CASE("node: a role allows only its calls") {
    Nodes nodes(1);
    const auto status = [&](node::Role role, std::string_view method, std::string_view target) {
        return nodes.await(nodes.begin(1, {method, target, "", "", role})).status;
    };
    CHECK(status(node::Role::Stranger, "GET", "/health") == 200);
    CHECK(status(node::Role::Stranger, "GET", "/locks") == 401);
    CHECK(status(node::Role::Stranger, "GET", "/unknown") == 401);
    CHECK(status(node::Role::Client, "GET", "/locks") == 200);
    for (const auto* target : {"/cluster", "/%63luster", "/cluster/backup"})
        CHECK(status(node::Role::Client, "GET", target) == 403);
    for (const auto* target : {"/cluster/members", "/cluster/members/1/promote", "/cluster/leader"})
        CHECK(status(node::Role::Client, "POST", target) == 403);
    CHECK(status(node::Role::Client, "DELETE", "/cluster/members/1") == 403);
    CHECK(status(node::Role::Admin, "GET", "/cluster") == 200);
}

}  // namespace lockstep::test
