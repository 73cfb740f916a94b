// Which address a client calls next, and what it does with attempts that take too long. The
// scenario adversary-client runs all of this against servers.
#include "core/holder/failover.hpp"

#include "core/holder/http.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::test::holder_failover {
namespace {

using Kind = holder::Answer::Kind;
using Names = std::vector<std::string>;

const holder::Answer stranger{.kind = Kind::NotSent, .is_of_other_cluster = true};

struct Caller {
    explicit Caller(const Names& addresses)
        : given(addresses), failover({.servers = addresses.size(), .addresses = addresses}) {}

    /// Makes a call, and returns its address.
    std::string call(const holder::Answer& answer) {
        failover.send(line, {}, now, effects);
        setback = failover.take(line, answer, now, effects);
        return line.call.address.empty() ? given.at(line.call.server) : line.call.address;
    }
    Names fail(int times, Kind kind = Kind::Silence) {
        Names called;
        while (std::ssize(called) < times) called.push_back(call({kind}));
        return called;
    }
    void hear(const Names& members) {
        call({.kind = Kind::Yes, .members = members, .cluster = "ours"});
    }
    /// Calls as often as the failover allows, until a setback or for so long. Each address in
    /// `strangers` leads to another cluster, and all others are down. Returns the refused calls.
    int meet(const Names& strangers, Duration time) {
        int refused = 0;
        setback.reset();
        for (const LocalTime end = now + time; !setback;) {
            now = std::max({now + milliseconds(1), line.due(), failover.room_at()});
            if (now > end) break;
            failover.send(line, {}, now, effects);
            const holder::Call& last = line.call;
            const bool is_stranger = std::ranges::contains(
                strangers, last.address.empty() ? given.at(last.server) : last.address);
            refused += is_stranger ? 1 : 0;
            setback = failover.take(line, is_stranger ? stranger : holder::Answer{Kind::NotSent},
                                    now, effects);
        }
        return refused;
    }

    Names given;
    holder::Failover failover;
    holder::Line line;
    holder::Effects effects;
    LocalTime now;
    std::optional<holder::Setback> setback;
};

}  // namespace

TEST_CASE("holder: members that may be out of reach do not delay the given addresses") {
    Caller three({"a", "b", "c"});
    three.hear({"x", "y"});
    CHECK(three.fail(6) == Names{"a", "b", "c", "x", "y", "a"});
    Caller balancer({"a"});
    balancer.hear({"x", "y"});
    CHECK(balancer.fail(5) == Names{"a", "a", "x", "y", "a"});
    Caller many({"a"});
    many.hear({"v", "w", "x", "y"});
    CHECK(many.fail(8) == Names{"a", "a", "v", "w", "a", "x", "y", "a"});
}

TEST_CASE("holder: a given server that has left the cluster is tried last, but for ever") {
    Caller caller({"a", "b", "c"});
    caller.hear({"a", "b", "c"});
    caller.hear({"a", "c", "x"});
    CHECK(caller.fail(4) == Names{"a", "c", "x", "b"});
    for (int member = 0; member < 20; ++member) caller.hear({std::to_string(member)});
    const Names called = caller.fail(30);
    CHECK(std::ranges::contains(called, "b"));
    CHECK(!std::ranges::contains(called, "3"));
}

TEST_CASE("holder: each member is tried, however many servers were replaced before") {
    Names members{"a", "b", "c"};
    Caller caller(members);
    caller.hear(members);
    for (std::size_t newest = 0; newest < 20; ++newest) {
        members.at(newest % 3) = std::to_string(newest);
        caller.hear(members);
        const Names called = caller.fail(30);
        for (const std::string& member : members) REQUIRE(std::ranges::contains(called, member));
    }
}

TEST_CASE("holder: only an address that is known to be a server can reject a call") {
    Caller caller({"a", "b"});
    caller.hear({"x"});
    caller.fail(2);
    CHECK(caller.call({Kind::Rejected}) == "x");
    CHECK(!caller.setback);
    CHECK(caller.call({Kind::Rejected}) == "a");
    CHECK(caller.setback == holder::Setback::Rejected);
}

TEST_CASE("holder: once the cluster is known, each decision must name it") {
    Caller caller({"a", "b"});
    caller.hear({"x"});
    const std::string address = GENERATE("a", "x");
    REQUIRE(caller.fail(address == "a" ? 1 : 3).back() == address);
    const holder::Call& call = caller.line.call;
    const auto kind_of = [&](const std::string& rest) {
        return holder::read_answer(call, 409, R"({"opened":false)" + rest).answer.kind;
    };
    CHECK(kind_of(R"(,"cluster":"ours"})") == Kind::No);
    CHECK(kind_of(R"(,"cluster":"theirs"})") == Kind::NotSent);
    CHECK(kind_of("}") == Kind::Silence);
    const holder::Answer yes{Kind::Yes};
    const holder::Answer rejected{Kind::Rejected};
    CHECK(caller.failover.vetted(yes).kind == Kind::Silence);
    CHECK(caller.failover.vetted(rejected).kind == Kind::Rejected);
    CHECK(holder::read_answer(call, 501, R"({"error":"no","cluster":"theirs"})").answer.kind ==
          Kind::NotSent);
}

