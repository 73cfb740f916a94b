#include "harness/report/counts_json.hpp"
#include "harness/report/export_json.hpp"
#include "scenarios/format/resolve.hpp"
#include "support/text/lists.hpp"
#include "tools/gate/gate_totals.hpp"
#include "tools/gate/gate_verdict.hpp"

#include <nlohmann/json.hpp>

namespace lockstep::gate {
namespace {

using Json = nlohmann::ordered_json;

Json failure_json(const GateReport& report, const GateFailure& one) {
    Json json{{"scenario", report.all.tallies[one.subject].scenario()},
              {"stage", to_string(one.stage)},
              {"seed", one.seed},
              {"runs", one.runs},
              {"of_runs", one.of_runs},
              {"fingerprint", repro::to_string(one.why)},
              {"also", mapped(one.also, properties::code_of)},
              {"at_ns", one.at_ns},
              {"evidence", one.evidence},
              {"standing", to_string(one.standing)},
              {"blocks", blocks(one.standing)},
              {"again", one.again}};
    if (!one.known.empty()) json["known"] = one.known;
    if (const auto words = baseline_words(one); !words.empty()) json["baseline"] = words;
    if (one.versions != GateFailure::Versions::NotMixed)
        json["fails_with"] = one.versions == GateFailure::Versions::Both  ? "both"
                             : one.versions == GateFailure::Versions::Old ? "old"
                                                                          : "new";
    if (!one.repro.empty()) json["repro"] = one.repro;
    return json;
}

Json regression_json(const GateRegression& one) {
    const Json found =
        mapped(one.found, [](const repro::Fingerprint& why) { return repro::to_string(why); });
    return {{"file", one.file},
            {"scenario", one.scenario},
            {"result", to_string(one.result)},
            {"fingerprint", repro::to_string(one.was)},
            {"found", found},
            {"missed", one.missed},
            {"evidence", one.evidence},
            {"blocks", failed(one) && blocks(one.standing)},
            {"again", one.again},
            {"lacks_search", one.lacks_search}};
}

Json minimum_json(const Minimum& one) {
    return {{"scenario", one.scenario}, {"what", to_string(one.feat)}, {"name", one.name},
            {"runs", one.runs},         {"found", one.found},          {"least", one.least},
            {"met", one.met()},         {"checked", one.least > 0}};
}

Json probe_json(const harness::Probe& one) {
    return {{"text", one.text},
            {"file", one.file},
            {"line", one.line},
            {"runs", one.runs},
            {"is_new", one.is_new}};
}

Json stage_json(const harness::Batch& batch, std::uint64_t first, std::uint64_t seeds) {
    const harness::Totals sum = harness::totals(batch);
    return {{"first_seed", first},
            {"seeds", seeds},
            {"runs", sum.runs},
            {"not_as_expected", sum.failed},
            {"out_of_time", batch.exploration.out_of_time},
            {"elapsed_ms", batch.exploration.elapsed.count()}};
}

Json run_counts_json(const GateReport& report, const RunCounts& counts) {
    return {{"code", to_string(counts.code)},
            {"subject", counts.subject},
            {"runs", counts.runs()},
            {"within_assumptions", counts.sound},
            {"tested_both_promises", counts.tested_both},
            {"beyond_assumptions", counts.beyond_assumptions},
            {"intended_failure", counts.intended},
            {"not_as_expected", counts.failed},
            {"counts", Json::parse(harness::counts_json(tallies_of(report, counts)))}};
}

Json summary_json(const GateReport& report) {
    Json stages = Json::array();
    for (const StageCount& stage : stage_counts(report))
        stages.push_back({{"stage", stage.name},
                          {"runs", stage.runs},
                          {"planned", stage.planned},
                          {"not_as_expected", stage.failed},
                          {"out_of_time", stage.out_of_time}});
    Json failures = Json::array();
    for (const DistinctFailure& distinct : distinct_failures(report)) {
        const GateFailure& one = report.failures[distinct.shown];
        failures.push_back({{"fingerprint", repro::to_string(one.why)},
                            {"standing", to_string(one.standing)},
                            {"blocks", blocks(one.standing)},
                            {"runs", distinct.runs},
                            {"scenarios", distinct.scenarios},
                            {"again", one.again}});
    }
    Json services = Json::array();
    for (const ServiceTime& one : report.service_times)
        services.push_back({{"service", one.service}, {"processor_ms", one.time.count() / 1'000}});
    Json searches = Json::array();
    for (const RandomSearch& one : report.searches)
        searches.push_back({{"of", one.name},
                            {"runs", one.runs},
                            {"least", one.least},
                            {"processor_ms", one.time.count() / 1'000}});
    const StageCount all = all_stages(report);
    return {{"verdict", verdict_sentences(report)},
            {"subjects",
             mapped(report.run_counts, std::bind_front(run_counts_json, std::cref(report)))},
            {"runs", all.runs},
            {"planned", all.planned},
            {"out_of_time", all.out_of_time},
            {"budget_ms", report.budget.count()},
            {"ended", why_it_ended(report)},
            {"stages", stages},
            {"services", services},
            {"random_search", searches},
            {"failures", failures}};
}

void add_change(const ChangeReport& change, Json& json) {
    if (const auto& mixed = change.upgrades)
        json["upgrades"] = {{"base", mixed->base},
                            {"runs", mixed->runs},
                            {"with_both_versions", mixed->with_both()},
                            {"upgraded", mixed->upgraded},
                            {"rolled_back", mixed->rolled_back},
                            {"left_mixed", mixed->left_mixed},
                            {"not_as_expected", mixed->failed},
                            {"left_out", left_out_of_upgrades()},
                            {"same_core", mixed->has_same_core},
                            {"gaps", mixed->gaps}};
    if (const auto& code = change.changed) {
        Json never_ran = Json::array();
        for (const UnrunLines& one : code->never_ran)
            never_ran.push_back({{"file", one.file},
                                 {"first_line", one.first},
                                 {"last_line", one.last},
                                 {"function", one.function},
                                 {"statements", one.statements}});
        json["changed"] = {{"statements", code->statements},
                           {"not_reached", code->not_reached},
                           {"never_ran", never_ran},
                           {"not_measured", code->not_measured}};
    }
    if (const auto& compared = change.compared) {
        Json shifts = Json::array();
        for (const Shift& one : compared->shifts)
            shifts.push_back({{"scenario", one.scenario},
                              {"figure", one.figure},
                              {"unit", one.is_time ? "ns" : "count"},
                              {"before", one.before},
                              {"after", one.after}});
        json["compared"] = {{"scenarios", compared->scenarios},
                            {"runs", compared->pairs},
                            {"different", compared->differing},
                            {"shifts", shifts},
                            {"not_compared", compared->not_compared}};
    }
}

}  // namespace

std::string gate_json(const GateReport& report, const harness::Provenance& provenance) {
    Json json{{"lockstep",
               {{"version", provenance.version},
                {"build", provenance.build},
                {"plan_epoch", scenario::plan_epoch}}},
              {"exit_code", static_cast<int>(harness::exit_code(verdict_of(report)))},
              {"summary", summary_json(report)},
              {"counts", Json::parse(harness::counts_json(report.all.tallies))},
              {"base", report.base},
              {"base_from", report.base_from},
              {"pr", report.pr},
              {"corpus", stage_json(report.corpus, 1, report.corpus_seeds)},
              {"fresh", stage_json(report.fresh, report.fresh_from, report.fresh_seeds)},
              {"swarm",
               {{"scenarios", report.swarm_scenarios},
                {"seeds", report.swarm_seeds},
                {"runs", report.swarm.done},
                {"elapsed_ms", report.swarm.elapsed.count()}}},
              {"min_seeds", report.min_seeds},
              {"twice",
               {{"sampled", report.sampled},
                {"run", report.ran_twice},
                {"different", report.differing.size()}}},
              {"elapsed_ms", report.elapsed.count()}};
    json["failures"] = mapped(report.failures, std::bind_front(failure_json, std::cref(report)));
    json["regressions"] = mapped(report.regressions, regression_json);
    json["minimums"] = mapped(report.minimums, minimum_json);
    json["probes"] = mapped(report.probes, probe_json);
    json["design"] = report.design;
    add_change(report.change, json);
    json["further_runs"] = harness::totals(report.all).further;
    json["demands"] = Json::parse(harness::demands_json(report.settled, 0, report.own_scenarios()));
    json["not_checked"] = unchecked_demands(report);
    json["unused_settings"] = report.unused_settings;
    json["warnings"] = gate_warnings(report);
    json["short"] = verdict_of(report).texts(harness::Status::Undecided);
    json["doubts"] = verdict_of(report).texts(harness::Status::Inconclusive);
    return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace lockstep::gate
