// Leader election in Kubernetes and the lock client of DynamoDB: how long others wait, and how much
// clocks may differ. The incidents show the known mistakes and their repairs.
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/scenario_text.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace lockstep::test::watched_lease {
namespace {

using Sets = std::vector<std::string>;

constexpr const char* kubernetes = R"(
service = "kubernetes"
[lease]
ttl = "15s"
)";
constexpr const char* dynamodb = R"(
service = "dynamodb"
[lease]
ttl = "20s"
renew_every = "5s"
)";

/// One client holds the lock for longer than the run has faults.
constexpr const char* basis = R"(
drift_bound = "50%"
[cluster]
servers = 3
clients = 3
[workload]
kind = "election"
hold = "60s"
[run]
faults_for = "60s"
)";

constexpr const char* death = R"(
[[fault]]
kind = "crash-kill"
aim = "holder"
at = "10s..14s"
for = "40s"
)";

constexpr const char* lost_answer = R"(
[[fault]]
kind = "drop-message"
aim = "holder"
peers = ["servers"]
direction = "in"
message = "kv-reply"
at = "10s..14s"
)";

constexpr const char* slow_clock = R"(
[[fault]]
kind = "clock-drift"
aim = "holder"
rate = "-10%"
at = "5s"
for = "55s"
[[fault]]
kind = "cut"
aim = "holder"
peers = ["servers"]
at = "10s..14s"
for = "40s"
)";

std::vector<harness::Outcome> runs(const char* service, const char* faults, const Sets& sets = {}) {
    scenario::Scenario scenario = scenario_from(std::string(service) + basis + faults);
    if (const auto done = scenario::apply_sets(scenario, sets); !done)
        FAIL(scenario::to_string(done.error()));
    std::vector<harness::Outcome> all;
    for (std::uint64_t seed = 1; seed <= few_or_all(10U, 40U); ++seed)
        all.push_back(harness::run(scenario, seed, {.keep_log = true}));
    return all;
}

/// How long nobody held the lock after the first client had died.
Duration gap(const harness::Outcome& outcome) {
    std::optional<sim::SimTime> died;
    for (const harness::LoggedEvent& line : outcome.log) {
        if (const auto* event = std::get_if<sim::WorldEvent>(&line.what))
            if (!died && std::holds_alternative<sim::ProcessStopped>(*event)) died = line.at;
        if (const auto* event = std::get_if<events::Event>(&line.what))
            if (died && std::holds_alternative<events::GrantTold>(*event)) return line.at - *died;
    }
    return Duration::max();
}

std::ptrdiff_t with_two_holders(const std::vector<harness::Outcome>& outcomes) {
    return std::ranges::count_if(outcomes, [](const harness::Outcome& outcome) {
        return outcome.reports[static_cast<std::size_t>(properties::PropertyId::Belief1)].verdict ==
               properties::Verdict::Violated;
    });
}

std::ptrdiff_t with_loss(const std::vector<harness::Outcome>& outcomes) {
    return std::ranges::count_if(outcomes, [](const harness::Outcome& outcome) {
        return std::ranges::any_of(outcome.marks, [](const harness::MarkCount& count) {
            return count.mark == "told-of-loss" && count.reached > 0;
        });
    });
}

}  // namespace

// The last renewal came up to 2 s before the death. A candidate reads the record every 2 to 4.4 s.
TEST_CASE("kubernetes: the lease of a dead leader is taken when it is over, and not earlier") {
    for (const harness::Outcome& outcome : runs(kubernetes, death)) {
        INFO("seed " << outcome.seed);
        CHECK(gap(outcome) > seconds(13));
        CHECK(gap(outcome) < milliseconds(15'000 + 2 * 4'400 + 100));
    }
}

TEST_CASE("dynamodb: the lock of a dead holder is taken when its lease is over, and not earlier") {
    for (const harness::Outcome& outcome : runs(dynamodb, death)) {
        INFO("seed " << outcome.seed);
        CHECK(gap(outcome) > seconds(15));
        CHECK(gap(outcome) < milliseconds(20'000 + 2 * 1'000 + 100));
    }
}

TEST_CASE("kubernetes: a lost answer costs the lease if one request may take the whole deadline") {
    CHECK(with_loss(runs(kubernetes, lost_answer)) == 0);
    CHECK(with_loss(runs(kubernetes, lost_answer, {"service_settings.request_timeout=10s"})) >
          few_or_all(5, 20));
}

// docs/other-locks/compare.md has the whole table.
TEST_CASE("kubernetes: clocks may differ by 15/12, or by 15/10 if the leader looks at its clock") {
    const auto two_holders = [](const char* rate, const char* by_clock) {
        return with_two_holders(runs(kubernetes, slow_clock,
                                     {"fault[1].rate=" + std::string(rate),
                                      "service_settings.stops_by_clock=" + std::string(by_clock)}));
    };
    CHECK(two_holders("-20%", "false") == 0);
    CHECK(two_holders("-33%", "false") > 0);
    CHECK(two_holders("-33%", "true") == 0);
    CHECK(two_holders("-50%", "true") > 0);
}

TEST_CASE("dynamodb: clocks may differ only if the holder stops before its lease is over") {
    const Sets bound{"lease.drift_bound=10%"};
    CHECK(with_two_holders(runs(dynamodb, slow_clock, bound)) > 0);
    CHECK(with_two_holders(runs(dynamodb, slow_clock,
                                {bound[0], "service_settings.session_monitor=true"})) == 0);
}

}  // namespace lockstep::test::watched_lease
