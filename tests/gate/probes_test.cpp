// Tests how the gate lists and counts probes. upgrades_test.py adds probes to a real change.
#include "tools/gate/probes.hpp"

#include "core/base/probe.hpp"
#include "harness/catalogue.hpp"
#include "tests/cli/program.hpp"
#include "tools/gate/gate_runs.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::test::gate_probes {
namespace {

using harness::ExitCode;
using harness::Probe;
using Texts = std::vector<std::string>;

[[maybe_unused]] inline void never_called() {
    LOCKSTEP_SOMETIMES(true, "test: in a function that nobody calls");
}

template <class Number>
constexpr Number same(Number number) {
    LOCKSTEP_SOMETIMES(number > 1, "test: in a template");
    return number;
}
static_assert(same(2) == 2);

Texts texts_of(const gate::ProbeWatch& watch) {
    Texts texts;
    for (const std::size_t place : watch.reached())
        texts.push_back(harness::declared_probes().at(place).text);
    return texts;
}

/// Returns the report of a gate that passes, and takes it for one of the default scenarios.
gate::GateReport passed_gate() {
    gate::GatePlan plan;
    plan.scenarios = {harness::load_scenario("calm", {}).value()};
    plan.repeats = {{"calm", {}}};
    plan.corpus = 1;
    plan.seeds = plan.min_seeds = plan.twice_ppm = 0;
    auto report = gate::run_corpus_and_fresh(plan, std::chrono::steady_clock::now(), {});
    report.all.whole_catalogue = true;
    return report;
}

TEST_CASE("probes: the list has each probe once, even if it never runs") {
    const std::vector<Probe>& all = harness::declared_probes();
    CHECK(std::ranges::count(all, "test: in a function that nobody calls", &Probe::text) == 1);
    CHECK(std::ranges::count(all, "test: in a template", &Probe::text) == 1);
}

TEST_CASE("probes: a watch notes the true conditions of its own time") {
    same(2);
    const gate::ProbeWatch watch;
    same(1);
    CHECK(texts_of(watch).empty());
    same(2L);
    same(3);
    CHECK(texts_of(watch) == Texts{"test: in a template"});
}

TEST_CASE("probes: the gate counts each run once, in any worker, and also the adversary's") {
    const auto runs = [](const std::string& arguments, const std::string& text) {
        const program::Folder folder;
        folder.lockstep_says("gate --corpus 0 --twice 100% --jobs 2 --json g.json " + arguments);
        const auto report = nlohmann::json::parse(folder.read("g.json"));
        for (const auto& probe : report.at("probes"))
            if (probe.at("text") == text) return probe.at("runs").get<int>();
        return -1;
    };
    const std::string refusal = "the store refuses a former holder's write";
    CHECK(runs("pause-between-check-and-write --seeds 5", refusal) == 5);
    CHECK(runs("calm --seeds 2", refusal) == 0);
    CHECK(runs("adversary-raft --seeds 30", "a server refuses a second vote in one term") > 0);
}

TEST_CASE("probes: only a new probe that the default gate misses makes it inconclusive") {
    gate::GateReport report = passed_gate();
    report.probes = {{"core/a.cpp", 3, "old"}, {"core/a.cpp", 8, "new", 7}};
    const auto code = [&] { return exit_code(gate::verdict_of(report)); };
    const auto says = [&](const std::string& text) {
        return gate::gate_result_text(report, {.paint = {}, .verbose = true}).contains(text);
    };
    gate::mark_new_probes(report.probes, {{"core/a.cpp", 7, 8, "new"}});
    CHECK(code() == ExitCode::AsExpected);
    CHECK(says("no run reached \"old\" (core/a.cpp:3)"));
    CHECK(says("7 runs reached the new probe \"new\" (core/a.cpp:8)"));

    gate::mark_new_probes(report.probes, {{"core/b.cpp", 3, 3, "never compiled"}});
    CHECK(code() == ExitCode::Inconclusive);
    CHECK(says("INCONCLUSIVE  no run reached the new probe \"never compiled\""));

    SECTION("named scenarios need not reach it") {
        report.all.whole_catalogue = false;
        CHECK(code() == ExitCode::AsExpected);
        CHECK(says("no run reached the new probe"));
        CHECK_FALSE(says("\"old\""));
    }
    SECTION("missing runs might have reached it") {
        report.corpus_seeds = 2;
        CHECK(code() == ExitCode::Undecided);
        CHECK_FALSE(says("INCONCLUSIVE"));
    }
}

TEST_CASE("probes: the required runs reach each probe at least ten times", "[long]") {
    // No scenario gets more runs here than the default gate needs to pass.
    const program::Folder folder;
    const auto gate = folder.lockstep_says(
        "gate --corpus 2 --seeds 1 --swarm-seeds 25 --adversary-seeds 990 --twice 0 --budget 1h "
        "--base probes --json g.json");
    INFO(gate.out);
    REQUIRE(gate.code == 0);
    const auto probes = nlohmann::json::parse(folder.read("g.json")).at("probes");
    CHECK(probes.size() >= 20);
    for (const auto& probe : probes) {
        INFO(probe.dump());
        CHECK(probe.at("runs").get<std::uint64_t>() >= 10);
    }
}

}  // namespace
}  // namespace lockstep::test::gate_probes
