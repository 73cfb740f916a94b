#include "tools/repro/pinpoint.hpp"

#include "harness/catalogue.hpp"
#include "tests/repro/explain_logs.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

namespace lockstep::test::explain {
namespace {

repro::Pinpoint pinpointed(const std::string& name, const std::vector<std::string>& sets,
                           const repro::PinpointPlan& plan) {
    const auto scenario = harness::load_scenario(name, sets).value();
    Outcome outcome = harness::run(scenario, 1, {.keep_log = true, .keep_messages = true});
    const auto first = report_of(outcome, PropertyId::Fence2).first;
    REQUIRE(first.has_value());
    return repro::pinpoint(scenario, outcome, *first, plan, nullptr);
}

TEST_CASE("pinpoint: the chance jumps at the pause of the holder") {
    const unsigned runs = few_or_all(8U, 20U);
    for (const char* name : first_or_all(1, {"fencing-none", "pause-between-check-and-write"})) {
        const auto found = pinpointed(name, {"resource.fencing=none"}, {12, runs, 1});
        INFO(name);
        REQUIRE(found.jump.has_value());
        REQUIRE(*found.jump > 0);
        const auto& before = found.chances[*found.jump - 1];
        const auto& after = found.chances[*found.jump];
        CHECK(before.failed < runs / 4);
        CHECK(after.failed == runs);
        REQUIRE(found.happened.has_value());
        CHECK(contains(found.happened->text, "is paused for"));
        CHECK(found.happened->at > before.from);
        CHECK(found.happened->at <= after.from);
        CHECK(found.chances.back().failed == runs);
        CHECK(contains(repro::pinpoint_text(found, {"n1", "n2", "n3", "worker-a", "worker-b"}),
                       "is paused for"));
    }
}

TEST_CASE("pinpoint: an interrupted search draws no conclusion") {
    repro::Pinpoint cut;
    cut.interrupted = true;
    cut.chances.emplace_back().runs = 10;
    CHECK(contains(repro::pinpoint_text(cut, {}), "Undecided"));
}

TEST_CASE("pinpoint: the number of workers changes nothing") {
    const auto one = pinpointed("fencing-none", {}, {5, 7, 1});
    const auto three = pinpointed("fencing-none", {}, {5, 7, 3});
    CHECK(repro::pinpoint_text(one, {}) == repro::pinpoint_text(three, {}));
}

TEST_CASE("pinpoint: what the scenario alone brings about has no instant") {
    const auto found =
        pinpointed("graceful-stop-drains-too-late", {"resource.fencing=none"}, {4, 10, 1});
    for (const auto& chance : found.chances) CHECK(chance.failed == chance.runs);
    CHECK_FALSE(found.jump.has_value());
    CHECK(contains(repro::pinpoint_text(found, {}),
                   "The failure does not depend on chance: 10 of 10"));
}

TEST_CASE("pinpoint: intervals at 95% are Wilson's") {
    using Interval = std::pair<std::uint64_t, std::uint64_t>;
    // Reference values of the formula, rounded outwards to per mille.
    CHECK(repro::interval_95(0, 100) == Interval{0, 37});
    CHECK(repro::interval_95(50, 100) == Interval{403, 597});
    CHECK(repro::interval_95(100, 100) == Interval{963, 1'000});
    CHECK(repro::interval_95(0, 0) == Interval{0, 1'000});
}

}  // namespace
}  // namespace lockstep::test::explain
