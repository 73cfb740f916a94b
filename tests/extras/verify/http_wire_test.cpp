#include "tests/extras/verify/conversation.hpp"

namespace lockstep::real::verify::test {
namespace {

Turn http_request(const std::string& line, const std::string& rest = "\r\n") {
    return client(line + " HTTP/1.1\r\n" + rest);
}

Turn http_reply(const std::string& status, const std::string& rest = "\r\n") {
    return server("HTTP/1.1 " + status + "\r\n" + rest);
}

}  // namespace

TEST_CASE("wire: HTTP shows no header, and names the path") {
    const Decoded all = decoded_in_any_pieces(
        http_wire,
        {http_request(
             "POST /pay?n=1",
             "Authorization: Basic eA==\r\nContent-Length: 18\r\n\r\n{\"password\":\"abc\"}"),
         http_reply("409 No", "Transfer-Encoding: chunked\r\n\r\n4\r\nbusy\r\n0\r\n\r\n"),
         http_request("GET http://shop/pay"), http_reply("200 OK", "Content-Length: 2\r\n\r\nhi")});
    CHECK(all.texts() == Texts{R"(POST /pay?n=1 {"password":***})", "GET http://shop/pay"});
    CHECK(all.replies == Texts{"409 busy", "200 hi"});
    CHECK(access_text(all.requests.at(0)) == "changes /pay");
    CHECK(access_text(all.requests.at(1)) == "reads /pay");
    Secrets secrets;
    CHECK(http_wire("PRI * HTTP/2.0\r\n", secrets) == nullptr);
}

TEST_CASE("wire: HTTP replies stay with their requests") {
    const std::string length = "Content-Length: 5\r\n\r\n";
    const Decoded all = decoded_in_any_pieces(
        http_wire,
        {http_request("HEAD /a"), http_reply("200 OK", length), http_request("GET /b"),
         http_reply("304 Not Modified", length), http_request("DELETE /c"),
         http_reply("204 No Content"), http_request("PUT /d", "Expect: 100-continue\r\n" + length),
         http_reply("100 Continue"), client("hello"), http_reply("103 Early Hints"),
         http_reply("201 Created", length + "there"),
         http_request("POST /e", "Transfer-Encoding: chunked\r\n\r\n5\r\n0\r\n\r\n\r\n"),
         client("3;x=y\r\ntwo\r\n0\r\nSum: 1\r\n\r\n"), http_reply("200 OK", length + "fifth"),
         client("GET /f HTTP/1.1\r\n\r\nGET /g HTTP/1.1\r\n\r\n"),
         http_reply("200 OK", length + "sixthHTTP/1.1 404 No\r\nContent-Length: 0\r\n\r\n")});
    CHECK(all.texts() == Texts{"HEAD /a", "GET /b", "DELETE /c", "PUT /d hello", "POST /e 0 two",
                               "GET /f; GET /g"});
    CHECK(all.replies == Texts{"200", "304", "204", "201 there", "200 fifth", "200 sixth", "404"});
}

TEST_CASE("wire: an HTTP stream is one reply, and a tunnel is unreadable") {
    const Turn get = http_request("GET /watch");
    CHECK(decoded(http_wire, get.bytes,
                  {get, http_reply("200 OK", "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n"),
                   server("1\r\nb\r\n")})
              .replies == Texts{"200 a"});
    CHECK(decoded(http_wire, get.bytes, {get, http_reply("200 OK", "\r\nbye"), server("now")})
              .replies == Texts{"200 bye"});
    CHECK(decoded(http_wire, get.bytes, {get, http_reply("101 Switching")}).replies ==
          Texts{"101"});
    CHECK_THROWS_AS(decoded(http_wire, get.bytes, {get, http_reply("101 Switching"), get}),
                    Unreadable);
    CHECK_THROWS_AS(decoded(http_wire, get.bytes, {http_request("GET /", "Host: a\n\n")}),
                    Unreadable);
}

TEST_CASE("wire: a call of etcd is shown with its keys, values and outcome") {
    const auto call = [](const std::string& path, const std::string& body,
                         const std::string& reply) {
        const auto with_size = [](const std::string& text) {
            return "Content-Length: " + std::to_string(text.size()) + "\r\n\r\n" + text;
        };
        const Decoded all =
            decoded_in_any_pieces(http_wire, {http_request("POST /v3/" + path, with_size(body)),
                                              http_reply("200 OK", with_size(reply))});
        return all.texts().at(0) + " -> " + all.replies.at(0) + " | " +
               access_text(all.requests.at(0));
    };
    const std::string empty = R"({"header":{"revision":"9"}})";
    const std::string txn =
        R"({"compare":[{"key":"YQ==","target":"CREATE","result":1}],)"
        R"("success":[{"requestPut":{"key":"Yg==","value":"eA==","lease":7}}]})";
    CHECK(call("kv/txn", txn, empty) ==
          "txn if create_revision(a) > 0 then put b x lease=7 -> failed | changes a, b");
    CHECK(call("kv/txn", "{}", R"({"header":{},"succeeded":true})") == "txn -> succeeded | reads ");
    CHECK(call("kv/range", R"({"key":"YQ=="})", empty) == "get a -> no keys | reads a");
    CHECK(
        call("kv/range", R"({"key":"YQ==","range_end":"Yg=="})",
             R"({"header":{},"kvs":[{"key":"YQ==","value":"eA==","version":"2"}],"count":"1"})") ==
        "get a..b -> a = x (version=2) | reads a");
    CHECK(call("lease/keepalive", R"({"ID":"7"})", R"({"result":{"header":{},"ID":"7"}})") ==
          "lease keepalive ID=7 -> ID=7 TTL=0 (the lease is gone) | changes ");
    CHECK(call("kv/put", R"({"key":"c2VjcmV0","value":"eA=="})",
               R"({"error":"full","message":"full"})") ==
          "put secret *** -> ERROR: full | changes secret");
    CHECK(call("auth/authenticate", "{}", R"({"header":{},"token":"walrus"})") ==
          "(logs in) -> OK | reads ");
    CHECK(call("kv/put", R"({"key":"?"})", "no") ==
          R"(POST /v3/kv/put {"key":"?"} -> 200 no | changes /v3/kv/put)");
}

TEST_CASE("wire: HTTP requests with different headers are not equal") {
    const auto hash = [](const std::string& version) {
        const Turn turn = http_request("PUT /a", "If-Match: " + version + "\r\n\r\n");
        return decoded(http_wire, turn.bytes, {turn}).requests.at(0).text.hash;
    };
    CHECK(hash("1") == hash("1"));
    CHECK(hash("1") != hash("2"));
}

}  // namespace lockstep::real::verify::test
