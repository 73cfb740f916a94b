#include "extras/advisor/advice/migrations.hpp"

#include "extras/advisor/model/input.hpp"
#include "extras/advisor/model/rate.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <nlohmann/json.hpp>

#include <optional>
#include <string>

namespace lockstep::advisor {
namespace {

using Json = nlohmann::ordered_json;

/// Returns null if the report has no input of this kind.
const Json* stored_input(const Json& report, Input::Kind kind) {
    for (const Json& input : report.at("inputs"))
        if (input.at("name").get<std::string>() == name_of(kind)) return &input;
    return nullptr;
}

/// Returns the rate that the user gave in place of a log.
std::optional<Source> stated_rate(const Json& input) {
    Input stated;
    stated.name = input.at("name").get<std::string>();
    stated.said = input.at("said").get<std::string>();
    return assumed_source(stated);
}

double stored_deploys_a_month(const Json& report) {
    const Json* deploys = stored_input(report, Input::Kind::Deploys);
    if (deploys == nullptr) return 0;
    if (!deploys->at("measured").get<bool>()) {
        const auto rate = stated_rate(*deploys);
        return rate ? rate->per_day * 30 : 0;
    }
    const double days = deploys->at("observed_s").get<double>() / 86'400;
    return days > 0 ? deploys->at("count").get<double>() / days * 30 : 0;
}

double stored_slowest_round_trip_s(const Json& report) {
    const Json* trips = stored_input(report, Input::Kind::RoundTrips);
    if (trips == nullptr) return 0;
    if (trips->at("measured").get<bool>()) return trips->at("longest_s").get<double>();
    const auto rate = stated_rate(*trips);
    return rate ? lease::in_seconds(rate->longest) : 0;
}

}  // namespace

// Keys were also added within one version of the format, so each step asks whether its key is
// there. emplace() leaves an existing key alone.
void migrate_report(Json& report) {
    // Only the first edition of 0.1.0 wrote `fidelity`, and neither named itself.
    report.emplace("release", report.contains("fidelity") ? "0.1.0 (d62095c)" : "0.1.0 (157646f)");
    report.emplace("fidelity", "lease");
    // Up to 0.2.0, only the inputs had this rate.
    if (!report.contains("deploys_a_month"))
        report.emplace("deploys_a_month", stored_deploys_a_month(report));
    // Up to 0.3.0, only the command showed which rates were given.
    const auto command = report.at("command").get<std::string>();
    report.emplace("crashes_by_default", !command.contains(" --crashes "));
    report.emplace("deploys_by_default", !command.contains(" --deploys "));
    // Up to 0.8.0, only the inputs had round trips, and no percentile of them.
    if (!report.contains("slowest_round_trip_s"))
        report.emplace("slowest_round_trip_s", stored_slowest_round_trip_s(report));
    report.emplace("slow_round_trip_s", 0);

    for (const char* flag : {"skip_unreadable", "searched", "is_list"}) report.emplace(flag, false);
    for (const char* list : {"searched_for", "unlisted"}) report.emplace(list, Json::array());
    for (const char* number : {"drift_ppm", "unlisted_total"}) report.emplace(number, 0U);
    for (Json& input : report.at("inputs"))
        for (const char* list : {"skipped", "notes"}) input.emplace(list, Json::array());
}

}  // namespace lockstep::advisor
