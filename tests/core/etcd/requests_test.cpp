// Logins, and the responses that the client must not trust.
#include "tests/core/etcd/rig.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace lockstep::test::etcd_client {
namespace {

Rig with_user() {
    return Rig({.user = "u", .password = "p", .client = "me"});
}

holder::Answer observe(Rig& rig, Response response) {
    rig.start({.verb = Verb::Watch, .lock = "a"});
    rig.respond(std::move(response));
    return rig.ending();
}

}  // namespace

TEST_CASE(
    "etcd: a revision that stays below a known token shows a restore, and one read does not") {
    Rig rig;
    rig.start({.verb = Verb::Watch, .lock = "a"});
    const etcd::RequestId slow = rig.last.id;
    rig.take();
    rig.respond({.revision = 39}, slow);
    CHECK(rig.ending().kind == Result::Yes);
    CHECK(observe(rig, {.cluster = "8", .revision = 2}).is_of_other_cluster);
    CHECK(observe(rig, {.revision = 39}).kind == Result::Unknown);
    const bool lasts = GENERATE(false, true);
    if (!lasts) CHECK(observe(rig, {.revision = 40}).kind == Result::Yes);
    rig.pass(seconds(2));
    CHECK(observe(rig, {.revision = 39}).is_of_other_cluster == lasts);
    CHECK(observe(rig, {.revision = 100}).is_of_other_cluster == lasts);
}

TEST_CASE("etcd: a cluster with our id and another marker decides nothing") {
    Rig rig;
    rig.take();
    rig.marker = GENERATE("twin", "");
    CHECK(observe(rig, {}).is_of_other_cluster);
    rig.start({.verb = Verb::RenewSession});
    rig.respond({.has_lease = false});
    rig.respond({});
    CHECK(rig.ending().is_of_other_cluster);
    rig.start({.verb = Verb::OpenSession, .lease = seconds(10)});
    rig.respond({});
    CHECK(rig.ending().is_of_other_cluster);
    rig.marker = "ours";
    rig.start({.verb = Verb::RenewSession});
    rig.respond({.has_lease = false});
    rig.respond({});
    CHECK(rig.ending().kind == Result::No);
}

TEST_CASE("etcd: a renewal does not wait for the delete of a released key") {
    Rig rig;
    const std::vector<std::string> keys{rig.take("a"), rig.take("b")};
    rig.start({.verb = Verb::Release, .lock = "a"});
    rig.respond({Problem::Unavailable});
    rig.ending();
    rig.start({.verb = Verb::RenewSession});
    rig.respond({.has_lease = true});
    rig.respond({.keys = keys});
    CHECK(rig.last.request.keys.back() == keys[0]);
    rig.respond({}, rig.last_of(Kind::Get).id);
    CHECK(rig.ending().locks.contains("b"));
}

TEST_CASE("etcd: few waiters look at once at a server that hangs") {
    Rig rig;
    for (int lock = 0; lock < 127; ++lock)
        rig.start({.verb = Verb::Watch, .lock = std::to_string(lock)});
    CHECK(std::ranges::count(rig.kinds, Kind::Read) < 16);
    for (int lock = 0; lock < 127; ++lock) {
        rig.respond({}, rig.sent.at(2 + static_cast<std::size_t>(lock)).id);
        CHECK(rig.ending().kind == Result::Yes);
    }
}

TEST_CASE("etcd: an expired login is renewed once for a request") {
    Rig rig = with_user();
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

TEST_CASE("etcd: all calls share one login") {
    Rig rig = with_user();
    rig.sent.clear();
    for (int lock = 0; lock < 20; ++lock) rig.acquire({}, std::to_string(lock));
    rig.kinds.clear();
    for (const etcd::Sending& one : std::vector(rig.sent))
        rig.respond({Problem::NeedsLogin}, one.id);
    CHECK(rig.kinds == std::vector{Kind::Login});
    rig.respond({.login = "second"});
    CHECK(std::ranges::count(rig.kinds, Kind::Create) == 20);
}

TEST_CASE("etcd: a login whose requests hang is replaced") {
    Rig rig = with_user();
    rig.pass(seconds(1));
    rig.acquire();
    rig.pass(seconds(5));
    CHECK(rig.ending().kind == Result::Silence);
    rig.acquire();
    CHECK(rig.last.request.kind == Kind::Login);
}

TEST_CASE("etcd: a refused password is tried seldom, and a new one at once") {
    Rig rig = with_user();
    rig.acquire();
    rig.respond({Problem::NeedsLogin});
    rig.kinds.clear();
    for (int call = 0; call < 200; ++call) {
        rig.respond({Problem::Denied});
        CHECK(rig.ending().kind == Result::Rejected);
        rig.pass(milliseconds(100));
        rig.acquire();
    }
    CHECK(rig.kinds.size() < 6);
    rig.translator.set_password("new");
    rig.acquire();
    CHECK(rig.last.request.password == "new");
}

}  // namespace lockstep::test::etcd_client
