// A user's tests, each with an ordinary slip in its worker. They use explore() if EXPLORE is set.
#include "tests/support/catch.hpp"
#include "tools/testing/testing.hpp"

#include <array>
#include <cstdlib>
#include <memory>

namespace lockstep::test::slips {
namespace {

using namespace std::chrono_literals;

void with(const std::function<void(Worker&, Lock&)>& slip) {
    const auto test = Test().workers(3, [=](Worker& me) {
        auto lock = me.locks().acquire("account");
        if (!lock) return;
        auto balance = me.store().read("balance", lock->token());
        me.sleep(200ms);
        slip(me, *lock);
        if (balance) me.store().write("balance", *balance + 1, lock->token());
    });
    const bool explores = std::getenv("EXPLORE") != nullptr;
    CHECK_THAT(explores ? test.explore(60) : test.verify({.faults = 1, .random_runs = 300}),
               MutualExclusion() && NoLostUpdate());
}

struct Transaction {
    explicit Transaction(Worker& worker) : me(worker) {}
    ~Transaction() { me.store().overwrite(*key, 0); }
    Transaction(const Transaction&) = delete;
    Transaction& operator=(const Transaction&) = delete;
    Worker& me;
    std::unique_ptr<std::string> key = std::make_unique<std::string>("open-" + me.name());
};

}  // namespace

TEST_CASE("right") {
    with([](Worker&, Lock&) {});
}
TEST_CASE("guard") {
    with([](Worker& me, Lock&) { const Transaction open(me); });
}
TEST_CASE("call in an assertion") {
    with([](Worker& me, Lock& lock) { REQUIRE(me.store().read("balance", lock.token()) != -1); });
}
TEST_CASE("not judged") {
    with([](Worker& me, Lock& lock) {
        if (!me.store().overwrite("owner", 1, lock.token())) return;
        for (int mail = 0; mail < 2; ++mail) me.call("mail " + me.new_id());
    });
}
TEST_CASE("check") {
    with([](Worker&, Lock& lock) {
        CHECK(lock.held());
        CHECK(lock.token() != no_token);
    });
}
TEST_CASE("require") {
    with([](Worker&, Lock& lock) { REQUIRE(lock.held()); });
}
TEST_CASE("stack") {
    with([](Worker& me, Lock&) {
        std::array<char, 1 << 20> large{};
        me.note(large.data());
    });
}
TEST_CASE("spin") {
    with([](Worker&, Lock& lock) {
        for (const std::stop_token stop = lock.stop_token(); !stop.stop_requested();) {
        }
    });
}
TEST_CASE("freed") {
    with([](Worker& me, Lock& lock) {
        const std::string* text = std::make_unique<std::string>("gone").get();
        if (!lock.held()) me.check("is read", text->front() != 0);  // NOLINT(clang-analyzer-*)
    });
}

}  // namespace lockstep::test::slips
