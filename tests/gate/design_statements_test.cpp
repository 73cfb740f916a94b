#include "tools/gate/design_statements.hpp"

#include "harness/catalogue.hpp"
#include "harness/report/export_json.hpp"
#include "properties/facts/design.hpp"
#include "tests/support/catch.hpp"
#include "tools/gate/gate_runs.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <string>
#include <vector>

namespace lockstep::test::gate_design {
namespace {

constexpr properties::Design changed = []() consteval {
    properties::Design design;
    design.waive(properties::Rule::OneChangeAtATime, "joint consensus");
    design.needs_running_clocks("leader leases");
    return design;
}();

TEST_CASE("design: it concerns only runs of Lockstep's own core") {
    std::vector scenarios{harness::load_scenario("calm", {}).value()};
    CHECK(gate::design_statements(scenarios, changed).size() == 2);
    CHECK(gate::design_statements(scenarios, properties::Design()).empty());
    scenarios.front().service = "redis";
    CHECK(gate::design_statements(scenarios, changed).empty());
}

TEST_CASE("design: each report of the gate names it, whatever the result") {
    gate::GatePlan plan;
    plan.scenarios = {harness::load_scenario("calm", {}).value()};
    plan.repeats = {{"calm", {}}};
    plan.corpus = 1;
    plan.seeds = plan.min_seeds = plan.twice_ppm = 0;
    auto report = gate::run_corpus_and_fresh(plan, std::chrono::steady_clock::now(), {});
    report.design = gate::design_statements(plan.scenarios, changed);
    for (const bool interrupted : {false, true}) {
        report.interrupted = interrupted;
        CHECK(gate::verdict_of(report).has_passed() != interrupted);
        for (const std::string& text :
             {gate::gate_result_text(report, {.paint = {}, .verbose = true}),
              gate::gate_markdown(report)})
            for (const char* reason : {"joint consensus", "leader leases"})
                CHECK(text.contains(reason));
        CHECK(nlohmann::json::parse(gate::gate_json(report, {})).at("design") ==
              changed.statements());
    }
}

}  // namespace
}  // namespace lockstep::test::gate_design
