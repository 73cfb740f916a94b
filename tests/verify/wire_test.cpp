#include "tools/verify/wire/wire.hpp"

#include "tests/support/catch.hpp"

#include <string>

namespace lockstep::verify {
namespace {

using namespace std::string_literals;

/// A message of PostgreSQL that is shorter than 252 bytes.
std::string framed(char type, const std::string& body) {
    return type + "\0\0\0"s + static_cast<char>(body.size() + 4) + body;
}

/// Returns the words for the last byte.
Wire::Words bytewise(Wire& wire, const std::string& bytes) {
    Wire::Words words;
    for (const char byte : bytes) words = wire.request(std::string(1, byte));
    return words;
}

}  // namespace

TEST_CASE("wire: Redis commands are read in any pieces") {
    Secrets secrets;
    const auto wire = redis_wire("*", secrets);
    CHECK(bytewise(*wire, "*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n").text == "GET a b");
    const Wire::Words two =
        wire->request("*2\r\n$4\r\nAUTH\r\n$6\r\nsesame\r\n*1\r\n$4\r\nEXEC\r\n");
    CHECK(two.text == "AUTH ***; EXEC");
    CHECK((two.replies == 2 && !two.is_routine && two.is_whole));
    CHECK(secrets.hidden("open sesame") == "open ***");
    CHECK(wire->replies("*2\r\n:1\r\n$2\r\n\xff").empty());
    const auto replies = wire->replies("\x01\r\n$-1\r\n");
    REQUIRE(replies.size() == 2);
    CHECK(replies[0].text == "1 <2 bytes>");
    CHECK(replies[1].text == "nil");
    CHECK_THROWS_AS(wire->replies("what\r\n"), Unreadable);
}

TEST_CASE("wire: a prepared statement is shown with its values") {
    Secrets secrets;
    const std::string start = "\0\0\0\x09\0\3\0\0\0"s;
    const auto wire = postgres_wire(start, secrets);
    CHECK(wire->request(start).is_routine);
    CHECK(wire->request(framed('P', "s\0select\n  $1, $2\0\0\0"s) + framed('S', "")).is_routine);
    const Wire::Words words =
        bytewise(*wire, framed('B', "\0s\0\0\0\0\2\0\0\0\3"s + "ada\0\0\0\4\0\0\1\0\0\0"s) +
                            framed('S', ""));
    CHECK(words.text == "select $1, $2 [ada, 256]");
    CHECK((words.is_whole && !words.is_routine));
    const auto replies = wire->replies(framed('E', "SERROR\0Mno luck\0\0"s) + framed('Z', "I"));
    REQUIRE(replies.size() == 1);
    CHECK(replies[0].text == "ERROR: no luck");
    CHECK_THROWS_AS(wire->request(framed('B', "\0s"s)), Unreadable);
}

TEST_CASE("wire: HTTP shows no header") {
    Secrets secrets;
    const std::string head =
        "POST /pay HTTP/1.1\r\nAuthorization: Basic eA==\r\nContent-Length: 18\r\n\r\n";
    const auto wire = http_wire(head, secrets);
    CHECK_FALSE(wire->request(head).is_whole);
    CHECK(wire->request(R"({"password":"abc"})").text == R"(POST /pay {"password":***})");
    const auto replies =
        wire->replies("HTTP/1.1 409 No\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nbusy\r\n");
    REQUIRE(replies.size() == 1);
    CHECK(replies[0].text == "409 busy");
    CHECK(http_wire("PRI * HTTP/2.0\r\n", secrets) == nullptr);
}

TEST_CASE("wire: secrets are hidden in URLs, settings and commands") {
    const Secrets secrets;
    CHECK(secrets.hidden("postgres://app:p@ss@db/x") == "postgres://app:***@db/x");
    CHECK(secrets.hidden("create role a password 'b c' login") ==
          "create role a password *** login");
    CHECK(secrets.hidden("password authentication failed") == "password authentication failed");
    CHECK(secrets.hidden("login with password Walrus77") == "login with password ***");
    CHECK(secrets.hidden_in_command("redis-cli -n 2 -a sesame ping") ==
          "redis-cli -n 2 -a *** ping");
    CHECK(secrets.hidden_in_command("./job --password abc --token=7") ==
          "./job --password *** --token=7");
}

}  // namespace lockstep::verify
