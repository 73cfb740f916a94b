// Writes a Report as JSON and JUnit XML, and merges the JSON of shards.
#include "core/base/format.hpp"
#include "extras/real/episodes/migrations.hpp"
#include "extras/real/episodes/shard_reader.hpp"
#include "extras/real/episodes/shard_writer.hpp"
#include "extras/real/verify/results/report.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

namespace lockstep::real::verify {
namespace {

using real::ShardValue;
using real::text_json;
using real::truth_json;
using text::array_of;
using text::JsonObject;
using text::printable;

constexpr ShardFormat format_of_shards{5, migrate_shard_of_verify};
/// In the order of the file, which may end early.
constexpr std::array stored_parts{Part::Likeliest,     Part::Groups,        Part::LookAlikes,
                                  Part::FurtherFaults, Part::Interleavings, Part::Infrastructure};

std::string cases_json(const Coverage& coverage) {
    std::vector<std::string> parts;
    parts.reserve(coverage.parts.size());
    for (const Part part : stored_parts)
        parts.push_back(JsonObject()
                            .text("part", part_names.at(static_cast<std::size_t>(part)))
                            .number("tried", coverage[part].tried)
                            .number("left", coverage[part].left)
                            .str());
    return JsonObject()
        .number("tried", coverage.all().tried)
        .number("left", coverage.all().left)
        .number("not_judged", coverage.not_judged)
        .raw("limited", truth_json(coverage.is_limited))
        .raw("listed", truth_json(coverage.is_listed))
        .text("go_on", printable(coverage.go_on))
        .raw("parts", "[" + joined(parts, ",") + "]")
        .str();
}

/// "none", "several" for a random seed, or kinds, as in "kill,pause"
std::string faults_text(const CaseRow& row) {
    std::vector<std::string> names;
    names.reserve(row.kinds.size());
    for (const FaultKind kind : row.kinds) names.emplace_back(traits_of(kind).name);
    return row.is_random ? "several" : names.empty() ? "none" : joined(names, ",");
}

CaseRow case_in(ShardValue json) {
    const std::string faults = json["fault"].text();
    CaseRow row{row_in(json), json["grants"].number(), faults == "several",
                {},           json["request"].text(),  json["runs"].number()};
    std::istringstream names(faults);
    for (std::string name; std::getline(names, name, ',');)
        if (const auto* const kind = std::ranges::find(fault_table, name, &FaultTraits::name);
            kind != fault_table.end())
            row.kinds.push_back(static_cast<FaultKind>(kind - fault_table.begin()));
    return row;
}

/// The command to go on is that of an undecided shard, if there is one.
void add_coverage(Coverage& coverage, ShardValue json, bool is_undecided) {
    const std::vector<ShardValue> parts = json["parts"].elements();
    for (std::size_t i = 0; i < std::min(parts.size(), coverage.parts.size()); ++i) {
        coverage[stored_parts.at(i)].tried += parts[i]["tried"].number();
        coverage[stored_parts.at(i)].left += parts[i]["left"].number();
    }
    coverage.not_judged += json["not_judged"].number();
    coverage.is_limited = coverage.is_limited || json["limited"].truth() == true;
    coverage.is_listed = coverage.is_listed && !parts.empty() && json["listed"].truth() == true;
    if (std::string go_on = json["go_on"].text();
        !go_on.empty() && (coverage.go_on.empty() || is_undecided))
        coverage.go_on = std::move(go_on);
}

void add_shard(Report& report, ShardValue json) {
    const ShardValue whole = json["exploration"];
    report.known_cases = whole["seeds"].number();
    report.has_servers = whole["has_servers"].truth() == true;
    report.workers = json["workers"].number();
    for (const ShardValue row : json["seeds"].elements()) report.cases.push_back(case_in(row));
    if (json.has("cases"))
        add_coverage(
            report.coverage, json["cases"],
            json.has("exit_code") && json["exit_code"].number() ==
                                         static_cast<std::uint64_t>(harness::ExitCode::Undecided));
    report.other_runs += json["other_runs"].number();
    for (std::string& warning : json["warnings"].texts())
        report.warnings.insert(std::move(warning));
    if (report.known_cases == 0) report.doubt = joined(json["inconclusive"].texts(), "; ");
    add_findings(report.set_aside, json["set_aside"]);
    report.stops_workers = json["stops_workers"].truth() == true;
    for (std::string& kind : json["allowed_kinds"].texts())
        report.allowed_kinds.insert(std::move(kind));
    for (std::string& kind : json["listed_kinds"].texts())
        report.listed_kinds.insert(std::move(kind));
    if (report.limits.empty()) report.limits = json["limits"].text();
    for (std::string& limit : json["lowered"].texts())
        if (!std::ranges::contains(report.lowered, limit))
            report.lowered.push_back(std::move(limit));
    report.has_reasons = json.has("missing_kinds");
    if (!report.has_reasons) return;
    for (const ShardValue one : json["missing_kinds"].elements())
        report.missing_kinds.emplace(one["kind"].text(), one["reason"].text());
}

}  // namespace

bool is_report(const std::string& path) {
    return shard_has(path, "workers");
}

Result<Report> merged_report(const std::vector<std::string>& paths, bool is_partial) {
    Report report;
    report.coverage.is_listed = true;
    bool has_coverage = false;
    const auto missing =
        merge_shards(paths, is_partial, format_of_shards, report, [&](ShardValue json) {
            add_shard(report, json);
            has_coverage = json.has("cases");
        });
    if (!missing) return missing.error();
    for (auto* findings : {&report.findings, &report.set_aside})
        for (Finding& finding : *findings) finding.names_seed = false;
    if (has_coverage) {
        report.coverage.missing_shards = missing.value();
        return report;
    }
    const std::uint64_t tried = report.cases.size();
    report.coverage[Part::Groups] = {tried, std::max(report.known_cases, tried) - tried};
    if (tried < report.known_cases && !is_partial && report.failed() == 0)
        return ended_early(tried, report.known_cases);
    return report;
}

std::string report_json(const Report& report) {
    ShardFacts facts{.server = report.server,
                     .exit_code = report.exit_code(),
                     .has_servers = report.has_servers,
                     .numbers = {1, report.known_cases},
                     .runs = report.runs(),
                     .doubts = report.doubts(),
                     .not_tested = report.not_tested()};
    facts.own.number("workers", report.workers)
        .number("format", format_of_shards.newest)
        .raw("cases", cases_json(report.coverage))
        .number("other_runs", report.other_runs)
        .raw("sampled", array_of(report.sampled(), text_json))
        .raw("warnings", array_of(report.warnings, text_json))
        .raw("set_aside", array_of(report.set_aside, finding_json))
        .raw("strict", "true")
        .raw("stops_workers", truth_json(report.stops_workers))
        .raw("allowed_kinds", array_of(report.allowed_kinds, text_json))
        .raw("listed_kinds", array_of(report.listed_kinds, text_json))
        .text("limits", report.limits)
        .raw("lowered", array_of(report.lowered, text_json))
        .raw("missing_kinds", array_of(report.missing_kinds, [](const auto& one) {
                 return JsonObject().text("kind", one.first).text("reason", one.second).str();
             }));
    for (const CaseRow& row : report.cases)
        facts.add_row(JsonObject()
                          .text("fault", faults_text(row))
                          .text("request", printable(row.request))
                          .number("runs", row.runs),
                      row, row.requests);
    return shard_json(report, facts);
}

std::string report_junit(const Report& report) {
    using CaseResult = text::JunitCase::Result;
    using harness::ExitCode;
    text::JunitSuite suite{report.server + ": " + report.clients, {}};
    const std::string range = report.shard ? "cases of shard " + to_string(*report.shard) : "cases";
    const auto add_error = [&](const char* kind, const std::string& text) {
        suite.cases.push_back(junit_error(range, kind, text));
    };
    for (const auto* findings : {&report.findings, &report.set_aside})
        for (const Finding& finding : *findings) suite.cases.push_back(junit_case(finding));
    add_mishaps(suite, report, range, numbers_with(report.cases, "timed-out"));
    const std::uint64_t left = report.coverage.all().left;
    if (left > 0 && report.failed() == 0) {
        const std::string text = fmt::format("{} cases are left\n{}", left, report.coverage.go_on);
        if (report.coverage[Part::Likeliest].left > 0)
            add_error("undecided", text);
        else
            suite.cases.push_back({range + ": the rest", CaseResult::Skipped, "left",
                                   text.substr(0, text.find('\n')), text});
    }
    if (report.failures_cut_short() > 0 && report.failed() == 0)
        add_error("undecided", "a run has failed, and the runs that judge it were cut short");
    if (report.exit_code() == ExitCode::Inconclusive)
        add_error("inconclusive", joined(report.doubts(), "; "));
    if (report.exit_code() == ExitCode::AsExpected)
        suite.cases.push_back({range, CaseResult::Passed, "", "", ""});
    return text::junit_text("lockstep verify", {std::move(suite)});
}

}  // namespace lockstep::real::verify
