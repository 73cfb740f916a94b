// Like slips.cpp, with GoogleTest.
#include <gtest/gtest.h>
// Lockstep comes after the test framework.
#include "tools/testing/testing.hpp"

#include <cstdlib>

TEST(Worker, Asserts) {
    const auto test = lockstep::Test().workers(3, [](lockstep::Worker& me) {
        auto lock = me.locks().acquire("account");
        if (!lock) return;
        me.sleep(std::chrono::milliseconds(200));
        ASSERT_TRUE(lock->held());
    });
    const auto runs = std::getenv("EXPLORE") != nullptr ? test.explore(20) : test.verify();
    const auto result = runs.check(lockstep::NoViolation());
    EXPECT_TRUE(result) << result;
}
