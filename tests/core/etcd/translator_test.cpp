// What the scenarios etcd-* cannot show: the exact requests, and races between attempts.
#include "core/etcd/translator.hpp"

#include "core/etcd/gateway.hpp"
#include "core/etcd/keys.hpp"
#include "tests/support/catch.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::etcd_translator {
namespace {

using etcd::Problem;
using etcd::Response;
using Kind = etcd::Request::Kind;
using Verb = holder::Call::Verb;
using Result = holder::Answer::Kind;

/// A translator with an open session of 10 s. The test plays the machine and the servers.
struct Rig {
    explicit Rig(etcd::Settings settings = {.client = "me"}) : translator(std::move(settings)) {
        start({.verb = Verb::OpenSession, .lease = seconds(10)});
        if (last.request.kind == Kind::Login) respond({.login = "first"});
        respond({.lease = 255});
        REQUIRE(ending().kind == Result::Yes);
    }
    void collect() {
        etcd::Traffic traffic = translator.take_traffic();
        hang_ups += traffic.hang_ups.size();
        for (etcd::Sending& sending : traffic.sendings) {
            kinds.push_back(sending.request.kind);
            last = std::move(sending);
        }
    }
    holder::CallId start(holder::Call call) {
        call.id = calls = calls.next();
        call.patience = call.wait + seconds(5);
        call.cluster = "7";
        translator.start(std::move(call), now);
        collect();
        return calls;
    }
    holder::CallId acquire(Duration wait = {}, std::string lock = "a") {
        return start({.verb = Verb::Acquire, .lock = std::move(lock), .wait = wait, .key = "k"});
    }
    void respond(Response response, std::optional<etcd::RequestId> id = {}) {
        if (response.cluster.empty()) response.cluster = "7";
        if (response.revision == 0) response.revision = 50;
        translator.on_response(id.value_or(last.id), response, now);
        collect();
    }
    /// The response to a Create or Read that shows this key, with the token 40.
    void show(const std::string& key, bool is_first) {
        Response response{.has_created = true, .entries = {{key, "", 40, 255}}};
        if (!is_first) response.entries.push_back({"lockstep/a/other", "", 30, 9});
        respond(std::move(response));
    }
    void pass(Duration time) {
        now = now + time;
        translator.tick(now);
        collect();
    }
    holder::Answer ending() {
        std::optional<etcd::Ending> ending = translator.next_ending();
        return ending ? ending->answer : holder::Answer{.session = "no ending"};
    }

    etcd::Translator translator;
    LocalTime now{1'000'000'000'000};
    holder::CallId calls;
    etcd::Sending last;
    std::vector<Kind> kinds;
    std::size_t hang_ups = 0;
};

}  // namespace

