#include "tools/gate/turns.hpp"

#include "tests/support/catch.hpp"

#include <algorithm>
#include <array>
#include <chrono>

namespace lockstep::test::gate_turns {
namespace {

using namespace std::chrono_literals;
using harness::AdversaryUse;

TEST_CASE("gate: adversaries get equal time, which delays their required runs by at most 10%") {
    constexpr std::array costs{28ms, 21ms, 4ms, 4ms};
    constexpr std::uint64_t required = 1'000;
    std::array<AdversaryUse, costs.size()> uses{};
    std::chrono::microseconds all{0};
    const auto take_turn = [&] {
        const auto [next, most] = harness::next_adversary(uses, required);
        const auto runs = std::min<std::uint64_t>(most, 1s / costs.at(next));
        REQUIRE(runs > 0);
        uses.at(next).runs += runs;
        uses.at(next).time += costs.at(next) * runs;
        all += costs.at(next) * runs;
    };
    while (std::ranges::min(uses, {}, &AdversaryUse::runs).runs < required) take_turn();
    CHECK(all <= 57'000ms * 11 / 10 + 1ms);
    while (all < 200s) take_turn();
    const auto [least, most] = std::ranges::minmax(uses, {}, &AdversaryUse::time);
    CHECK(most.time - least.time <= 1s);
}

TEST_CASE("gate: further seeds of a scenario that draws nothing wait for all other work") {
    using harness::Lane;
    using enum harness::Turns::Work;
    harness::Turns turns(0s);
    turns.took(Lane::Swarms, {None, Optional, Last}, 1h);
    CHECK(turns.next({None, Optional, Last}) == Lane::Swarms);
    CHECK(turns.next({None, Optional, Optional}) == Lane::Fixed);
    CHECK(turns.next({None, None, Last}) == Lane::Fixed);
}

}  // namespace
}  // namespace lockstep::test::gate_turns
