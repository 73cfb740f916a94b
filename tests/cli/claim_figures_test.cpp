// Tests that the table printed for a claim has the same numbers as the JSON report of each run.
#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <string>
#include <vector>

namespace lockstep::test::claim_figures {
namespace {

using nlohmann::json;
using program::Folder;
using Words = std::vector<std::string>;

/// Finds the table row that starts with `label`, and returns its remaining cells.
Words cells_of(const std::string& output, const std::string& label) {
    const std::size_t begin = output.find("\n  " + label + "  ", output.find("\n  contrast "));
    REQUIRE(begin != std::string::npos);
    const std::string row = output.substr(begin + 3, output.find('\n', begin + 1) - begin - 3);
    Words cells;
    for (const PatternMatch& cell : every_match(row, "[^ ]+(?: [^ ]+)*")) cells.push_back(cell[0]);
    return {cells.begin() + 1, cells.end()};
}

void check_cell(const std::string& figure, std::string cell, const json& run) {
    INFO(figure << ": " << cell);
    std::erase(cell, ',');
    const std::vector<double> takeovers = run.at("takeovers_ns");
    if (figure == "losses") {
        CHECK(run.at("counts").at("leases_lost") == std::stoi(cell));
    } else if (figure == "renewals") {
        const double minutes = run.at("figures").at("measured_ns").get<double>() / 60e9;
        CHECK(std::abs(run.at("renewals").get<double>() / minutes - std::stod(cell)) < 0.6);
    } else if (figure == "takeover" && takeovers.empty()) {
        CHECK(cell == "none");
    } else if (figure == "takeover") {
        CHECK(std::abs(std::ranges::max(takeovers) / 1e9 - std::stod(cell)) < 0.06);
    }
}

/// Runs the claim `name`, and compares each row of its table with the JSON report of a separate
/// run. Returns false, without running, if the table has no column for losses, takeover or
/// renewals.
bool check_claim(const Folder& folder, const std::string& name, std::string_view text) {
    Words figures;
    std::vector<std::pair<std::string, Words>> rows;
    constexpr std::string_view contrast = "claim.contrast.";
    const auto keys = scenario::parse_settings(text, name).value();
    for (const scenario::Setting& key : keys) {
        if (key.field.key == "claim.figures") figures = key.words;
        if (key.field.key == "claim.label") rows.emplace_back(key.field.value, Words());
        if (key.field.key.starts_with(contrast))
            rows.emplace_back(key.field.key.substr(contrast.size()), key.words);
    }
    if (std::ranges::none_of(figures, [](const std::string& figure) {
            return figure == "losses" || figure == "takeover" || figure == "renewals";
        }))
        return false;
    const std::string output = folder.lockstep_says("run " + name).out;
    INFO(output);
    for (const auto& [label, words] : rows) {
        INFO(label);
        std::string scenario = name;
        std::string sets;
        for (const std::string& word : words)
            if (!word.contains('='))
                scenario = word;
            else
                sets += " --set '" + word + "'";
        folder.lockstep_says(fmt::format("run {}{} --json run.json", scenario, sets));
        const json run = json::parse(folder.read("run.json"));
        const Words cells = cells_of(output, label);
        for (std::size_t i = 0; i < figures.size(); ++i) check_cell(figures[i], cells.at(i), run);
    }
    return true;
}

}  // namespace

TEST_CASE("claim-figures: table and JSON agree for each built-in claim") {
    const Folder folder;
    int checked = 0;
    for (const harness::CatalogueFile& file : harness::embedded_files("claims"))
        if (checked < few_or_all(2, 100) && check_claim(folder, std::string(file.name), file.text))
            ++checked;
    CHECK(checked >= few_or_all(2, 5));
}

TEST_CASE("claim-figures: a lock is lost even if its holder never learns of it") {
    const Folder folder;
    const std::string silent = R"(
service = "redis"
cluster.servers = 1
lease.ttl = "5s"
service_settings.renewal = "none"
resource.fencing = "none"
workload.hold = "2s"
run.faults_for = "40s"
fault = [{ kind = "pause", aim = "holder", at = "10s", for = "8s" }]
claim = { label = "5 s", figures = ["losses"], contrast = { "60 s" = ["lease.ttl=60s"] } }
)";
    CHECK(check_claim(folder, folder.write("silent.toml", silent), silent));
    CHECK(cells_of(folder.lockstep_says("run silent.toml").out, "5 s").front() == "1");
}

TEST_CASE("claim-figures: the crash of a worker without a lock blocks nobody") {
    const Folder folder;
    folder.write("idle.toml", R"(
cluster.clients = 1
lease.ttl = "5s"
workload = { hold = "100ms", think = "20s" }
run.faults_for = "60s"
fault = [{ kind = "crash-kill", aim = "worker-a", at = "30s", for = "1s" }]
claim = { label = "5 s", figures = ["takeover"], contrast = { "60 s" = ["lease.ttl=60s"] } }
)");
    CHECK(cells_of(folder.lockstep_says("run idle.toml").out, "5 s").front() == "none");
}

}  // namespace lockstep::test::claim_figures
