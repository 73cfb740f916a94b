#include "extras/compare/compare_json.hpp"

#include "extras/compare/legend.hpp"
#include "extras/compare/row_facts.hpp"
#include "extras/compare/verdict.hpp"
#include "harness/report/export_json.hpp"

#include <nlohmann/json.hpp>

#include <array>
#include <string_view>

namespace lockstep::compare {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::array<std::string_view, harm_count> harm_names{"lost_updates", "two_holders",
                                                              "stuck", "broken_promises"};

Json cell_json(const Cell& cell) {
    Json json{{"runs", cell.runs()}, {"missed", cell.missed()}, {"failed", cell.failed().runs}};
    for (std::size_t i = 0; i < harm_count; ++i)
        json[std::string(harm_names[i])] = cell.harm(static_cast<Harm>(i)).runs;
    json["longest_stuck_ns"] = cell.stuck().ns;
    json["longest_without_work_ns"] = cell.exercise().extremes.idle.ns;
    Json promises = Json::object();
    for (const auto& [id, seen] : cell.promises())
        promises[std::string(properties::code_of(id))] = seen.runs;
    json["promises"] = std::move(promises);
    return json;
}

Json search_json(const Trial& trial) {
    const Dial& dial = trial.experiment.dial();
    const bool rate = dial.unit == Unit::Percent;
    const auto number = [&](Strength s) { return rate ? s * 10 : milliseconds(s).ns; };
    Json points = Json::object();
    for (const auto& [harm, point] : trial.points)
        points[std::string(harm_names[static_cast<std::size_t>(harm)])] = number(point.strength);
    return {{"key", dial.key},
            {"unit", rate ? "ppm" : "ns"},
            {"tried_up_to", number(trial.cell.strongest())},
            {"breaking_points", std::move(points)}};
}

Json trial_json(const Comparison& comparison, std::size_t row, std::size_t column) {
    const Trial& trial = comparison.trial(row, column);
    Json json{{"trouble", comparison.columns[column].scenario},
              {"word", grade_of(trial) == Grade::Unproven ? "unproven" : word_of(trial)},
              {"verdict", verdict_of(trial)}};
    if (!trial.impossible.empty()) {
        json["impossible"] = trial.impossible;
        return json;
    }
    json["counts"] = cell_json(trial.cell);
    if (trial.fenced) json["with_fencing"] = cell_json(*trial.fenced);
    if (trial.experiment.searches()) json["search"] = search_json(trial);
    if (!is_bad(trial)) return json;
    json["why"] = trial.why;
    json["repair"] = advice_of(comparison, trial);
    json["repair_settings"] = trial.repair ? trial.repair->settings : std::vector<std::string>();
    if (trial.repaired) json["repaired"] = cell_json(*trial.repaired);
    json["again"] = command_of(comparison, row, column);
    return json;
}

Json effort_json(const Costs& costs, const Effort& effort, bool measured) {
    Json json{{"turns", effort.turns},
              {"messages_per_turn", costs.messages_per_turn(effort)},
              {"syncs_per_turn", costs.syncs_per_turn(effort)},
              {"acquire_p50_ns", percentile(effort.acquires, 0.5)},
              {"acquire_p99_ns", percentile(effort.acquires, 0.99)},
              {"hand_overs", effort.hand_overs.size()},
              {"hand_over_p50_ns", percentile(effort.hand_overs, 0.5)},
              {"hand_over_p99_ns", percentile(effort.hand_overs, 0.99)}};
    if (!measured)
        for (Json& value : json) value = nullptr;
    return json;
}

Json costs_json(const Costs& costs, bool steady) {
    Json json{{"alone", effort_json(costs, costs.alone, !costs.alone.acquires.empty())}};
    Json queues = Json::array();
    for (const Queue& queue : costs.queues) {
        Json one = effort_json(costs, queue.effort, queue.measured);
        one["waiters"] = queue.waiters;
        // In the busy queues of the table, clients join before all others have heard of a release.
        if (steady)
            one["woken_per_release"] =
                queue.measured ? Json(queue.effort.woken_per_release()) : Json();
        queues.push_back(std::move(one));
    }
    json["queues"] = std::move(queues);
    return json;
}

}  // namespace

std::string comparison_json(const Comparison& comparison, const harness::Provenance& provenance) {
    Json rows = Json::array();
    for (std::size_t r = 0; r < comparison.rows.size(); ++r) {
        Json trials = Json::array();
        for (std::size_t c = 0; c < comparison.columns.size(); ++c)
            trials.push_back(trial_json(comparison, r, c));
        const Costs& costs = comparison.costs[r];
        Json row{{"service", comparison.rows[r].service}, {"changes", comparison.rows[r].changes}};
        if (!comparison.only_queues()) {
            const RowFacts facts = facts_of(comparison, r);
            const auto crash = [&](double share) {
                return costs.crashes.empty() ? Json() : Json(percentile(costs.crashes, share));
            };
            row["client"] = facts.client;
            row["lease_ns"] =
                comparison.rows[r].has_lease ? Json(costs.crash.lease.ttl.max.ns) : Json();
            row["token"] = facts.fences ? Json(facts.token) : Json();
            row["crash_p50_ns"] = crash(0.5);
            row["crash_longest_ns"] = crash(1);
            row["trials"] = std::move(trials);
        }
        if (comparison.with_costs()) row["costs"] = costs_json(costs, comparison.only_queues());
        rows.push_back(std::move(row));
    }
    const Json json{{"lockstep", {{"version", provenance.version}, {"build", provenance.build}}},
                    {"seeds", comparison.seeds},
                    {"interrupted", comparison.exploration.interrupted},
                    {"rows", std::move(rows)}};
    return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace lockstep::compare
