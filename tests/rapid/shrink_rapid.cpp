#include "harness/services.hpp"
#include "scenarios/format/pinned_check.hpp"
#include "tests/rapid/scenarios.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/rapid.hpp"
#include "tools/repro/shrink/shrink.hpp"
#include "tools/repro/shrink/simpler.hpp"

#include <algorithm>
#include <cstdlib>

namespace lockstep::scenario {

void showValue(const Scenario& scenario, std::ostream& out) {
    out << scenario.cluster.servers << " servers, " << scenario.cluster.clients << " clients, "
        << scenario.faults.size() << " faults";
}

}  // namespace lockstep::scenario

namespace lockstep::test::shrinking {
namespace {

using repro::Fingerprint;
using scenario::Scenario;

bool fails(const Scenario& scenario, std::uint64_t seed, const Fingerprint& why) {
    const auto found = repro::fingerprints(harness::run(scenario, seed));
    return std::ranges::contains(found, why);
}

}  // namespace

TEST_CASE("shrink: what is simpler is another scenario that can be run, and the chain ends") {
    check_property(
        "simpler scenarios",
        [] {
            Scenario at = *rapid::scenarios();
            at = scenario::pinned(at, harness::resolve(at, *rc::gen::arbitrary<std::uint64_t>()));
            // Whichever candidate is taken, there are no more some day.
            for (int taken = 0;; ++taken) {
                RC_ASSERT(taken < 5'000);
                const auto candidates = repro::simpler(at);
                // A seed can draw what only a repro may have, such as a fault at the very end.
                const auto check = scenario::check(at) ? scenario::check : scenario::check_pinned;
                for (const auto& candidate : candidates) {
                    RC_ASSERT(!(candidate.scenario == at));
                    RC_ASSERT(check(candidate.scenario).has_value());
                }
                if (candidates.empty()) return;
                at = candidates[*rc::gen::inRange<std::size_t>(0, candidates.size())].scenario;
            }
        },
        at_most_cases(few_or_all(5, 30)));
}

TEST_CASE("shrink: the result fails for the same reason, and nothing can be taken away from it") {
    // Each case is shrunk twice.
    const auto params =
        at_most_cases(std::getenv("LOCKSTEP_LONG_TESTS") == nullptr ? few_or_all(2, 8) : 100);
    const auto property = [] {
        Scenario scenario = *rapid::scenarios();
        // No service answers so quickly: there is something to shrink.
        scenario.run.slack = milliseconds(1);
        const auto seed = *rc::gen::inRange<std::uint64_t>(1, 1'000);
        const auto found = repro::fingerprints(harness::run(scenario, seed));
        RC_PRE(!found.empty());
        const Fingerprint why = found.front();
        repro::ShrinkOptions options;
        options.budget = std::chrono::milliseconds(0);
        const auto shrunk = repro::shrink(scenario, seed, why, options);
        RC_ASSERT(shrunk.minimal);
        RC_ASSERT(fails(shrunk.scenario, shrunk.seed, why));
        RC_ASSERT(shrunk.after.faults <= shrunk.before.faults);
        for (const auto& candidate : repro::simpler(shrunk.scenario))
            if (candidate.removal) RC_ASSERT(!fails(candidate.scenario, shrunk.seed, why));
        const auto again = repro::shrink(scenario, seed, why, options);
        RC_ASSERT(again.scenario == shrunk.scenario);
        RC_ASSERT(again.seed == shrunk.seed);
    };
    check_property("shrunk scenarios", property, params);
}

}  // namespace lockstep::test::shrinking
