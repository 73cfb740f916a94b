// lockstep::Client against real servers. client_test.py starts them, and runs one case at a time.
#include "serve/client/client.hpp"
#include "tests/serve/client_support.hpp"
#include "tests/support/catch.hpp"
#include "tests/testing/contract.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace lockstep::test::real_client {
namespace {

using namespace std::chrono_literals;

void await_stop(const Lock& lock) {
    std::promise<void> told;
    const std::stop_callback on_stop(lock.stop_token(), [&] { told.set_value(); });
    REQUIRE(told.get_future().wait_for(30s) == std::future_status::ready);
    CHECK(!lock.held());
}

}  // namespace

TEST_CASE("threads") {
    Client one;
    Client two;
    std::atomic<int> inside = 0;
    std::atomic<int> faults = 0;
    std::atomic<Token> last = 0;
    std::vector<std::jthread> threads;
    for (Client* client : {&one, &one, &one, &two, &two})
        threads.emplace_back([&, client] {
            for (int turn = 0; turn < 20; ++turn) {
                (void)client->acquire("b", 1ms);
                const Lock lock = got(client->acquire("a"));
                if (++inside != 1 || last.exchange(lock.token()) >= lock.token()) ++faults;
                if (got(client->observe("a")).token != lock.token()) ++faults;
                --inside;
            }
        });
    threads.clear();
    CHECK(faults == 0);
}

TEST_CASE("contract") {
    std::recursive_mutex mutex;
    contract::Record record;
    std::set<std::string> checked;
    std::set<std::string> broken;
    const auto work = [&](const std::string& name) {
        Client client({.overtime = 300ms});
        const contract::Rig rig{client,
                                [&](const char* promise, bool holds) {
                                    const std::scoped_lock guard(mutex);
                                    (holds ? checked : broken).insert(promise);
                                },
                                [](auto time) { std::this_thread::sleep_for(time); },
                                [&](const auto& use) {
                                    const std::scoped_lock guard(mutex);
                                    use(record);
                                }};
        contract::check_names(rig);
        Token observed = no_token;
        for (int turn = 0; turn < 8; ++turn)
            contract::take_turn(rig, name + std::to_string(turn), observed);
    };
    {
        const std::jthread one(work, "one");
        const std::jthread two(work, "two");
    }
    CHECK(broken == std::set<std::string>());
    CHECK(checked.contains("an observer never goes back"));
    CHECK(checked.contains("a holder is the latest"));
}

TEST_CASE("all servers hang") {
    Client client({.lease = 2s, .overtime = 300ms});
    const Lock lock = got(client.acquire("a"));
    have("pause all");
    std::this_thread::sleep_for(1800ms);
    CHECK(!lock.held());
    await_stop(lock);
    CHECK(!client.acquire("b", 0s));
    CHECK(!client.observe("a", no_token, 0s));
    have("resume all");
    // The lost lock has not been released.
    CHECK(got(client.acquire("a", 30s)).token() > lock.token());
    CHECK(!lock.held());
}

TEST_CASE("a waiter's server hangs") {
    Client holder({.lease = 6s});
    Client first({.lease = 6s, .name = "first"});
    Lock lock = got(holder.acquire("a"));
    auto wait = waiting(first);
    have("see waiters first");
    have("queue second");
    have("pause 0");
    std::this_thread::sleep_for(6s);
    have("resume all");
    have("see waiters first second");
    CHECK(lock.held());
    lock.release();
    CHECK(got(wait.get()).held());
}

TEST_CASE("cancel") {
    Client holder;
    Client other({.name = "other"});
    const bool has_more = GENERATE(false, true);
    const auto more = has_more ? other.acquire("b") : std::nullopt;
    Lock lock = got(holder.acquire("a"));
    CHECK(!holder.acquire("a", 0s));
    CHECK(!other.acquire("a", 50ms));
    const auto cancel = std::make_unique<std::stop_source>();
    auto wait = waiting(other, cancel->get_token());
    have("see waiters other");
    cancel->request_stop();
    CHECK(!wait.get());
    have("see waiters");
    lock.release();
    CHECK(got(holder.observe("a", lock.token())).token == no_token);
    CHECK((more && more->held()) == has_more);
}

TEST_CASE("a revoked lock among many") {
    Client client({.lease = 4s});
    std::vector<Lock> locks;
    while (locks.size() < 100) locks.push_back(got(client.acquire(std::to_string(locks.size()))));
    have("revoke 7");
    await_stop(locks[7]);
    CHECK(locks[8].held());
    CHECK(!locks[8].stop_token().stop_requested());
}

TEST_CASE("election") {
    Client observer;
    std::optional<Client> one(std::in_place, ClientOptions{.name = "one"});
    const Lock first = got(one->campaign("a", "höst 1+&=%"));
    const Leader seen = got(observer.observe("a"));
    CHECK((seen.token == first.token() && seen.name == "one" && seen.value == "höst 1+&=%"));
    CHECK(got(observer.observe("a", seen.token, 20ms)).token == seen.token);
    std::jthread([&](const std::stop_token& stop) {
        (void)observer.observe("a", seen.token, no_limit, stop);
    }).request_stop();
    one.reset();
    await_stop(first);
    CHECK(got(observer.observe("a", seen.token)).token == no_token);
}

TEST_CASE("a callback ends its client") {
    std::promise<void> ended;
    std::optional<Client> client(std::in_place, ClientOptions{.lease = 2s});
    const Lock lock = got(client->acquire("a"));
    const std::stop_callback on_loss(lock.stop_token(), [&] {
        client.reset();
        ended.set_value();
    });
    have("revoke a");
    CHECK(ended.get_future().wait_for(30s) == std::future_status::ready);
}

TEST_CASE("mistakes") {
    CHECK_THROWS_AS(Client({.servers = "ftp://a"}), ClientError);
    CHECK_THROWS_AS(Client({.lease = 0s}), ClientError);
    CHECK_THROWS_AS(Client({.lease = 2h}).acquire("a"), ClientError);
    Client client;
    const Lock lock = got(client.acquire("a"));
    CHECK_THROWS_AS(client.acquire(""), ClientError);
    CHECK_THROWS_AS(client.acquire("a\nb"), ClientError);
    CHECK_THROWS_AS(client.observe("a\nb"), ClientError);
    CHECK_THROWS_AS(client.campaign("b", std::string(1'025, 'x')), ClientError);
    CHECK_THROWS_AS(client.campaign("b", "\xff"), ClientError);
    CHECK(lock.held());
}

}  // namespace lockstep::test::real_client