TEST_CASE("etcd: an acquire and its release take two requests, and any renewal three") {
    Rig rig;
    rig.kinds.clear();
    std::vector<std::string> keys;
    for (int lock = 0; lock < 500; ++lock) {
        rig.acquire({}, std::to_string(lock));
        rig.show(keys.emplace_back(rig.last.request.key), true);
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
    const std::string key = rig.last.request.key;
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
    const std::string key = rig.last.request.key;
    rig.show(key, true);
    REQUIRE(rig.last.request.kind == Kind::KeepAlive);
    const bool is_of_deposed_leader = GENERATE(false, true);
    rig.respond({.term = 3, .has_lease = true});
    rig.respond({.term = is_of_deposed_leader ? 4U : 3U, .entries = {{key, "", 40, 255}}});
    const Duration valid_for = rig.ending().valid_for;
    CHECK((is_of_deposed_leader ? valid_for < seconds(5) : valid_for == seconds(10)));
}

TEST_CASE("etcd: a lease that stands in for a minimum time begins again after the grant") {
    Rig rig;
    rig.start({.verb = Verb::Acquire, .lock = "a", .at_least = seconds(10)});
    REQUIRE(rig.ending().kind == Result::Unsupported);
    rig.pass(seconds(1));
    rig.acquire();
    rig.show(rig.last.request.key, true);
    REQUIRE(rig.last.request.kind == Kind::KeepAlive);
    rig.respond({.term = 3, .has_lease = true});
    rig.respond({});  // the key is gone, so this keepalive came before the grant
    const std::string key = rig.last.request.key;
    rig.show(key, true);
    REQUIRE(rig.last.request.kind == Kind::KeepAlive);
    const bool is_of_deposed_leader = GENERATE(false, true);
    rig.respond({.term = 3, .has_lease = true});
    rig.respond({.term = is_of_deposed_leader ? 4U : 3U, .entries = {{key, "", 40, 255}}});
    CHECK(rig.ending().kind == (is_of_deposed_leader ? Result::Unknown : Result::Yes));
}

TEST_CASE("etcd: a read that hangs ends a long wait, in doubt") {
    Rig rig;
    rig.acquire(seconds(3'600));
    rig.show(rig.last.request.key, false);
    rig.pass(seconds(3));
    const bool hangs = GENERATE(true, false);
    hangs ? rig.pass(seconds(5)) : rig.respond({Problem::NotSent});
    const holder::Answer answer = rig.ending();
    CHECK((answer.kind == Result::Silence && answer.session.empty()));
}

TEST_CASE("etcd: the refusal of a slow attempt also gives up the key of its retry") {
    Rig rig;
    rig.acquire();
    rig.show(rig.last.request.key, false);
    const etcd::Sending leaving = rig.last;
    const holder::CallId retry = rig.acquire();
    const std::string key = rig.last.request.key;
    CHECK(key != leaving.request.keys.at(0));
    rig.respond({}, leaving.id);
    CHECK(rig.ending().kind == Result::No);
    rig.translator.hang_up(retry);
    rig.start({.verb = Verb::RenewSession});
    rig.respond({.has_lease = true});
    rig.respond({.keys = {key, "another/program"}});
    CHECK(rig.last.request.keys == std::vector{key});
}

TEST_CASE("etcd: a grant is not reported once another attempt has sent its delete") {
    Rig rig;
    rig.acquire();
    const etcd::Sending slow = rig.last;
    const holder::CallId retry = rig.acquire();
    rig.show(slow.request.key, true);
    rig.last = slow;
    rig.show(slow.request.key, false);
    REQUIRE(rig.last.request.kind == Kind::Delete);
    const std::optional<etcd::Ending> ending = rig.translator.next_ending();
    CHECK((ending && ending->call.id == retry && ending->answer.kind == Result::Unknown));
}

TEST_CASE("etcd: the wrapper's renewal fails without its key") {
    Rig rig;
    rig.acquire();
    rig.show(rig.last.request.key, true);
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
        rig.show(keys.emplace_back(rig.last.request.key), true);
        REQUIRE(rig.ending().token == FencingToken(40));
    }
    const bool has_unwanted_key = GENERATE(false, true);
    const etcd::Revision created = GENERATE(40U, 45U);
    if (has_unwanted_key) keys.emplace_back("lockstep/old/ff-0-me");
    rig.start({.verb = Verb::RenewSession});
    rig.respond({.has_lease = true});
    rig.respond({.keys = keys});
    if (has_unwanted_key) rig.respond({});
    CHECK(rig.last.request.range.prefix == "lockstep/job-");
    rig.respond({.entries = {{keys[0], "", 40, 255}, {keys[1], "", created, 255}}});
    const holder::Answer answer = rig.ending();
    CHECK((answer.locks.contains("job-a") && answer.locks.contains("other")));
    CHECK(answer.locks.contains("job-b") == (created == 40));
}

TEST_CASE("etcd: only a later read of our cluster can show a restore") {
    Rig rig;
    const auto observe = [&](Response response, std::optional<etcd::RequestId> id = {}) {
        if (!id) rig.start({.verb = Verb::Watch, .lock = "a"});
        rig.respond(std::move(response), id);
        return rig.ending();
    };
    rig.start({.verb = Verb::Watch, .lock = "a"});
    const etcd::RequestId slow = rig.last.id;
    CHECK(observe({.revision = 60}).kind == Result::Yes);
    CHECK(observe({.revision = 59}, slow).kind == Result::Yes);
    CHECK(observe({.cluster = "8", .revision = 2}).is_of_other_cluster);
    CHECK(observe({.revision = 60}).kind == Result::Yes);
    CHECK(observe({.revision = 59}).is_of_other_cluster);
    CHECK(observe({.revision = 100}).is_of_other_cluster);
}

TEST_CASE("etcd: an expired login is renewed once for a request") {
    Rig rig({.user = "u", .password = "p", .client = "me"});
    rig.kinds.clear();
    rig.start({.verb = Verb::Watch, .lock = "a"});
    CHECK(rig.last.login == "first");
    rig.respond({Problem::NeedsLogin});
    rig.respond({.login = "second"});
    CHECK(rig.last.login == "second");
    rig.respond({Problem::NeedsLogin});
    CHECK(rig.ending().kind == Result::Unknown);
    CHECK(rig.kinds == std::vector{Kind::Read, Kind::Login, Kind::Read});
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
    for (const char* body :
         {"", "[]", "{}", "null", "<html>", R"({"result":7})", R"({"header":{"cluster_id":7}})",
          R"({"header":{"cluster_id":"7","revision":"5","raft_term":"2"},"responses":[3]})",
          R"({"header":{"cluster_id":"7","revision":"5","raft_term":"2"},"kvs":[{}]})"})
        CHECK(problem(200, body) == Problem::Silence);
    CHECK(problem(200, R"({"header":{"cluster_id":"7"},"token":"a\r\nb: c"})", Kind::Login) ==
          Problem::Silence);
    const Response echo = etcd::read_response({.kind = Kind::Login, .password = "hush"}, 400,
                                              R"({"code":3,"message":"bad body: hush"})");
    CHECK(echo.reason.find("hush") == std::string::npos);
}

}  // namespace lockstep::test::etcd_translator
