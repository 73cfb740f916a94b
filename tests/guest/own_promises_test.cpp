// A service names promises of its own (Reporter::check).
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tests/guest/post.hpp"
#include "tests/support/catch.hpp"
#include "tools/repro/fingerprint.hpp"
#include "tools/repro/narrator.hpp"

#include <algorithm>
#include <cstddef>
#include <string>

namespace lockstep::test::own_promises {
namespace {

scenario::Scenario post_with(const std::string& setting) {
    post::add();
    const std::string text =
        "service = 'post'\n[cluster]\nservers = 1\nclients = 4\n[run]\n"
        "faults_for = '10s'\n[service_settings]\n" +
        setting;
    return scenario::parse_scenario(text, "post.toml", {"raft", harness::check_service}).value();
}

const properties::Report& own_report(const harness::Outcome& outcome) {
    return outcome.reports.at(static_cast<std::size_t>(properties::PropertyId::Own1));
}

properties::Violation violation_in(const harness::Outcome& outcome) {
    return own_report(outcome).first.value_or(properties::Violation{});
}

std::string fingerprint_with(const std::string& setting) {
    const harness::Outcome outcome = harness::run(post_with(setting), 1);
    REQUIRE(outcome.end == harness::End::Finished);
    REQUIRE(own_report(outcome).verdict == properties::Verdict::Violated);
    const repro::Fingerprint found = repro::fingerprint_of(outcome, violation_in(outcome));
    CHECK(repro::parse_fingerprint(to_string(found)) == found);
    return to_string(found);
}

}  // namespace

TEST_CASE("guest: its own promises hold, or are violations with their names") {
    const harness::Outcome sound = harness::run(post_with(""), 1);
    CHECK(own_report(sound).verdict == properties::Verdict::Held);
    CHECK(own_report(sound).checks > 2);
    CHECK(fingerprint_with("twice = true") == "OWN-1/one-holder-v2");
    CHECK(fingerprint_with("backwards = true") == "OWN-1/tokens-count-up");
}

TEST_CASE("guest: one broken promise hides no other") {
    const scenario::Scenario scenario = post_with("twice = true\nbackwards = true");
    const harness::Outcome outcome = harness::run(scenario, 1, {.keep_log = true});
    for (const char* kind : {"one-holder-v2", "tokens-count-up"}) {
        const repro::Fingerprint why{properties::PropertyId::Own1, kind};
        REQUIRE(std::ranges::count(repro::fingerprints(outcome), why) == 1);
        const repro::Explanation told =
            repro::explain(outcome, harness::resolve(scenario, 1), *violation_of(outcome, why));
        CHECK_THAT(told.story.back().text, Catch::Contains(kind));
    }
}

TEST_CASE("guest: the story of its own promise ends with the objection") {
    const scenario::Scenario scenario = post_with("twice = true");
    const harness::Outcome outcome =
        harness::run(scenario, 1, {.keep_log = true, .keep_messages = true});
    CHECK(outcome.digest == harness::run(scenario, 1).digest);
    REQUIRE(own_report(outcome).first);
    const repro::Explanation why =
        repro::explain(outcome, harness::resolve(scenario, 1), violation_in(outcome));
    CHECK(why.harm == "n1 notices a breach of the promise one-holder-v2: lock 1 has a holder");
    CHECK(why.looks_like.empty());
    REQUIRE(why.story.size() > 2);
    CHECK(why.story.back().text.ends_with("one-holder-v2: lock 1 has a holder"));
    CHECK(why.story.back().decisive);
}

}  // namespace lockstep::test::own_promises
