#include "extras/compare/columns.hpp"

#include "extras/compare/troubles.hpp"
#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"

#include <algorithm>

namespace lockstep::compare {
namespace {

std::string title_of(std::string name) {
    std::ranges::replace(name, '-', ' ');
    return name;
}

}  // namespace

Result<std::vector<Column>> columns_of(const std::vector<std::string>& scenarios) {
    std::vector<std::string> names = scenarios;
    if (names.empty())
        for (const Trouble& trouble : troubles())
            if (trouble.scenario != crash_scenario) names.emplace_back(trouble.scenario);
    std::vector<Column> columns;
    for (const std::string& name : names) {
        const auto loaded = harness::load_scenario(name, {});
        if (!loaded) return loaded.error();
        columns.push_back({name, title_of(loaded.value().name), loaded.value().story});
    }
    return columns;
}

std::optional<std::string> impossible(const Column& column, const Row& row) {
    auto loaded = harness::load_scenario(column.scenario, {});
    if (!loaded) return std::nullopt;  // columns_of has refused it
    scenario::Scenario& scenario = loaded.value();
    if (!scenario::apply_sets(scenario, row.needs)) return std::nullopt;
    scenario.service = row.service;
    scenario.service_settings.clear();
    const auto checked = harness::check_service(scenario);
    if (checked || !checked.error().key.starts_with("fault[")) return std::nullopt;
    return checked.error().message;
}

}  // namespace lockstep::compare
