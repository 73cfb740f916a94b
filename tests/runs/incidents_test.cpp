// Public incidents (scenarios/incidents): NAME breaks its promise, and NAME-repaired holds under
// the same faults.
#include "harness/catalogue.hpp"
#include "harness/judge.hpp"
#include "harness/run.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/places.hpp"

#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::harness {
namespace {

constexpr std::string_view repaired = "-repaired";

std::vector<std::string> names(bool of_repairs) {
    std::vector<std::string> all;
    for (const CatalogueFile& file : embedded_files("incidents"))
        if (file.name.ends_with(repaired) == of_repairs) all.emplace_back(file.name);
    return all;
}

scenario::Scenario loaded(const std::string& name) {
    auto scenario = load_scenario(name, {});
    if (!scenario) FAIL(error_text(scenario.error()));
    return std::move(scenario).value();
}

/// Runs the scenario. Fails if a promise breaks that the scenario does not name.
Judgement judged(const scenario::Scenario& scenario, std::uint64_t seed) {
    const Outcome outcome = run(scenario, seed);
    Judgement judgement = judge(demands_of(scenario, seed).value(), outcome);
    INFO(scenario.name << " seed " << seed << " " << outcome.end_detail);
    for (const properties::PropertyId id : judgement.unexpected)
        UNSCOPED_INFO(outcome.reports[static_cast<std::size_t>(id)].first->evidence);
    CHECK(judgement.as_expected());
    return judgement;
}

}  // namespace

TEST_CASE("incidents: each has a repair, and both have the same faults") {
    REQUIRE(!names(false).empty());
    CHECK(names(false).size() == names(true).size());
    for (const std::string& name : names(false)) {
        INFO(name);
        const scenario::Scenario broken = loaded(name);
        const scenario::Scenario repair = loaded(name + std::string(repaired));
        CHECK(!broken.expect.empty());
        CHECK(repair.expect.empty());
        CHECK(broken.faults == repair.faults);
        CHECK(broken.story.size() > 100);
        CHECK(repair.story.size() > 100);
    }
}

TEST_CASE("incidents: the documentation lists each") {
    std::ifstream page(std::string(places::source_dir) + "/scenarios/incidents/README.md");
    const std::string text{std::istreambuf_iterator<char>(page), {}};
    for (const std::string& name : names(false)) {
        INFO(name);
        CHECK(text.contains("`" + name + "`"));
    }
}

TEST_CASE("incidents: with the default seed, each breaks every promise that it names") {
    for (const std::string& name : names(false)) {
        const scenario::Scenario scenario = loaded(name);
        INFO(name);
        CHECK(judged(scenario, 1).as_intended.size() ==
              demands_of(scenario, 1).value().violated.size());
    }
}

TEST_CASE("incidents: each repair holds") {
    for (const std::string& name : names(true)) {
        const scenario::Scenario scenario = loaded(name);
        for (std::uint64_t seed = 1; seed <= test::few_or_all(1U, 5U); ++seed)
            judged(scenario, seed);
    }
}

}  // namespace lockstep::harness
