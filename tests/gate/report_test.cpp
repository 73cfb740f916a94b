// What a gate tells of failures whose texts come from anywhere.
#include "harness/catalogue.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/settled.hpp"
#include "tools/gate/gate_runs.hpp"
#include "tools/gate/gate_totals.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <string>
#include <vector>

namespace lockstep::test {
namespace {

bool holds(const std::string& text, const std::string& part) {
    return text.contains(part);
}

/// One failing run, with texts that would be markup, commands or colours elsewhere.
gate::GateReport hostile_report() {
    gate::GateReport report{{}, nothing_settled()};
    report.base = "a|b`c\x1b[31m";
    for (harness::Batch* batch : {&report.corpus, &report.fresh, &report.all}) {
        batch->tallies = {{"one", {}}};
        batch->repeats = {{"one", {}}};
    }
    Outcome outcome = held_outcome(3);
    violate(outcome, PropertyId::Lock1, sim::SimTime{1}, "x");
    report.corpus.tallies[0].add(outcome);
    report.all.tallies[0].add(outcome);
    gate::GateFailure failure;
    failure.seed = 3;
    failure.of_runs = 1;
    failure.why = {PropertyId::Lock1, "a-b"};
    failure.evidence = "<script>|*x*`\x1b[31m\xff::error::y\n::warning::z 100%";
    failure.report = "first\n~~~\n\x1b[31m<b>\n";
    failure.again = "lockstep run one --seed 3";
    report.failures = {failure};
    return report;
}

}  // namespace

TEST_CASE("gate: no evidence is markup in the summary") {
    const std::string text = gate::gate_markdown(hostile_report());
    INFO(text);
    CHECK(holds(text, "&lt;script\\>"));
    CHECK(holds(text, "\\|\\*x\\*\\`"));
    CHECK(!text.contains('\x1b'));
    CHECK(!text.contains('\xff'));
    // The report stands in a block of code, which none of its lines ends.
    CHECK(holds(text, "\n~~~~text\nfirst\n~~~\n"));
    std::size_t fences = 0;
    for (std::size_t at = 0; (at = text.find("\n~~~~", at)) != std::string::npos; ++at) ++fences;
    CHECK(fences == 2);
    CHECK(holds(text, "`LOCK-1/a-b`"));
    CHECK(holds(text, "lockstep run one --seed 3"));
}

TEST_CASE("gate: no evidence is a command of the workflow") {
    const std::string text = gate::gate_annotations(hostile_report());
    INFO(text);
    CHECK(text.starts_with("::error title=LOCK-1/a-b in one (blocks)::"));
    CHECK_FALSE(holds(text, "\n::warning"));
    CHECK(holds(text, "%0A"));
    CHECK(holds(text, "100%25"));
}

TEST_CASE("gate: what a run violates beside its reason passes and blocks with it") {
    gate::GateReport report = hostile_report();
    Outcome outcome = held_outcome(3);
    violate(outcome, PropertyId::Lock1, sim::SimTime{1}, "x");
    violate(outcome, PropertyId::Lin1, sim::SimTime{1}, "x");
    report.all.tallies = {{"one", {}}};
    report.all.tallies[0].add(outcome);
    report.failures[0].also = {PropertyId::Lin1};
    CHECK(holds(gate::gate_junit(report), "failures=\"2\""));
    CHECK(holds(gate::gate_result_text(report, {.paint = {}, .verbose = true}),
                "LOCK-1/a-b; also LIN-1\n"));
    CHECK(holds(gate::gate_markdown(report), "also LIN-1 |"));
    report.failures[0].standing = gate::Standing::PreExisting;
    const std::string passes = gate::gate_junit(report);
    INFO(passes);
    CHECK(exit_code(gate::verdict_of(report)) != harness::ExitCode::Violated);
    CHECK(holds(passes, "failures=\"0\""));
    CHECK(holds(passes, "pre-existing: reported with LOCK-1/a-b, seed 3"));
}

TEST_CASE("gate: what is known is a run's reason only if there is no other") {
    using repro::Fingerprint;
    const Fingerprint a{PropertyId::Lock1, "a"};
    const Fingerprint b{PropertyId::Lock3, "b"};
    const Fingerprint c{PropertyId::Fence1, "c"};
    const gate::KnownFailure known_a{a, "l", "o", 20'260'301, 1};
    const gate::KnownFailure known_b{b, "l", "o", 20'260'301, 1};
    CHECK_FALSE(gate::reason_of({}, {}));
    const auto all = gate::reason_of({c, a, b}, {});
    REQUIRE(all);
    CHECK(all->why == c);
    CHECK(all->also == std::vector<PropertyId>{PropertyId::Lock1, PropertyId::Lock3});
    const auto second = gate::reason_of({a, b, c}, {known_a});
    REQUIRE(second);
    CHECK(second->why == b);
    CHECK(second->also == std::vector<PropertyId>{PropertyId::Fence1});
    const auto none_new = gate::reason_of({b, a}, {known_a, known_b});
    REQUIRE(none_new);
    CHECK(none_new->why == b);
    CHECK(none_new->also.empty());
}

TEST_CASE("gate: after a signal, failures that were not examined do not block") {
    const harness::StopSignals signals;
    REQUIRE(std::raise(SIGINT) == 0);
    gate::GatePlan plan;
    plan.scenarios = {harness::load_scenario("calm", {}).value()};
    plan.repeats = {{"calm", {}}};
    gate::GateReport report = hostile_report();
    report.failures.clear();
    gate::find_reasons(plan, {}, report);
    CHECK(report.failures.empty());
    CHECK(report.not_looked_at == 1);
    CHECK(exit_code(gate::verdict_of(report)) == harness::ExitCode::Undecided);
}

TEST_CASE("gate: a violation has its time, a bad end has none") {
    gate::GateReport report = hostile_report();
    report.failures[0].report.clear();
    report.failures[0].evidence = "so it was";
    CHECK(holds(gate::gate_result_text(report, {.paint = {}, .verbose = true}),
                "      at 0.000: so it was\n"));
    report.failures[0].why.property.reset();
    CHECK(
        holds(gate::gate_result_text(report, {.paint = {}, .verbose = true}), "      so it was\n"));
}

TEST_CASE("gate: after it stopped at a failure, no list of unchecked demands hides that failure") {
    gate::GateReport report = hostile_report();
    report.minimums.push_back({"one", gate::Feat::Fault, "pause", 5});
    REQUIRE(exit_code(gate::verdict_of(report)) == harness::ExitCode::Violated);
    CHECK(holds(gate::gate_result_text(report, {.paint = {}, .verbose = true}), "not checked"));
    report.stopped_at_failure = true;
    CHECK_FALSE(
        holds(gate::gate_result_text(report, {.paint = {}, .verbose = true}), "not checked"));
}

TEST_CASE("gate: lines of the terminal stay within its width") {
    gate::GateReport report = hostile_report();
    for (int i = 0; i < 20; ++i)
        report.minimums.push_back({"a-scenario-of-a-long-name", gate::Feat::Fault, "pause", 5});
    const std::string text =
        gate::gate_result_text(report, {.paint = {}, .width = 80, .verbose = true});
    INFO(text);
    const auto from = text.find("not checked");
    REQUIRE(from != std::string::npos);
    const std::string line = text.substr(from, text.find("FAIL", from) - from);
    std::size_t begin = 0;
    while (begin < line.size()) {
        const std::size_t end = std::min(line.find('\n', begin), line.size());
        CHECK(end - begin <= 80);
        begin = end + 1;
    }
}

TEST_CASE("gate: known failures and statements that never ran are the first warnings") {
    gate::GateReport report = hostile_report();
    report.unused_settings.assign(12, "a key does nothing");
    report.failures[0].standing = gate::Standing::Known;
    report.change.changed.emplace().never_ran.emplace_back().file = "core/a.cpp";
    const std::string text = gate::gate_annotations(report);
    INFO(text);
    CHECK(text.starts_with("::warning title=LOCK-1/a-b in one (known)::"));
    CHECK(text.find("\n::warning file=core/a.cpp,") == text.find('\n'));
    CHECK(holds(text, "a key does nothing"));
}

TEST_CASE("gate: the budget is not said to have ended while much of it is left") {
    using namespace std::chrono_literals;
    gate::GateReport report = hostile_report();
    report.budget = 4min;
    report.elapsed = 124s;
    auto& mixed = report.change.upgrades.emplace();
    mixed.planned = 2'000;
    mixed.out_of_time = true;
    CHECK(holds(gate::why_it_ended(report), "mixed runs have used up their share"));
    report.fresh.exploration.out_of_time = true;
    CHECK(holds(gate::why_it_ended(report), "for its failures"));
    report.elapsed = 225s;
    CHECK(holds(gate::why_it_ended(report), "4 min 00 s cut it short"));
}

}  // namespace lockstep::test
