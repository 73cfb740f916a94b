#include "tests/extras/verify/conversation.hpp"

#include <sstream>

namespace lockstep::real::verify::test {
namespace {

/// Encodes words with spaces between them as an array. A semicolon ends an array.
std::string resp(const std::string& commands, char type = '*') {
    std::string bytes;
    std::istringstream all(commands);
    for (std::string command; std::getline(all, command, ';');) {
        std::istringstream words(command);
        std::string items;
        int count = 0;
        for (std::string word; words >> word; ++count)
            items += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
        bytes += type + std::to_string(count) + "\r\n" + items;
    }
    return bytes;
}

std::string redis_access_text(const std::string& commands) {
    return access_text(decoded(redis_wire, "*", {client(resp(commands))}).requests.at(0));
}

}  // namespace

TEST_CASE("wire: Redis commands and replies are read in any pieces") {
    const Decoded all = decoded_in_any_pieces(
        redis_wire,
        {client("*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n"), server("*2\r\n:1\r\n$2\r\n\xff\x01\r\n"),
         client(resp("AUTH sesame; GET k; INFO")),
         server("+OK\r\n|1\r\n+ttl\r\n:3\r\n$-1\r\n=6\r\ntxt:hi\r\n"), client("INCR  n\r\n"),
         server("!12\r\nERR not sane\r\n")});
    CHECK(all.texts() == Texts{"GET a b", "AUTH ***; GET k; INFO", "INCR n"});
    CHECK(all.replies == Texts{"1 <2 bytes: ff 01>", "OK", "nil", "hi", "ERR not sane"});
    CHECK_THROWS_AS(decoded(redis_wire, "*", {server("what\r\n")}), Unreadable);
    CHECK(decoded(redis_wire, "*", {client("*0\r\n\r\n*-1\r\n")}).announced_replies() == 0);
}

TEST_CASE("wire: a Redis command names its keys, and whether it only reads") {
    CHECK(redis_access_text("get a") == "reads a");
    CHECK(redis_access_text("MGET a b; TTL a") == "reads a, b");
    CHECK(redis_access_text("GET a; SET b 1") == "changes a, b");
    CHECK(redis_access_text("GETDEL a") == "changes a");
    CHECK(redis_access_text("MSET a 1 b 2") == "changes a, b");
    CHECK(redis_access_text("BRPOP a b 5") == "changes a, b");
    CHECK(redis_access_text("BRPOPLPUSH a b 5") == "changes a, b");
    CHECK(redis_access_text("EVALSHA f00 2 a b c") == "changes a, b");
    CHECK(redis_access_text("FCALL_RO f 1 a b") == "reads a");
    CHECK(redis_access_text("EVAL x 0 a") == "changes ");
    CHECK(redis_access_text("EVAL x 99 a") == "changes a");
    CHECK(redis_access_text("XREAD COUNT 1 STREAMS a b 0 0") == "reads a, b");
    CHECK(redis_access_text("XREADGROUP GROUP streams c STREAMS a >") == "changes a");
    CHECK(redis_access_text("ZUNIONSTORE c 2 a b WEIGHTS 1 2") == "changes c, a, b");
    CHECK(redis_access_text("BLMPOP 0 2 a b LEFT") == "changes a, b");
    CHECK(redis_access_text("SORT a STORE b") == "changes a, b");
    CHECK(redis_access_text("FLUSHALL ASYNC") == "changes ");
    CHECK(redis_access_text("JSON.SET a . 1") == "changes a");
    const Decoded all = decoded(
        redis_wire, "*", {client(resp("MULTI")), client(resp("INCR a")), client(resp("EXEC"))});
    CHECK(access_text(all.requests.at(2)) == "changes a");
}

TEST_CASE("wire: CLIENT REPLY turns the replies of Redis off") {
    const Decoded all = decoded_in_any_pieces(
        redis_wire, {client(resp("CLIENT REPLY SKIP")), client(resp("INCR a; INCR b")),
                     client(resp("client reply off; CLIENT REPLY SKIP; INCR c; INCR d")),
                     client(resp("CLIENT REPLY ON; INCR e")), server(":1\r\n+OK\r\n:1\r\n")});
    CHECK(all.requests.at(0).replies == 0);
    CHECK(all.requests.at(1).replies == 1);
    CHECK(all.requests.at(2).replies == 0);
    CHECK(all.requests.at(3).replies == 2);
}

TEST_CASE("wire: a push of Redis is no reply") {
    const char type = GENERATE('*', '>');
    const Decoded all = decoded_in_any_pieces(
        redis_wire,
        {client(resp("SUBSCRIBE a b")), server(resp("subscribe a 1; subscribe b 2", type)),
         client(resp("PING")), server(resp("message a hi", type) + resp("pong x")),
         client(resp("UNSUBSCRIBE")), server(resp("unsubscribe b 1; unsubscribe a 0", type)),
         client(resp("LRANGE l 0 2")), server(resp("invalidate k", '>') + resp("message a hi")),
         client(resp("MONITOR")), server("+OK\r\n+1.5 [0 lua] \"get\"\r\n")});
    CHECK(all.replies == Texts{"subscribe b 2", "pong x", "unsubscribe a 0", "message a hi", "OK"});
}

TEST_CASE("wire: only the reply NOSCRIPT itself is routine") {
    Secrets secrets;
    const auto wire = redis_wire("*", secrets);
    CHECK_FALSE(wire->request(resp("INCR a; EVALSHA f00 0")).is_routine);
    const auto replies = wire->replies(":1\r\n-NOSCRIPT No matching script.\r\n");
    REQUIRE(replies.size() == 2);
    CHECK_FALSE(replies[0].was_routine);
    CHECK(replies[1].was_routine);
}

TEST_CASE("wire: the append-only file shows what a script has changed") {
    Secrets secrets;
    const auto wire = redis_wire("*", secrets);
    wire->request(resp("SET a 1"));
    CHECK(wire->changes(resp("SELECT 0; SET a 1")).text.gist.empty());
    wire->replies("+OK\r\n");

    const std::string call = "EVALSHA 4d27c508" + std::string(32, '0');
    CHECK(wire->request(resp(call + " 3 waiting active done 7")).text.gist ==
          "EVALSHA 4d27c508... waiting ...");
    const Wire::Words changes =
        wire->changes(resp("MULTI; lrem active 0 one; sadd done one; EXEC"));
    CHECK(changes.text.gist == "lrem active 0 one; sadd done one");
    CHECK(changes.names == Texts{"active", "done"});
    CHECK(wire->changes("1:M 01 Jan 2027 * Ready\n").text.gist.empty());
    CHECK(wire->changes("*** a log\r\n").text.gist.empty());
    wire->replies(":1\r\n");
    CHECK(wire->changes(resp("DEL a")).text.gist.empty());

    CHECK(wire->request(resp("MULTI; INCR n; " + call + " 1 lock me")).text.gist ==
          "MULTI; INCR n; EVALSHA 4d27c508... lock me");
    wire->replies("+OK\r\n+QUEUED\r\n+QUEUED\r\n");
    wire->request(resp("EXEC"));
    CHECK(wire->changes(resp("MULTI; INCR n; del lock; EXEC")).text.gist == "del lock");
}

TEST_CASE("wire: Redis shows no password that a client reads") {
    const Decoded all = decoded_in_any_pieces(
        redis_wire, {client(resp("HGET user password; GET user:7:secret; HGETALL user")),
                     server("$6\r\nwalrus\r\n$-1\r\n" + resp("name ada password walrus age 3")),
                     client(resp("MULTI; HGET user password; EXEC")),
                     server("+OK\r\n+QUEUED\r\n" + resp("walrus"))});
    CHECK(all.replies == Texts{"***", "nil", "name ada password *** age 3", "OK", "QUEUED", "***"});
}

TEST_CASE("wire: people get whole values, and the search gets their beginning") {
    Secrets secrets;
    const auto set = [&](const std::string& value) {
        return redis_wire("*", secrets)->request(resp("SET k " + value)).text;
    };
    const std::string start(9'000, 'x');
    CHECK(set(start + "tea").gist == "SET k " + start.substr(0, 37) + "...");
    CHECK(public_text(set(start + "&password=walrus&tea"), secrets) ==
          "SET k " + start + "&password=***&tea");
    for (const std::string& same : {std::string(50'000, 'x'), "\x80" + start}) {
        const std::string text = public_text(set(same + "a"), secrets);
        CHECK(text.size() < longest_shown + 40);
        CHECK(text == public_text(set(same + "a"), secrets));
        CHECK(text != public_text(set(same + "b"), secrets));
    }
    CHECK(set("password a,b n 1").shown == "SET k password *** n 1");
    const std::string at_limit =
        std::string(longest_shown - 20, '.') + "db://a:" + std::string(50, 'z') + "@b" + start;
    CHECK(!public_text(set(at_limit), secrets).contains('z'));
}

// A decoder that starts again at each piece needs minutes for these.
TEST_CASE("wire: a long message of Redis is read once") {
    constexpr std::size_t count = 200'000;
    std::vector<Turn> turns{client("*200002\r\n$5\r\nRPUSH\r\n$1\r\nl\r\n")};
    turns.insert(turns.end(), count, client("$1\r\n1\r\n"));
    turns.push_back(server("*200000\r\n"));
    turns.insert(turns.end(), count, server(":2\r\n"));
    const Decoded all = decoded(redis_wire, "*", turns);
    CHECK(all.texts().at(0).starts_with("RPUSH l 1 1 "));
    CHECK(all.replies.at(0).starts_with("2 2 "));
}

}  // namespace lockstep::real::verify::test
