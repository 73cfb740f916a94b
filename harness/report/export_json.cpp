#include "harness/report/export_json.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/demands/faults.hpp"
#include "harness/demands/warnings.hpp"
#include "harness/report/counts_json.hpp"
#include "harness/result/effects.hpp"
#include "harness/verdict/crash_kind.hpp"
#include "harness/verdict/describe.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "harness/verdict/promises.hpp"
#include "properties/facts/excuses.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/recorder.hpp"
#include "support/text/lists.hpp"

#include <nlohmann/json.hpp>

#include <type_traits>
#include <utility>

namespace lockstep::harness {
namespace {

// Keeps the keys in the order in which they are set.
using Json = nlohmann::ordered_json;
using properties::PropertyId;

std::string hex(std::uint64_t digest) {
    return fmt::format("{:016x}", digest);
}

/// Replaces invalid UTF-8: evidence may quote arbitrary bytes that a tested service sent.
std::string written(const Json& json, int indent) {
    return json.dump(indent, ' ', false, Json::error_handler_t::replace);
}

std::string_view end_name(End end) {
    switch (end) {
        case End::Finished:
            return "finished";
        case End::Stuck:
            return "stuck";
        case End::Crashed:
            return "crashed";
        case End::OutOfTime:
            return "out-of-time";
        case End::Cut:
            return "cut";
    }
    return "";
}

std::string_view verdict_name(ExitCode code) {
    switch (code) {
        case ExitCode::AsExpected:
            return "as-expected";
        case ExitCode::Violated:
            return "violated";
        case ExitCode::BadInput:
            return "bad-input";
        case ExitCode::Undecided:
            return "gave-up";
        case ExitCode::Inconclusive:
            return "untrustworthy";
    }
    return "";
}

Json program_json(const Provenance& provenance) {
    return {{"version", provenance.version},
            {"build", provenance.build},
            {"plan_epoch", provenance.plan_epoch}};
}

Json property_json(PropertyId id, const PropertyTally& tally, std::uint64_t intended) {
    return {{"id", properties::code_of(id)},
            {"name", properties::describe(id).name},
            {"held", tally.held},
            {"violated", tally.violated},
            {"violated_as_expected", intended},
            {"excused", tally.excused},
            {"excused_by", tally.excused_by},
            {"not_exercised", tally.not_exercised},
            {"judged", tally.judged},
            {"checks", tally.checks},
            {"violations", tally.violations}};
}

template <class Faults>
Json faults_json(const Faults& faults) {
    Json list = Json::array();
    for (const auto& [kind, fault] : faults)
        list.push_back({{"kind", kind},
                        {"planned", fault.planned},
                        {"fired", fault.started},
                        {"met_nobody", fault.missed}});
    return list;
}

Json roles_json(const std::map<std::string, std::uint64_t>& roles) {
    Json list = Json::array();
    for (const auto& [role, hits] : roles) list.push_back({{"role", role}, {"hits", hits}});
    return list;
}

Json triggers_json(const TriggerCount& triggers) {
    return {{"waited", triggers.waited},
            {"met", triggers.met},
            {"unmet", triggers.waited - triggers.met}};
}

Json violation_json(const properties::Report& report) {
    Json json{{"property", properties::code_of(report.id)},
              {"name", properties::describe(report.id).name},
              {"violations", report.violations}};
    if (report.not_judged) json["not_judged"] = row_of(*report.not_judged).reason;
    if (!report.first) return json;
    json["at_ns"] = report.first->at.ns;
    json["evidence"] = report.first->evidence;
    if (!report.first->kind.empty()) json["kind"] = report.first->kind;
    if (report.first->is_excused()) json["excused_by"] = excuse_name(*report.first);
    if (doubt_about(report) != nullptr) json["inconclusive"] = true;
    return json;
}

Json failure_json(const Failure& failure, const Repeat& repeat) {
    const Json violated = mapped(failure.violated, violation_json);
    return {{"seed", failure.seed},         {"digest", hex(failure.digest)},
            {"end", end_name(failure.end)}, {"end_detail", failure.end_detail},
            {"violated", violated},         {"again", repeat_command(repeat, failure.seed)}};
}

Json figures_json(const Figures& figures) {
    if (figures.runs == 0) return nullptr;
    const auto decimal = [](std::uint64_t milli) {
        return Json(static_cast<double>(milli) / 1'000);
    };
    const auto percentile = [&](std::uint64_t percent) {
        const auto latency = figures.acquires.percentile(percent);
        return latency ? Json(latency->ns) : Json();
    };
    const auto gap = [](const TimeWithoutService& longest) -> Json {
        return {{"longest_ns", longest.length.ns},
                {"from_ns", longest.from.ns},
                {"seed", longest.seed}};
    };
    return {{"runs", figures.runs},
            {"measured_ns", figures.measured.ns},
            {"grants", figures.grants()},
            {"grants_per_second", decimal(figures.milli_grants_per_second())},
            {"messages", figures.messages},
            {"messages_per_grant",
             figures.grants() > 0 ? decimal(figures.milli_messages_per_grant()) : Json()},
            {"acquire_p50_ns", percentile(50)},
            {"acquire_p99_ns", percentile(99)},
            {"not_granted", figures.not_granted},
            {"still_waiting", figures.still_waiting},
            {"longest_queue", figures.longest_queue},
            {"without_service", gap(figures.without_service)},
            {"without_work", figures.without_work ? gap(*figures.without_work) : Json()}};
}

void add_answers(Json& json, const Tally& tally) {
    json["expects_held"] = mapped(tally.demands().held, properties::code_of);
    json["kept"] = Json::array();
    for (const auto& [id, words, runs] : held_promises(tally))
        json["kept"].push_back(
            {{"property", properties::code_of(id)}, {"promise", words}, {"runs", runs}});
    json["figures"] = figures_json(tally.figures());
    json["counts"] = Json::parse(counts_json({&tally, 1}));
}

Json scenario_json(const SettledBatch& batch, std::size_t subject) {
    const Tally& tally = batch.tallies[subject];
    const Repeat& repeat = batch.repeats[subject];
    Json json{{"name", tally.scenario()},
              {"runs", tally.runs()},
              {"further_runs", tally.further_runs()},
              {"as_expected", tally.as_expected()},
              {"not_as_expected", tally.failed()},
              {"steps", tally.steps()},
              {"simulated_ns", tally.simulated().ns},
              {"digest", hex(tally.digest())},
              {"expects_violated", mapped(tally.demands().violated, properties::code_of)},
              {"violated_as_expected_runs", tally.intended_runs()},
              {"marks_required", tally.marks_required()},
              {"marks_reached", tally.marks_reached()},
              {"not_required", tally.demands().not_required}};
    Json marks = Json::array();
    for (const auto& [mark, count] : tally.marks())
        if (count.required || count.runs > 0)
            marks.push_back({{"mark", mark},
                             {"times", count.times},
                             {"runs", count.runs},
                             {"required", count.required}});
    json["marks"] = std::move(marks);
    json["faults"] = faults_json(tally.faults());
    json["roles"] = roles_json(tally.roles());
    json["triggers"] = triggers_json(tally.triggers());
    Json all = Json::array();
    for (const PropertyId id : properties::all_properties()) {
        const auto& one = tally.verdicts(id);
        all.push_back(property_json(id, one, tally.demands().expects(id) ? one.violated : 0));
    }
    json["properties"] = std::move(all);
    add_answers(json, tally);
    json["demands"] = Json::parse(demands_json(batch.settled, subject, 1));
    json["doubts"] = doubts_of(batch, subject);
    json["not_checked"] = batch.settled.not_checked(subject);
    json["warning"] = warning_of(tally);
    json["failures"] =
        mapped(tally.failures(), [&](const Failure& one) { return failure_json(one, repeat); });
    json["failure_kinds"] = Json::array();
    for (const FailureKind& kind : kinds_by_name(tally))
        json["failure_kinds"].push_back({{"fingerprint", kind.names.front()},
                                         {"runs", kind.runs},
                                         {"seed", kind.first_seed},
                                         {"again", repeat_command(repeat, kind.first_seed)}});
    json["unrepeated_crashes"] = Json::array();
    for (const StrayCrash& crash : tally.stray_crashes())
        json["unrepeated_crashes"].push_back(
            {{"end_detail", crash.end_detail}, {"times", crash.times}});
    return json;
}

Json marks_json(const Batch& batch) {
    Json list = Json::array();
    for (const auto& [mark, row] : mark_rows(batch))
        list.push_back({{"mark", mark},
                        {"times", row.times},
                        {"runs", row.runs},
                        {"scenarios", row.scenarios},
                        {"required_by", row.required},
                        {"never_reached_by", row.lacking}});
    return list;
}

Json exploration_json(const Batch& batch) {
    const Exploration& exploration = batch.exploration;
    Json json{{"runs", exploration.total},
              {"finished", exploration.done},
              {"of_earlier", exploration.resumed},
              {"interrupted", exploration.interrupted},
              {"out_of_time", exploration.out_of_time},
              {"ended_early", exploration.ended_early},
              {"whole_catalogue", batch.whole_catalogue},
              {"elapsed_ms", exploration.elapsed.count()}};
    if (batch.shard) json["shard"] = to_string(*batch.shard);
    Json gave_up = Json::array();
    for (const GivenUp& seed : exploration.given_up)
        gave_up.push_back({{"scenario", batch.tallies[seed.subject].scenario()},
                           {"seed", seed.seed},
                           {"again", repeat_command(batch.repeats[seed.subject], seed.seed)}});
    json["gave_up"] = std::move(gave_up);
    return json;
}

/// Converts a field of an event, to a number where possible.
template <class T>
Json field_json(const Names& names, std::string_view field, const T& value) {
    if constexpr (std::is_same_v<T, bool>) {
        return value;
    } else if constexpr (std::is_same_v<T, LockId>) {
        return names.lock(value);
    } else if constexpr (std::is_same_v<T, NodeId> || std::is_same_v<T, sim::ProcessId>) {
        return names.process(value);
    } else if constexpr (std::is_same_v<T, events::ServerSet>) {
        return names.servers(value);
    } else if constexpr (requires { value.ns; }) {
        return value.ns;
    } else if constexpr (std::is_enum_v<T>) {
        return field_text(names, field, value);
    } else if constexpr (requires { value.value; }) {
        return value.value;
    } else {
        if (field == "point" || field.ends_with("hash")) return field_text(names, field, value);
        return value;
    }
}

}  // namespace

std::string demands_json(const Settled& settled, std::size_t first, std::size_t count) {
    constexpr std::array states{"met", "unmet", "open"};
    Json list = Json::array();
    for (std::size_t i = first; i < first + count; ++i)
        for (const SettledDemand& one : settled.demands(i))
            list.push_back({{"scenario", settled.name(i)},
                            {"kind", name_of(one.demand.kind)},
                            {"subject", one.demand.subject},
                            {"state", states.at(static_cast<std::size_t>(one.state))},
                            {"runs", one.runs}});
    return written(list, -1);
}

std::string batch_json(const SettledBatch& batch, const Provenance& provenance) {
    const ExitCode code = exit_code(verdict_of(batch));
    const Totals sum = totals(batch);
    Json json{{"lockstep", program_json(provenance)},
              {"verdict", verdict_name(code)},
              {"exit_code", static_cast<int>(code)},
              {"exploration", exploration_json(batch)},
              {"totals",
               {{"runs", sum.runs},
                {"as_expected", sum.runs - sum.failed},
                {"not_as_expected", sum.failed},
                {"steps", sum.steps},
                {"simulated_ns", sum.simulated.ns}}}};
    json["counts"] = Json::parse(counts_json(batch.tallies));
    json["unfired_faults"] = Json::array();
    json["scenario_warnings"] = batch.warnings;
    Json scenarios = Json::array();
    for (std::size_t i = 0; i < batch.tallies.size(); ++i) {
        const Tally& tally = batch.tallies[i];
        scenarios.push_back(scenario_json(batch, i));
        for (const auto& [demand, state, runs, lack] : batch.settled.demands(i))
            if ((demand.kind == DemandKind::FaultFires || demand.kind == DemandKind::FaultEffect) &&
                count_of_listed(demand.fault, tally).started == 0)
                json["unfired_faults"].push_back(tally.scenario() + ": " + lack);
    }
    json["scenarios"] = std::move(scenarios);
    json["faults"] = faults_json(fault_rows(batch));
    json["roles"] = roles_json(role_rows(batch));
    json["triggers"] = triggers_json(trigger_row(batch));
    json["marks"] = marks_json(batch);
    Json all = Json::array();
    for (const PropertyId id : properties::all_properties()) {
        const auto [tally, intended] = property_row(batch, id);
        all.push_back(property_json(id, tally, intended));
    }
    json["properties"] = std::move(all);
    json["doubts"] = verdict_of(batch).texts(Status::Inconclusive);
    json["not_checked"] = unchecked_demands(batch, batch.settled);
    return written(json, 2) + "\n";
}

std::string outcome_json(const Outcome& outcome, const Demands& demands, const Repeat& repeat,
                         const Provenance& provenance) {
    const Judgement judgement = judge(demands, outcome);
    const Tally tally = tally_of_run(outcome, demands);
    Json json{{"lockstep", program_json(provenance)},
              {"scenario", repeat.scenario},
              {"set", repeat.sets},
              {"seed", outcome.seed},
              {"digest", hex(outcome.digest)},
              {"end", end_name(outcome.end)},
              {"end_detail", outcome.end_detail},
              {"as_expected",
               judgement.as_expected() && judgement.as_intended.size() == demands.violated.size() &&
                   why_run_is_inconclusive(tally).empty() && tally.doubtful().empty()},
              {"expects_violated", mapped(demands.violated, properties::code_of)},
              {"steps", outcome.steps},
              {"events", outcome.events},
              {"messages", outcome.messages},
              {"simulated_ns", outcome.simulated.ns},
              {"drawn", outcome.resolved_lines}};
    Json verdicts = Json::array();
    for (const auto& report : outcome.reports) {
        Json one = violation_json(report);
        one["verdict"] = properties::to_string(report.verdict);
        one["expected"] = demands.expects(report.id);
        one["checks"] = report.checks;
        verdicts.push_back(std::move(one));
    }
    json["properties"] = std::move(verdicts);
    Json marks = Json::array();
    for (const auto& mark : outcome.marks)
        if (mark.reached > 0) marks.push_back({{"mark", mark.mark}, {"times", mark.reached}});
    json["marks"] = std::move(marks);
    json["faults"] = faults_json(tally.faults());
    json["roles"] = roles_json(tally.roles());
    json["triggers"] = triggers_json(outcome.triggers);
    if (outcome.downtime)
        json["downtime"] = {{"longest_ns", outcome.downtime->length.ns},
                            {"from_ns", outcome.downtime->from.ns}};
    json["renewals"] = outcome.effects[Effect::Renewals];
    json["takeovers_ns"] = mapped(outcome.takeovers, &Duration::ns);
    add_answers(json, tally);
    json["doubt"] = joined(verdict_of(outcome, demands).texts(Status::Inconclusive), "; ");
    json["warning"] = warning_of(outcome, demands);
    json["again"] = repeat_command(repeat, outcome.seed);
    if (outcome.end == End::Crashed) json["fingerprint"] = "end/" + crash_kind(outcome.end_detail);
    return written(json, 2) + "\n";
}

void event_lines(const Outcome& outcome, const sim::FaultPlan& plan,
                 const std::function<void(std::string_view line)>& on_line) {
    const Names names(outcome, plan);
    for (const LoggedEvent& logged : outcome.log) {
        Json json{{"at_ns", logged.at.ns}, {"process", names.process(logged.process)}};
        if (logged.group != world::no_group) json["group"] = logged.group;
        const auto add = [&](const auto& event) {
            json["event"] = event.name;
            event.visit([&](std::string_view field, const auto& value) {
                json[std::string(field)] = field_json(names, field, value);
            });
        };
        std::visit(
            [&](const auto& what) {
                if constexpr (std::is_same_v<std::decay_t<decltype(what)>, MessageLine>) {
                    json["event"] = what.is_note ? "note" : "message";
                    json["text"] = what.text;
                    if (!what.is_note) {
                        json["number"] = what.number;
                        json["to"] = names.process(what.to);
                        json["kind"] = what.kind;
                        if (!what.dropped.empty()) json["dropped"] = what.dropped;
                    }
                } else if constexpr (std::is_same_v<std::decay_t<decltype(what)>, MessageTaken>) {
                    json["event"] = "message-taken";
                    json["number"] = what.number;
                    json["from"] = names.process(what.from);
                } else {
                    std::visit(add, what);
                }
            },
            logged.what);
        on_line(written(json, -1));
    }
}

}  // namespace lockstep::harness
