// What the scenarios etcd-* cannot show: the exact requests, and races between attempts.
#include "core/etcd/translator.hpp"

#include "core/etcd/gateway.hpp"
#include "core/etcd/keys.hpp"
#include "tests/core/etcd/rig.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::etcd_client {

TEST_CASE("etcd: an acquire and its release take two requests, and any renewal three") {
    Rig rig;
    rig.kinds.clear();
    std::vector<std::string> keys;
    for (int lock = 0; lock < 500; ++lock) {
        rig.acquire({}, std::to_string(lock));
        rig.show(keys.emplace_back(rig.key()), true);
        REQUIRE(rig.ending().token == FencingToken(40));
    }
    CHECK(std::exchange(rig.kinds, {}) == std::vector(500, Kind::Create));
    CHECK(keys[0] == "lockstep/0/ff-1-me");
    rig.start({.verb = Verb::RenewSession});
    rig.respond({.has_lease = true});
    rig.respond({.keys = keys});
    rig.respond({});
    CHECK(rig.ending().locks.size() == 500);
    rig.start({.verb = Verb::Release, .lock = "0", .token = FencingToken(40)});
    rig.respond({});
    CHECK(rig.ending().kind == Result::Yes);
    CHECK(rig.kinds == std::vector{Kind::KeepAlive, Kind::ListKeys, Kind::Get, Kind::Delete});
}

TEST_CASE("etcd: a waiter watches only the key before its own, and then only reads") {
    Rig rig;
    rig.acquire(seconds(60));
    const std::string key = rig.key();
    rig.show(key, false);
    const etcd::Sending watch = rig.last;
    CHECK(watch.request.kind == Kind::WatchDelete);
    CHECK(watch.request.key == "lockstep/a/other");
    CHECK(watch.request.from == 51);
    rig.kinds.clear();
    rig.respond({});  // the watch was created
    rig.pass(seconds(3));
    rig.show(key, false);
    rig.respond({.has_changes = true}, watch.id);
    rig.pass({});
    rig.show(key, true);
    CHECK(rig.ending().kind == Result::Yes);
    CHECK(rig.kinds == std::vector{Kind::Read, Kind::Read});
}

TEST_CASE("etcd: short waits for many locks leave few watches open, and none for long") {
    Rig rig;
    for (int lock = 0; lock < 200; ++lock) {
        const holder::CallId call =
            rig.start({.verb = Verb::Watch, .lock = std::to_string(lock), .wait = seconds(1)});
        rig.respond({});
        rig.translator.hang_up(call);
    }
    CHECK(rig.hang_ups > 150);
    rig.pass(seconds(60));
    CHECK(rig.hang_ups == 200);
}

TEST_CASE("etcd: a grant renews a lease that is too old for the machine") {
    Rig rig;
    rig.pass(seconds(5));
    rig.acquire();
    const std::string key = rig.key();
    rig.show(key, true);
    REQUIRE(rig.last.request.kind == Kind::KeepAlive);
    const bool is_of_deposed_leader = GENERATE(false, true);
    rig.respond({.term = 3, .has_lease = true});
    rig.show(key, true, {.term = is_of_deposed_leader ? 4U : 3U});
    const Duration valid_for = rig.ending().valid_for;
    CHECK((is_of_deposed_leader ? valid_for < seconds(5) : valid_for == seconds(10)));
}

