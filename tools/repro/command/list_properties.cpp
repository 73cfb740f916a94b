#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/verdict/tally.hpp"
#include "properties/facts/property.hpp"
#include "scenarios/format/scenario.hpp"
#include "support/text/lists.hpp"
#include "tools/repro/command/commands.hpp"

#include <algorithm>
#include <span>
#include <string>
#include <vector>

namespace lockstep::repro::command {
namespace {

using properties::PropertyId;

/// Lists the scenarios that demand a share of judged runs, then those that expect a violation.
std::string scenarios_about(PropertyId id, const std::vector<scenario::Scenario>& catalogue) {
    const auto code = properties::code_of(id);
    std::string demand;
    std::string expect;
    for (const auto& scenario : catalogue) {
        const auto shares = std::ranges::any_of(
            scenario.minimum_share, [&](const auto& share) { return share.first == code; });
        if (shares) demand += fmt::format("{}{}", demand.empty() ? "" : ", ", scenario.name);
        for (const auto& expected : scenario.expect) {
            if (expected.violated != code) continue;
            expect += fmt::format("{}{}", expect.empty() ? "" : ", ", scenario.name);
            if (!expected.when_key.empty())
                expect += fmt::format(" (with {}={})", expected.when_key, expected.when_value);
        }
    }
    if (!expect.empty()) expect = "violated on purpose: " + expect;
    if (!demand.empty() && !expect.empty()) return demand + "; " + expect;
    return demand.empty() && expect.empty() ? "-" : demand + expect;
}

/// Escapes "|", which would end the cell of the table.
std::string cell(std::string text) {
    for (std::size_t at = 0; (at = text.find('|', at)) != std::string::npos; at += 2)
        text.insert(at, 1, '\\');
    return text;
}

}  // namespace

std::string needs_text(const properties::Description& property) {
    const auto needs =
        mapped(std::span(property.needs).first(property.need_count), harness::need_text);
    return needs.empty() ? "-" : joined(needs);
}

Result<std::string> properties_markdown() {
    std::vector<scenario::Scenario> catalogue;
    for (const auto& file : harness::embedded_files("catalogue")) {
        auto scenario = harness::load_scenario(std::string(file.name), {});
        if (!scenario) return scenario.error();
        catalogue.push_back(std::move(scenario).value());
    }
    std::string out =
        "| property | promise | needs | scenarios that demand it |\n"
        "|---|---|---|---|\n";
    for (const PropertyId id : properties::all_properties()) {
        const auto& property = properties::describe(id);
        out += fmt::format("| {} {} | {} | {} | {} |\n", property.code, property.name,
                           cell(std::string(property.promise)), needs_text(property),
                           cell(scenarios_about(id, catalogue)));
    }
    return out;
}

}  // namespace lockstep::repro::command
