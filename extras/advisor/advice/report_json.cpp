#include "core/base/format.hpp"
#include "extras/advisor/advice/allowance.hpp"
#include "extras/advisor/advice/choice.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/advice/support.hpp"
#include "extras/advisor/model/account.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <nlohmann/json.hpp>

#include <cmath>

namespace lockstep::advisor {
namespace {

using Json = nlohmann::ordered_json;

/// JSON has no infinity, so an unbounded value becomes null.
Json finite(double value) {
    return std::isfinite(value) ? Json(value) : Json();
}

Json interval_json(const lease::Interval& interval) {
    return Json::array({finite(interval.low), finite(interval.high)});
}

Json figure_json(const Figure& figure, std::string_view unit) {
    return {{"unit", unit},
            {"value", finite(figure.value)},
            {"simulation", interval_json(figure.simulation)},
            {"data", interval_json(figure.data)},
            {"assumed", figure.assumed}};
}

Json setting_json(const lease::Setting& setting) {
    return {{"name", setting.name},
            {"lease_s", lease::in_seconds(setting.lease)},
            {"deadline_s", lease::in_seconds(setting.stops_working_after())},
            {"deadline_is_set", setting.deadline.ns > 0},
            {"renew_s", lease::in_seconds(setting.renew_every)},
            {"retry_s", lease::in_seconds(setting.retry_every)},
            {"lock_delay_s", lease::in_seconds(setting.lock_delay)},
            {"drift_bound_ppm", setting.drift_bound.value},
            {"margin_s", lease::in_seconds(setting.margin)},
            {"jitter_percent", setting.jitter_percent},
            {"deadline_grace_s", lease::in_seconds(setting.deadline_grace)},
            {"poll_s", lease::in_seconds(setting.poll_every)},
            {"poll_jitter_percent", setting.poll_jitter_percent},
            {"waiters_count_lease", setting.waiters_count_lease},
            {"expires_late_s", lease::in_seconds(setting.expires_late)},
            {"renewals_write", setting.renewals_write},
            {"failover_extends", setting.failover_extends}};
}

Json harm_json(const Harm& harm) {
    return {{"kind", to_string(harm.kind)},
            {"where", harm.where},
            {"length_s", lease::in_seconds(harm.length)},
            {"times", harm.times},
            {"losses", harm.losses}};
}

Json counts_json(const Counts& counts) {
    return {{"losses", counts.losses},         {"stood_down", counts.stood_down},
            {"taken_over", counts.taken_over}, {"refused_writes", counts.refused_writes},
            {"crashes", counts.crashes},       {"releases", counts.releases},
            {"renewals", counts.renewals}};
}

Json result_json(const SettingResult& result) {
    Json json{{"position", result.position}, {"setting", setting_json(result.setting)}};
    if (!result.setting.system.empty()) json["setting"]["system"] = result.setting.system;
    if (result.setting.release_on_cancel) json["setting"]["release_on_cancel"] = true;
    if (result.setting.accepts_slow_release) json["setting"]["accepts_slow_release"] = true;
    json["simulated_s"] = lease::in_seconds(result.simulated);
    json["counts"] = counts_json(result.counts);
    Json& figures = json["figures"];
    for (const lease::Metric& metric : lease::metrics())
        figures[std::string(metric.name)] =
            figure_json(result.figures.*figure_of(metric), metric.unit);
    if (result.counted_losses)
        json["counted_losses"] = figure_json(*result.counted_losses, "a month");
    json["skew_ratio"] = result.figures.skew_ratio;
    json["skew_s"] = lease::in_seconds(result.figures.skew);
    json["cannot_be_kept"] = cannot_be_kept(result);
    json["outage_borne_s"] = lease::in_seconds(result.figures.outage_borne);
    json["pause_borne_s"] = pause_survived(result);
    if (const auto& expected = result.expected)
        json["expected"] = {{"losses", expected->losses},
                            {"losses_with_margin", expected->losses_with_margin},
                            {"crash_wait_s", expected->crash_wait_s},
                            {"deploy_wait_s", expected->deploy_wait_s}};
    json["harms"] = Json::array();
    for (const Harm& harm : result.harms) json["harms"].push_back(harm_json(harm));
    json["causes"] = Json::array();
    for (const Cause& cause : result.causes)
        json["causes"].push_back({{"kind", to_string(cause.kind)},
                                  {"shortest_s", lease::in_seconds(cause.shortest)},
                                  {"losses", cause.losses}});
    json["steps"] = result.steps;
    json["digest"] = fmt::format("{:016x}", result.digest);
    return json;
}

Json input_json(const Input& input) {
    Json json{{"name", input.name}, {"said", input.said}, {"about", input.about}};
    json["measured"] = input.measured;
    json["skipped"] = Json::array();
    for (const SkippedLines& one : input.skipped)
        json["skipped"].push_back({{"why", one.why},
                                   {"lines", one.lines},
                                   {"file", one.file},
                                   {"first_line", one.first_line},
                                   {"unreadable", one.unreadable}});
    json["notes"] = input.notes;
    if (!input.measured) return json;
    json["count"] = input.count;
    json["observed_s"] = lease::in_seconds(input.observed);
    json["longest_s"] = lease::in_seconds(input.longest);
    json["longest_where"] = input.longest_where;
    if (input.stalls > 0) json["stalls"] = input.stalls;
    json["lengths"] = Json::array();
    for (const logs::Bucket& bucket : input.lengths)
        json["lengths"].push_back(
            {{"above_s", lease::in_seconds(bucket.above)},
             {"up_to_s",
              bucket.up_to == Duration::max() ? Json() : Json(lease::in_seconds(bucket.up_to))},
             {"count", bucket.count}});
    return json;
}

std::string_view met_name(Met met) {
    switch (met) {
        case Met::Yes:
            return "yes";
        case Met::No:
            return "no";
        case Met::NotSeen:
            return "not-seen-in-the-simulated-span";
        case Met::NotInTheData:
            return "cannot-be-shown-from-the-data";
    }
    return "";
}

Json results_json(const std::vector<SettingResult>& results) {
    Json json = Json::array();
    for (const SettingResult& result : results) json.push_back(result_json(result));
    return json;
}

/// Settings are named by their "position", because a rival may also be today's setting.
void put_costs(Json& json, const Sweep& sweep, const Conclusions& conclusions) {
    const Prices& prices = conclusions.answer.prices;
    json["prices"] = {{"loss_cost_s", prices.loss_cost_s},
                      {"crashes_a_month", prices.crashes_a_month},
                      {"deploys_a_month", prices.deploys_a_month}};
    json["lost_s_a_month"] = conclusions.answer.costs;
    json["unseen_losses_a_month"] = conclusions.answer.unseen;
    const Chooser chooser(sweep, conclusions.wants, prices);
    for (const SettingResult& result : sweep.results) {
        json["choice_cost_s"].push_back(chooser.cost(result));
        json["allowed"].push_back(chooser.allows(result));
    }
    if (sweep.now) {
        json["now_lost_s_a_month"] = lost_time(*sweep.now, sweep, prices);
        json["now_unseen_losses_a_month"] = chooser.candidate(*sweep.now).unseen;
        json["now_choice_cost_s"] = chooser.cost(*sweep.now);
    }
    if (const SettingResult* better = better_unlisted(sweep, conclusions))
        json["better_unlisted"] = better - sweep.unlisted.data();
    const SettingResult* winner = recommended_setting(sweep, conclusions);
    if (winner == nullptr) return;
    json["keep_now"] = conclusions.answer.keep_now;
    const Support support = support_of(sweep, conclusions);
    json["supported"] = support.is_full();
    if (support.short_log) json["log_needed_s"] = lease::in_seconds(telling_log);
    const auto even_json = [](const std::optional<BreakEven>& even) {
        return even ? Json{{"loss_cost_s", even->loss_cost_s}, {"position", even->rival->position}}
                    : Json();
    };
    const WinningRange range = winning_range(*winner, sweep, conclusions);
    json["break_even"] = {{"from", even_json(range.from)}, {"to", even_json(range.to)}};
}

void put_answer(Json& json, const Sweep& sweep, const Conclusions& conclusions) {
    for (std::size_t w = 0; w < conclusions.wants.size(); ++w) {
        Json want{{"want", conclusions.wants[w].text}, {"met", Json::array()}};
        for (const auto& judged : conclusions.answer.judged)
            want["met"].push_back(met_name(judged[w].met));
        json["wants"].push_back(want);
    }
    json["front"] = front(sweep);
    if (const auto bend = knee(sweep, front(sweep)); bend && !withholds_advice(sweep))
        json["knee"] = *bend;
    if (conclusions.answer.chosen && !advice_is_barred(sweep, conclusions))
        json["chosen"] = *conclusions.answer.chosen;
    put_costs(json, sweep, conclusions);
    if (conclusions.checked)
        json["observed"] = {{"losses", conclusions.observed->losses},
                            {"in_s", lease::in_seconds(conclusions.observed->in)},
                            {"expected", conclusions.checked->expected},
                            {"from", conclusions.checked->least},
                            {"to", conclusions.checked->most},
                            {"consistent", conclusions.checked->consistent}};
    json["answer"] = answer_text(sweep, conclusions);
    if (!conclusions.emitted.empty()) json["emitted"] = conclusions.emitted;
}

}  // namespace

std::string sweep_json(const Sweep& sweep, const Conclusions& conclusions) {
    Json json{{"lockstep_lease", 4},
              {"command", conclusions.command},
              {"seed", sweep.seed},
              {"span_s", lease::in_seconds(sweep.span)},
              {"release", sweep.release},
              {"fidelity", sweep.fidelity == Fidelity::Full ? "full" : "lease"},
              {"identity", fmt::format("{:016x}", sweep.identity)},
              {"shard", sweep.shard},
              {"shards", sweep.shards},
              {"total", sweep.total},
              {"whole", sweep.whole},
              {"axes", sweep.axes},
              {"observed_s", lease::in_seconds(sweep.observed)},
              {"crashes_a_month", sweep.crashes_a_month},
              {"deploys_a_month", sweep.deploys_a_month},
              {"crashes_by_default", sweep.crashes_by_default},
              {"deploys_by_default", sweep.deploys_by_default},
              {"searched", sweep.searched},
              {"is_list", sweep.is_list},
              {"searched_for", sweep.searched_for},
              {"drift_ppm", sweep.drift.value},
              {"unreadable", unreadable_lines(sweep)},
              {"skip_unreadable", sweep.skip_unreadable},
              {"inputs", Json::array()}};
    for (const Input& input : sweep.inputs) json["inputs"].push_back(input_json(input));
    json["settings"] = results_json(sweep.results);
    json["marked"] = results_json(sweep.marked);
    if (sweep.now) json["now"] = result_json(*sweep.now);
    if (sweep.now_is_scaled) json["now_is_scaled"] = true;
    json["slow_round_trip_s"] = lease::in_seconds(sweep.round_trips.slow);
    json["slowest_round_trip_s"] = lease::in_seconds(sweep.round_trips.slowest);
    json["unlisted_total"] = sweep.unlisted_total;
    json["unlisted"] = results_json(sweep.unlisted);
    if (sweep.shards == 1) put_answer(json, sweep, conclusions);
    return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace lockstep::advisor