TEST_CASE("etcd: a read that hangs ends a long wait, in doubt") {
    Rig rig;
    rig.acquire(seconds(3'600));
    rig.show(rig.key(), false);
    rig.pass(seconds(3));
    const bool hangs = GENERATE(true, false);
    hangs ? rig.pass(seconds(5)) : rig.respond({Problem::NotSent});
    const holder::Answer answer = rig.ending();
    CHECK((answer.kind == Result::Silence && answer.session.empty()));
}

TEST_CASE("etcd: the refusal of a slow attempt also gives up the key of its retry") {
    Rig rig;
    rig.acquire();
    rig.show(rig.key(), false);
    const etcd::Sending leaving = rig.last;
    const holder::CallId retry = rig.acquire();
    const std::string key = rig.key();
    CHECK(key != leaving.request.keys.back());
    rig.respond({}, leaving.id);
    CHECK(rig.ending().kind == Result::No);
    rig.translator.hang_up(retry);
    rig.start({.verb = Verb::RenewSession});
    rig.respond({.has_lease = true});
    rig.respond({.keys = {key, "another/program"}});
    CHECK(rig.last.request.keys == std::vector{record_of(key), key});
}

TEST_CASE("etcd: a grant is not reported once another attempt has sent its delete") {
    Rig rig;
    rig.acquire();
    const etcd::Sending slow = rig.last;
    const holder::CallId retry = rig.acquire();
    rig.show(slow.request.puts[0].key, true);
    rig.last = slow;
    rig.show(slow.request.puts[0].key, false);
    REQUIRE(rig.last.request.kind == Kind::Delete);
    const std::optional<etcd::Ending> ending = rig.translator.next_ending();
    CHECK((ending && ending->call.id == retry && ending->answer.kind == Result::Unknown));
}

TEST_CASE("etcd: the wrapper's renewal fails without its key") {
    Rig rig;
    rig.acquire();
    rig.show(rig.key(), true);
    rig.ending();
    rig.start({.verb = Verb::Renew, .lock = "a", .token = FencingToken(40)});
    rig.respond({.has_lease = true});
    rig.respond({});
    rig.respond({});
    CHECK(rig.ending().kind == Result::No);
}

TEST_CASE("etcd: a renewal does not take a key that a late put has made for the granted one") {
    Rig rig;
    std::vector<std::string> keys;
    for (const std::string lock : {"job-a", "job-b", "other"}) {
        if (lock != "other") rig.translator.hang_up(rig.acquire({}, lock));
        rig.acquire({}, lock);
        rig.show(keys.emplace_back(rig.key()), true);
        REQUIRE(rig.ending().token == FencingToken(40));
    }
    const bool has_unwanted_key = GENERATE(false, true);
    const etcd::Revision created = GENERATE(40U, 45U);
    if (has_unwanted_key) keys.emplace_back("lockstep/old/ff-0-me");
    rig.start({.verb = Verb::RenewSession});
    rig.respond({.has_lease = true});
    rig.respond({.keys = keys});
    const etcd::Sending read = rig.last_of(Kind::Read);
    CHECK(read.request.ranges.at(0).prefix == "lockstep/job-");
    rig.respond({.entries = {{keys[0], "", 40, 255}, {keys[1], "", created, 255}}}, read.id);
    const holder::Answer answer = rig.ending();
    CHECK((answer.locks.contains("job-a") && answer.locks.contains("other")));
    CHECK(answer.locks.contains("job-b") == (created == 40));
}

TEST_CASE("etcd: a key names its client") {
    const std::string queue = etcd::queue_of("p/", "a/b%");
    CHECK(queue == "p/a%2Fb%25/");
    CHECK(etcd::client_of(queue, etcd::key_in(queue, 10, 3, "7-x-1:2")) == "7-x-1:2");
    for (const char* foreign : {"694d77aa9e38260f", "a-b", "", "x-1-y"})
        CHECK(etcd::client_of(queue, queue + foreign) == foreign);
}

TEST_CASE("etcd: the gateway's errors are told apart, and other bodies decide nothing") {
    const auto problem = [](int status, const char* body, Kind kind = Kind::Create) {
        return etcd::read_response({.kind = kind}, status, body).problem;
    };
    for (const char* stream : {R"({"error":{"grpc_code":14,"message":"etcdserver: no leader"}})",
                               R"({"error":{"code":14,"message":"etcdserver: no leader"}})"})
        CHECK(problem(200, stream, Kind::KeepAlive) == Problem::Unavailable);
    CHECK(problem(404, R"({"code":5,"message":"etcdserver: requested lease not found"})") ==
          Problem::NoLease);
    CHECK(problem(404, R"({"code":5,"message":"Not Found"})") == Problem::NoGateway);
    for (
        const char* body :
        {"", "[]", "{}", "null", "<html>", R"({"result":7})", R"({"header":{"cluster_id":7}})",
         R"({"header":{"cluster_id":"7","revision":"5","raft_term":"2"},"succeeded":true,"responses":[3]})",
         R"({"header":{"cluster_id":"7","revision":"5","raft_term":"2"},"kvs":[{}]})"})
        CHECK(problem(200, body) == Problem::Silence);
    CHECK(problem(200, R"({"header":{"cluster_id":"7"},"token":"a\r\nb: c"})", Kind::Login) ==
          Problem::Silence);
    const Response echo = etcd::read_response({.kind = Kind::Login, .password = "hush"}, 400,
                                              R"({"code":3,"message":"bad body: hush"})");
    CHECK(!echo.reason.contains("hush"));
}

}  // namespace lockstep::test::etcd_client
