// lockstep::Client in processes that fork, exit or run out of files, and on networks that
// misbehave. client_trouble_test.py starts the servers, and runs one case at a time.
#include "serve/client/client.hpp"
#include "support/posix/descriptor.hpp"
#include "tests/serve/client_support.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <functional>
#include <memory>
#include <openssl/ssl.h>
#include <string>
#include <sys/resource.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>
#include <vector>

namespace lockstep::test::real_client {
namespace {

using namespace std::chrono_literals;
using Outcome = Client::Outcome;

/// Runs `work` in a child, whose exit code it returns.
int in_child(const std::function<bool()>& work) {
    const pid_t child = fork();
    if (child == 0) {
        alarm(20);
        _exit(work() ? 0 : 1);
    }
    int status = -1;
    waitpid(child, &status, 0);
    return status;
}

/// The sockets that a started program would inherit.
std::ptrdiff_t inheritable_sockets() {
    return std::ranges::count_if(
        std::filesystem::directory_iterator("/proc/self/fd"), [](const auto& entry) {
            const int descriptor = std::stoi(entry.path().filename().string());
            return entry.is_socket() && (fcntl(descriptor, F_GETFD) & FD_CLOEXEC) == 0;
        });
}

void limit_files(rlim_t most) {
    rlimit files{};
    REQUIRE(getrlimit(RLIMIT_NOFILE, &files) == 0);
    files.rlim_cur = most;
    REQUIRE(setrlimit(RLIMIT_NOFILE, &files) == 0);
}

bool comes_true(const std::function<bool()>& condition) {
    for (int tries = 0; tries < 3'000 && !condition(); ++tries) std::this_thread::sleep_for(20ms);
    return condition();
}

/// It exists before OpenSSL starts, so it is destroyed after OpenSSL's own handler would run.
struct Globals {
    std::unique_ptr<Client> client;
    std::optional<Lock> lock;
} globals;  // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

}  // namespace

TEST_CASE("a child holds nothing, and releases nothing") {
    auto client = std::make_unique<Client>();
    Lock lock = got(client->acquire("a"));
    CHECK(got(client->observe("a")).token == lock.token());
    CHECK(in_child([&] {
              const bool was_held = lock.held();
              bool refused = false;
              try {
                  (void)client->acquire("b");
              } catch (const ClientError&) {
                  refused = true;
              }
              lock.release();
              client.reset();
              return !was_held && refused;
          }) == 0);
    CHECK(lock.held());
    CHECK(Client().attempt("a", 0s).outcome == Outcome::Busy);
}

TEST_CASE("a child can make a client of its own") {
    Client client;
    const Lock lock = got(client.acquire("a"));
    CHECK(in_child([] {
              Client own;
              return own.attempt("a", 0s).outcome == Outcome::Busy && own.acquire("b", 0s);
          }) == 0);
}

TEST_CASE("other processes keep no wait alive") {
    const std::ptrdiff_t before = inheritable_sockets();
    Client holder;
    Client client({.name = "client"});
    Lock lock = got(holder.acquire("a"));
    const Lock other = got(client.acquire("b"));
    const auto cancel = std::make_unique<std::stop_source>();
    auto wait = waiting(client, cancel->get_token());
    have("see waiters client");
    CHECK(inheritable_sockets() == before);
    const pid_t child = fork();
    if (child == 0) _exit(static_cast<int>(sleep(20)));
    cancel->request_stop();
    CHECK(!wait.get());
    std::this_thread::sleep_for(4s);  // a server whose call is still open queues it again
    const Token token = lock.token();
    lock.release();
    CHECK(got(holder.observe("a", token)).token == no_token);
    kill(child, SIGKILL);
    waitpid(child, nullptr, 0);
}

TEST_CASE("a global client") {
    globals.client = std::make_unique<Client>(ClientOptions{.lease = 600s});
    globals.lock = got(globals.client->acquire("a"));
    have("restart 0");
}

TEST_CASE("a global client after the application's own OpenSSL") {
    REQUIRE(OPENSSL_init_ssl(0, nullptr) == 1);
    globals.client = std::make_unique<Client>(ClientOptions{.lease = 600s});
    globals.lock = got(globals.client->acquire("a"));
    have("restart 0");
}

TEST_CASE("dead connections") {
    Client rival;
    Client client({.lease = 4s});
    const Lock lock = got(client.acquire("a"));
    std::vector<Lock> taken;
    std::vector<std::jthread> threads;
    for (const char* name : {"b", "c", "d", "e"}) {
        taken.push_back(got(rival.acquire(name)));
        threads.emplace_back([&client, name] { (void)client.acquire(name, 300ms); });
    }
    threads.clear();
    have("forget connections");
    CHECK(client.attempt("free", 0s).outcome == Outcome::Granted);
    std::this_thread::sleep_for(5s);
    CHECK(lock.held());
}

TEST_CASE("slow answers") {
    Client client;
    const Lock lock = got(client.acquire("a"));
    have("delay 0.7");
    for (const char* name : {"b", "c", "d"}) CHECK(client.acquire(name, 0s));
    have("delay 2.5");
    CHECK(client.attempt("e", 0s).outcome == Outcome::NoAnswer);
    std::this_thread::sleep_for(9s);
    CHECK(lock.held());
}

TEST_CASE("a certificate is replaced during a wait") {
    Client holder;
    Client client({.lease = 3s, .name = "client"});
    Lock lock = got(holder.acquire("a"));
    auto wait = waiting(client);
    have("see waiters client");
    have("replace key");
    have("restart 0");
    std::this_thread::sleep_for(1s);
    have("replace certificate");
    lock.release();
    CHECK(got(wait.get()).held());
}

TEST_CASE("all servers are replaced") {
    Client client({.lease = 4s});
    Client observer({.lease = 4s});
    Client fixed({.lease = 4s, .fixed_servers = true});
    Lock lock = got(client.acquire("a"));
    const Lock left_behind = got(fixed.acquire("b"));
    const Token token = lock.token();
    auto next = std::async(std::launch::async, [&] { return observer.observe("a", token, 60s); });
    have("replace servers");
    CHECK(comes_true([&] { return !left_behind.held(); }));
    CHECK(lock.held());
    lock.release();
    CHECK(got(next.get()).token == no_token);
    CHECK(observer.acquire("a", 5s));
}

TEST_CASE("a thread that waits for its own lock is warned") {
    std::atomic<int> warnings = 0;
    Client client({.warn = [&](const std::string& text) {
        if (text.contains("not re-entrant")) ++warnings;
    }});
    const Lock lock = got(client.acquire("a"));
    std::jthread([&] { (void)client.acquire("a", 10ms); }).join();
    CHECK(client.attempt("a", 10ms).outcome == Outcome::Busy);
    CHECK(comes_true([&] { return warnings > 0; }));
    CHECK(warnings == 1);
}

/// LOCKSTEP_CROWD_SECONDS says for how long.
TEST_CASE("a crowd") {
    limit_files(1'024);
    Client rival({.lease = 600s});
    Client client({.name = "client"});
    std::vector<Lock> locks;
    std::vector<Lock> taken;
    while (locks.size() < 1'000) locks.push_back(got(client.acquire(std::to_string(locks.size()))));
    std::atomic<int> served = 0;
    std::atomic<int> refused = 0;
    std::vector<std::jthread> threads;
    const auto start = [&](const std::function<bool(const std::stop_token&)>& call) {
        threads.emplace_back([&, call](const std::stop_token& stop) {
            try {
                served += call(stop) ? 1 : 0;
            } catch (const ClientError& error) {
                refused += std::string(error.what()).contains("ulimit -n") ? 1 : 0;
            }
        });
    };
    while (taken.size() < 200)
        taken.push_back(got(rival.acquire("w" + std::to_string(taken.size()))));
    for (std::size_t place = 0; place < taken.size(); ++place) {
        const std::string name = "w" + std::to_string(place);
        start([&, name](const auto& stop) {
            return client.acquire(name, no_limit, stop).has_value();
        });
        start([&, name, seen = taken[place].token()](const auto& stop) {
            return client.observe(name, seen, no_limit, stop).has_value();
        });
    }
    const char* const seconds = secure_getenv("LOCKSTEP_CROWD_SECONDS");
    const std::chrono::seconds half(std::stoi(seconds == nullptr ? "16" : seconds) / 2);
    std::this_thread::sleep_for(half);
    have("kill leader");
    std::this_thread::sleep_for(half);
    CHECK(refused == 0);

    for (int more = 0; more < 200; ++more)
        start([&](const auto& stop) {
            return client.observe("none", no_token, no_limit, stop).has_value();
        });
    CHECK(comes_true([&] { return refused == 600 - 512; }));
    taken.clear();
    CHECK(comes_true([&] { return served == 400; }));
    CHECK(std::ranges::all_of(locks, &Lock::held));
}

TEST_CASE("the application takes all descriptors") {
    Client client({.lease = 2s});
    const Lock lock = got(client.acquire("a"));
    limit_files(64);
    std::vector<posix::Descriptor> hoard;
    while (hoard.emplace_back(fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)).get() >= 0) {
    }
    const std::jthread other([&](const std::stop_token& stop) {
        (void)client.observe("a", lock.token(), no_limit, stop);
    });
    std::this_thread::sleep_for(3s);
    CHECK(lock.held());
}

}  // namespace lockstep::test::real_client
