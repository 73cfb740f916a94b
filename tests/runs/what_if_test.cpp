// tests/mutants and tests/changes have real bugs for these checks.
#include "harness/catalogue.hpp"
#include "harness/judge.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tools/adversary/futures/future.hpp"
#include "tools/adversary/futures/wire_processes.hpp"
#include "tools/adversary/settings.hpp"

#include <memory>
#include <string>
#include <vector>

namespace lockstep::adversary::what_if_tests {
namespace {

/// Says whatever the test puts into `news`, and sends nothing.
struct Puppet final : ClientLibrary {
    void acquire(std::size_t /*lock*/, std::optional<Duration> /*wait*/,
                 LocalTime /*now*/) override {}
    void release(std::size_t /*lock*/, FencingToken /*token*/, LocalTime /*now*/) override {}
    void close(LocalTime /*now*/) override {}
    bool may_act(std::size_t /*lock*/, FencingToken /*token*/, LocalTime now) const override {
        return now < until;
    }
    void receive(const Message& /*message*/, LocalTime /*now*/) override {}
    void tick(LocalTime /*now*/) override {}
    LocalTime wake_at() const override { return LocalTime::never(); }

    LocalTime until = LocalTime::never();
};

struct Theatre {
    const scenario::Resolved settings = harness::resolve(
        harness::load_scenario("adversary-embedded", {"cluster.locks=1"}).value(), 1);
    world::Recorder recorder;
    Stage stage{settings, recorder};
};

std::string violation_in(const auto& play) {
    try {
        play();
        return "";
    } catch (const Broken& broken) {
        return std::string(broken.kind->name);
    }
}

/// One real server, and a user that waits for the first lock. `has_real_rival` chooses the client
/// of the rival.
Future future_of(Stage& stage, bool has_real_rival, Duration lease_of_waiter = {}) {
    const NodeId only_server(1);
    server::Config config;
    config.raft.self = only_server;
    server::Effects ignored;
    const server::Server original(
        config, server::first_state(raft::Membership::of_voters(std::vector{only_server})), Prng(1),
        LocalTime(), ignored);
    const auto real = [only_server](NodeId id, Duration lease) -> std::unique_ptr<ClientLibrary> {
        return std::make_unique<WireClient>(
            client::Config{.self = id, .servers = {only_server}, .ttl = lease}, Prng(id.value));
    };
    WorldCopy world;
    world.hosts.emplace_back(only_server, copy_of(original, config), LocalTime(),
                             std::vector<PersistId>(1));
    world.applications.new_client = [=](NodeId id, Duration lease) {
        return has_real_rival ? real(id, lease) : std::make_unique<Puppet>();
    };
    const NodeId id(9);
    User& waiter = world.applications.users.emplace_back(
        id, "waiter",
        lease_of_waiter.ns > 0 ? real(id, lease_of_waiter) : std::make_unique<Puppet>());
    waiter.requests[0] = {};
    waiter.client->acquire(0, std::nullopt, LocalTime());
    return {stage, [](sim::SimTime) { return true; }, std::move(world), Choices(0)};
}

}  // namespace

TEST_CASE("what-if: applications must see one holder, rising tokens and no early loss") {
    using enum LockNews::Kind;
    const auto violation = [](Duration first_believes_for, LockNews second, bool is_for_first) {
        Theatre theatre;
        Users users(theatre.stage);
        const auto add = [&](std::uint32_t id, LocalTime until) -> User& {
            auto puppet = std::make_unique<Puppet>();
            puppet->until = until;
            User& user = users.all.emplace_back(NodeId(id), "user", std::move(puppet));
            users.acquire(user, 0, std::nullopt);
            return user;
        };
        const auto tell = [&](User& user, LockNews news) {
            user.client->news.push_back(news);
            users.receive(user, {});
        };
        User& first = add(8, LocalTime() + first_believes_for);
        User& other = add(9, LocalTime::never());
        tell(first, {Granted, 0, FencingToken(5)});
        theatre.stage.now.time = sim::SimTime() + seconds(1);
        return violation_in([&] { tell(is_for_first ? first : other, second); });
    };
    CHECK(violation(seconds(1), {Granted, 0, FencingToken(6)}, false).empty());
    CHECK(violation(seconds(1) + Duration{1}, {Granted, 0, FencingToken(6)}, false) ==
          "two-holders");
    CHECK(violation(seconds(1), {Granted, 0, FencingToken(5)}, false) == "token-does-not-rise");
    CHECK(violation(seconds(1), {Expired, 0}, true).empty());
    CHECK(violation(seconds(2), {Taken, 0}, true) == "lock-taken-early");
}

TEST_CASE("what-if: after a healing, each waiter and a rival must be served") {
    const auto violation = [](bool has_real_rival, Duration lease_of_waiter) {
        Theatre theatre;
        return violation_in(
            [&] { future_of(theatre.stage, has_real_rival, lease_of_waiter).play_healing(""); });
    };
    CHECK(violation(true, seconds(10)).empty());
    CHECK(violation(true, {}) == "waiter-never-served");
    CHECK(violation(false, seconds(10)) == "lock-never-free");
}

TEST_CASE("what-if: a restart must give the grants of its twin, at nearly the same times") {
    const Duration difference = GENERATE(Duration(), seconds(5));
    Theatre theatre;
    Future future = future_of(theatre.stage, true);
    const Future::Restart first = future.play_restart(
        {server::first_state(raft::Membership::of_voters(std::vector{NodeId(1)}))}, "an empty log");
    Future::Restart second = first;
    second.grants.at(0) = first.grants.at(0) + difference;
    CHECK(violation_in([&] { future.compare(first, second); }) ==
          (difference.ns == 0 ? "" : "snapshot-changes-grants"));
}

TEST_CASE("what-if: futures do not change the run") {
    const std::string name = GENERATE("adversary-embedded", "adversary-client");
    const auto run_with = [&](const std::vector<scenario::Move>& moves, std::uint64_t seed) {
        const std::string set = "service_settings.moves=" + scenario::moves_text(moves);
        return harness::run(harness::load_scenario(name, {set}).value(), seed);
    };
    const auto waits_judged = [](const harness::Outcome& outcome) {
        return outcome.reports.at(static_cast<std::size_t>(properties::PropertyId::Live3)).checks;
    };
    const auto drawn = harness::load_scenario(name, {"service_settings.what_ifs=true"}).value();
    std::uint64_t runs_with_futures = 0;
    const std::uint64_t seeds = test::few_or_all(4U, 20U);
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        std::vector<scenario::Move> moves = moves_of(harness::resolve(drawn, seed));
        const harness::Outcome with = run_with(moves, seed);
        std::erase_if(moves, [](const scenario::Move& one) { return is_what_if(one.kind); });
        const harness::Outcome without = run_with(moves, seed);
        CHECK(harness::judge({}, with).as_expected());
        CHECK(with.digest == without.digest);
        CHECK(with.steps == without.steps);
        runs_with_futures += waits_judged(with) > waits_judged(without) ? 1 : 0;
    }
    CHECK(runs_with_futures * 2 > seeds);
}

}  // namespace lockstep::adversary::what_if_tests