TEST_CASE("holder: a call ends once all addresses have led to another cluster for 30 s") {
    const Names all = GENERATE(Names{"a"}, Names{"a", "b", "c"}, Names{"a", "b", "c", "d", "e"});
    Caller caller(all);
    caller.hear(GENERATE(Names{}, Names{"a", "out of reach"}));
    caller.meet({}, seconds(100));
    const LocalTime restored = caller.now;
    caller.meet(all, seconds(100));
    CHECK(caller.setback == holder::Setback::ClusterChanged);
    CHECK(caller.now - restored >= seconds(30));
    CHECK(caller.now - restored < seconds(35));
    caller.hear({});
    caller.meet(all, seconds(25));
    CHECK(!caller.setback);
}

TEST_CASE("holder: a later call asks each address before it ends for another cluster") {
    const Names all{"a", "b", "c"};
    Caller caller(all);
    caller.hear({});
    caller.meet(all, seconds(100));
    REQUIRE(caller.setback == holder::Setback::ClusterChanged);
    const bool was_cancelled = GENERATE(false, true);
    if (was_cancelled) caller.call(stranger);
    caller.now = caller.now + seconds(was_cancelled ? 15 : 0);
    Names asked;
    for (caller.setback.reset(); !caller.setback && asked.size() < 9;) {
        caller.now = std::max(caller.now + milliseconds(1), caller.failover.room_at());
        asked.push_back(caller.call(stranger));
    }
    std::ranges::sort(asked);
    CHECK(asked == all);
}

TEST_CASE("holder: one overloaded server causes no backoff while another one answers") {
    Caller caller({"a", "b"});
    for (int round = 0; round < 10; ++round) {
        caller.now = caller.now + seconds(3);
        caller.call({.kind = Kind::NotSent, .is_overloaded = true});
        CHECK(caller.line.backoff_end(LocalTime::never()) <= caller.now);
        caller.call({Kind::NotNow});
    }
}

TEST_CASE("holder: a call goes on while our cluster may be at some address, and backs off") {
    Caller caller({"a", "b", "c"});
    caller.hear({});
    caller.meet({"a", "b"}, seconds(20));
    CHECK(caller.meet({"a", "b"}, seconds(100)) <= 100);
    CHECK(!caller.setback);
    for (int rehearsal = 0; rehearsal < 3; ++rehearsal) {
        caller.meet({"a", "b", "c"}, seconds(29));
        CHECK(!caller.setback);
        caller.meet({"a", "b"}, seconds(10));
        CHECK(!caller.setback);
    }
}

TEST_CASE("holder: a pause for another cluster delays no call to the other addresses") {
    Caller caller({"a", "b"});
    caller.hear({});
    caller.meet({"a"}, seconds(20));
    CHECK(caller.failover.resumes_at(false) <= caller.now);
    CHECK(std::ranges::contains(caller.fail(2, Kind::NotNow), "b"));
}

TEST_CASE("holder: a cluster that returns to one address is called within 2.5 s for each address") {
    const Names all{"a", "b", "c", "d", "e"};
    const std::string returned = GENERATE_REF(from_range(all));
    Caller caller(all);
    caller.hear({});
    caller.meet(all, seconds(GENERATE(1, 12, 29, 40)));
    const LocalTime since = caller.now;
    while (true) {
        caller.now = std::max({caller.now, caller.line.due(), caller.failover.resumes_at(true)});
        REQUIRE(caller.now - since <= milliseconds(2'500) * 5);
        if (caller.call(stranger) == returned) break;
    }
}

TEST_CASE("holder: an acquire that waits at a returned cluster delays no renewal") {
    Caller caller({"a"});
    caller.hear({});
    caller.meet({"a"}, seconds(3));
    caller.now = caller.failover.room_at();
    holder::Line waiting;
    caller.failover.send(waiting, {.verb = holder::Call::Verb::Acquire, .wait = seconds(60)},
                         caller.now, caller.effects);
    CHECK(caller.failover.resumes_at(true) <= caller.now);
}

TEST_CASE("holder: a success that lacks a member is no answer") {
    const holder::Call call{.verb = holder::Call::Verb::RenewSession};
    const auto kind_of = [&](const std::string& rest) {
        return holder::read_answer(call, 200, R"({"renewed":true)" + rest).answer.kind;
    };
    CHECK(kind_of(R"(,"validForMs":1,"locks":[]})") == Kind::Yes);
    CHECK(kind_of(R"(,"validForMs":1})") == Kind::Silence);
    CHECK(kind_of(R"(,"locks":[]})") == Kind::Silence);
}

TEST_CASE("holder: a certificate that has worked gets a minute to be replaced") {
    Caller caller({"a"});
    const bool has_worked = GENERATE(false, true);
    if (has_worked) caller.hear({});
    caller.fail(3, Kind::BadCertificate);
    CHECK(caller.setback.has_value() != has_worked);
    caller.now = caller.now + seconds(61);
    caller.fail(1, Kind::BadCertificate);
    CHECK(caller.setback == holder::Setback::Rejected);
}

TEST_CASE("holder: the first of many slow attempts still counts, from its own sending") {
    Caller caller({"a", "b"});
    auto& [given, failover, line, effects, now, setback] = caller;
    for (int attempt = 0; attempt < 10; ++attempt) {
        failover.send(line, {}, now, effects);
        CHECK(line.call.fresh == (attempt > 0));
        now = line.timeout();
        REQUIRE(failover.times_out(line, now, effects));
        failover.take(line, {}, now, effects);
    }
    CHECK(effects.calls.size() <= 4);  // the others are hung up
    REQUIRE(failover.claims(line, effects.calls.front().id, {Kind::Yes}, line.sent, effects));
    CHECK(line.sent == LocalTime());
    CHECK(effects.calls.size() == 1);
}

}  // namespace lockstep::test::holder_failover
