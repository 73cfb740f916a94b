#include "tools/adversary/queue_order.hpp"

#include "tests/support/catch.hpp"

#include <string>
#include <vector>

namespace lockstep::test::queue_order {
namespace {

/// Each letter is a waiter. Returns the evidence and the facts, or "" if the order is kept.
std::string objection(const std::string& before, const std::string& after, char served = 0) {
    try {
        adversary::check_queue_order("job", std::vector(before.begin(), before.end()),
                                     std::vector(after.begin(), after.end()),
                                     served == 0 ? nullptr : &served,
                                     [](char name) { return std::string(1, name); });
    } catch (const adversary::Broken& broken) {
        return std::string(broken.what()) + ". " + broken.clue.facts;
    }
    return "";
}

TEST_CASE("queue-order: waiters may leave, join at the end, and be served from the front") {
    CHECK(objection("abc", "acd").empty());
    CHECK(objection("abc", "bc", 'a').empty());
    CHECK(objection("abc", "c", 'b').empty());
    CHECK(objection("", "", 'x').empty());
}

TEST_CASE("queue-order: an objection names both waiters and their places") {
    CHECK(objection("abcd", "adc") ==
          "d overtakes c in the queue of job. In the queue, d had place 4, and now has place 2; c "
          "had place 3, and now has place 3.");
    CHECK(objection("ab", "a", 'b') ==
          "b overtakes a in the queue of job. In the queue, b had place 2, and now holds the lock; "
          "a had place 1, and now has place 1.");
    CHECK(objection("a", "xa").starts_with(
        "x overtakes a in the queue of job. In the queue, x had no place"));
    CHECK(objection("a", "a", 'x').starts_with("x overtakes a"));
}

}  // namespace
}  // namespace lockstep::test::queue_order
