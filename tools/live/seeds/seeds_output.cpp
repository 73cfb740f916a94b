// Writes a SeedsReport as text, JSON and JUnit XML.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/json_writer.hpp"
#include "support/text/junit.hpp"
#include "tools/live/seeds/episode_repro.hpp"
#include "tools/live/seeds/seeds_report.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

namespace lockstep::adapter {
namespace {

using harness::ExitCode;
using harness::grouped;
using harness::printable;
using harness::Tone;
using history::JsonObject;
using Seeds = std::vector<std::uint64_t>;

std::string seeds_text(std::uint64_t count) {
    return fmt::format("{} seed{}", grouped(count), count == 1 ? "" : "s");
}

/// "12 seeds (3, 8, 9, 14, 20, ...)"
std::string some_of(const Seeds& seeds) {
    constexpr std::size_t most_named = 5;
    if (seeds.size() == 1) return fmt::format("seed {}", seeds.front());
    std::vector<std::string> named;
    for (std::size_t i = 0; i < std::min(seeds.size(), most_named); ++i)
        named.push_back(std::to_string(seeds[i]));
    if (seeds.size() > most_named) named.emplace_back("...");
    return fmt::format("{} ({})", seeds_text(seeds.size()), joined(named));
}

template <class T>
T sum_of(const SeedsReport& report, T SeedRow::* member) {
    T sum{};
    for (const SeedRow& row : report.rows) sum = sum + row.*member;
    return sum;
}

std::string answer_of(const SeedsReport& report, const harness::Paint& paint) {
    const std::string all = report.is_single ? fmt::format("seed {}", report.seeds.first)
                                             : seeds_text(report.rows.size());
    switch (report.exit_code()) {
        case ExitCode::Violated:
            if (report.is_single)
                return fmt::format("{}  {}  {}: {}", paint(Tone::Bad, "FAILED"), all,
                                   report.findings.front().kind,
                                   printable(report.findings.front().played.result.verdict.text));
            return fmt::format("{}  {} of {}", paint(Tone::Bad, "FAILED"), grouped(report.failed()),
                               all);
        case ExitCode::BadInput:
            return fmt::format("{}  the programs could not be run in {}", paint(Tone::Bad, "ERROR"),
                               some_of(report.seeds_with("error")));
        case ExitCode::Undecided:
            return fmt::format("{}  {}", paint(Tone::Warn, "UNDECIDED"),
                               report.interrupted
                                   ? "interrupted after " + seeds_text(report.rows.size())
                                   : "not every seed has a result");
        case ExitCode::Inconclusive:
            return fmt::format("{}  {}: {}", paint(Tone::Warn, "INCONCLUSIVE"), all,
                               joined(report.doubts(), "; "));
        default:
            return fmt::format("{}  {}, {}", paint(Tone::Good, "PASSED"), all,
                               !report.findings.empty()       ? "no unexpected failure"
                               : !report.server_limit.empty() ? "no failure but the server's limit"
                                                              : "no failure");
    }
}

/// The seeds that did not simply pass.
std::string results_text(const SeedsReport& report, std::size_t width) {
    std::string text;
    for (const Finding& finding : report.findings)
        if (finding.is_expected || !report.is_single)
            text += labelled(finding.is_expected ? "expected" : "failed",
                             fmt::format("{} in {}", finding.kind, some_of(finding.seeds)), width);
    const auto add = [&](const char* label, std::string_view result, const std::string& remark) {
        if (const Seeds seeds = report.seeds_with(result); !seeds.empty())
            text +=
                labelled(label, fmt::format("{} in {}: {}", result, some_of(seeds), remark), width);
    };
    add("limit", name_of(Outcome::ServerLimit), report.server_limit);
    add("no pass", name_of(Outcome::DidNotHit), "these runs prove nothing");
    for (const auto& [reason, count] : report.did_not_hit)
        text += labelled("", fmt::format("{}: {}", seeds_text(count), reason), width);
    add("no result", "timed-out", "raise --watchdog, or look for a program that never waits");
    add("no result", "error", "the programs could not be run");
    Seeds differing;
    for (const SeedRow& row : report.rows)
        if (row.repeats == false) differing.push_back(row.seed);
    if (!differing.empty() && !report.is_single)
        text += labelled("warning", "a second run was different in " + some_of(differing), width);
    return text;
}

std::string faults_text(const SeedsReport& report) {
    std::uint64_t planned = 0;
    std::vector<std::string> kinds;
    for (const auto& [kind, count] : report.faults) {
        planned += count.planned;
        if (count.started > 0) kinds.push_back(fmt::format("{} {}", grouped(count.started), kind));
    }
    return fmt::format("{} of {} fired{}{}", grouped(sum_of(report, &SeedRow::faults)),
                       grouped(planned), kinds.empty() ? "" : ": ", joined(kinds));
}

std::string held_text(const SeedsReport& report) {
    std::uint64_t grants = 0;
    for (const SeedRow& row : report.rows)
        if (row.result == name_of(Outcome::Passed)) grants += row.grants;
    const std::size_t seeds = report.seeds_with(name_of(Outcome::Passed)).size();
    if (seeds == 0) return "";
    const bool has_permits = report.command.find(" --permits ") != std::string::npos;
    return fmt::format("in {} with {} grants: {}, and the lock worked again after the faults{}",
                       seeds_text(seeds), grouped(grants),
                       has_permits ? "no holder without a permit" : "mutual exclusion",
                       report.subject.own ? "" : ". Only fencing covers a holder's grace period");
}

std::string range_text(const SeedsReport& report) {
    std::string text =
        fmt::format("{} to {}", report.seeds.first, report.seeds.first + (report.seeds.count - 1));
    if (report.shard) text += fmt::format(", which is shard {}", to_string(*report.shard));
    if (report.out_of_time) text += "; the budget ended after " + seeds_text(report.rows.size());
    return text;
}

std::string rows_text(const SeedsReport& report, const harness::Paint& paint) {
    using Align = harness::Table::Align;
    harness::Table table(
        {Align::Right, Align::Left, Align::Right, Align::Right, Align::Right, Align::Left});
    table.row({{"seed"}, {"result"}, {"faults"}, {"grants"}, {"simulated"}, {"digest"}});
    for (const SeedRow& row : report.rows)
        table.row({{std::to_string(row.seed)},
                   {row.result},
                   {grouped(row.faults)},
                   {grouped(row.grants)},
                   {harness::long_span_text(row.simulated)},
                   {row.digest ? digest_text(*row.digest) : ""}});
    return table.text(paint);
}

template <class Items, class ToJson>
std::string array_of(const Items& items, ToJson to_json) {
    std::vector<std::string> elements;
    elements.reserve(items.size());
    for (const auto& item : items) elements.push_back(to_json(item));
    return "[" + joined(elements, ",") + "]";
}

std::string text_json(const std::string& text) {
    std::vector<std::string> lines;
    std::istringstream stream(text);
    for (std::string line; std::getline(stream, line);) lines.push_back(printable(line));
    return JsonObject().text("text", joined(lines, "\n")).str();
}

const char* truth_json(std::optional<bool> truth) {
    return !truth ? "null" : *truth ? "true" : "false";
}

std::string seed_json(const SeedRow& row) {
    JsonObject json;
    if (!row.fault.empty())
        json.text("fault", row.fault)
            .text("request", printable(row.request))
            .number("runs", row.runs);
    return json.number("seed", row.seed)
        .text("result", row.result)
        .raw("digest", row.digest ? history::quoted(digest_text(*row.digest)) : "null")
        .raw("repeats", truth_json(row.repeats))
        .number("grants", row.grants)
        .number("faults", row.faults)
        .number("simulated_ns", row.simulated.ns)
        .str();
}

std::string finding_json(const Finding& finding) {
    const auto file = [&](const char* ending) {
        return finding.stem.empty() ? "" : printable(finding.stem + ending);
    };
    return JsonObject()
        .text("kind", finding.kind)
        .text("text", printable(finding.played.result.verdict.text))
        .raw("expected", truth_json(finding.is_expected))
        .raw("seeds", array_of(finding.seeds, [](std::uint64_t n) { return std::to_string(n); }))
        .number("seed", finding.seed)
        .raw("repeats", truth_json(finding.doubt.empty() ? finding.played.repeats : false))
        .text("warning", printable(finding.doubt))
        .text("shrunk", finding.reduction)
        .raw("faults", array_of(finding.faults, text_json))
        .text("advice", finding.advice)
        .text("repro", printable(finding.repro))
        .text("timeline", file(".html"))
        .text("history", file(".jsonl"))
        .text("log", file(".log"))
        .text("again", printable(finding.again))
        .str();
}

/// This is the same in all shards.
std::string exploration_json(const SeedsReport& report) {
    return JsonObject()
        .text("command", printable(report.command))
        .text("build", report.build)
        .raw("has_servers", truth_json(report.subject.setup.servers() > 0))
        .number("first_seed", report.all_seeds.first)
        .number("seeds", report.all_seeds.count)
        .number("shards", report.shard.value_or(harness::Shard{}).count)
        .raw("expect", array_of(report.subject.known, text_json))
        .str();
}

std::string fault_json(const std::pair<const std::string, harness::FaultCount>& kind) {
    return JsonObject()
        .text("kind", kind.first)
        .number("planned", kind.second.planned)
        .number("started", kind.second.started)
        .number("missed", kind.second.missed)
        .str();
}

std::string cases_json(const verify::Coverage& coverage) {
    std::vector<std::string> parts;
    parts.reserve(coverage.parts.size());
    for (std::size_t i = 0; i < coverage.parts.size(); ++i)
        parts.push_back(JsonObject()
                            .text("part", verify::part_names.at(i))
                            .number("tried", coverage.parts.at(i).tried)
                            .number("left", coverage.parts.at(i).left)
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

}  // namespace

std::string server_of(const SeedsReport& report) {
    const std::string& service = report.options.service;
    if (report.server.empty()) return service.empty() ? "your server" : service;
    const std::size_t nodes = report.subject.setup.servers();
    if (nodes <= 1 || report.subject.application) return report.server;
    return fmt::format(
        "{} ({})", report.server,
        report.server.starts_with(service) ? fmt::format("{} nodes", nodes) : service);
}

std::string processor_text(const SeedsReport& report) {
    return report.processor < seconds(10) ? rough_text(report.processor)
                                          : harness::long_span_text(report.processor);
}

std::string summary_text(const SeedsReport& report, const harness::Printing& printing) {
    const std::size_t width = report_width(printing);
    const Setup& setup = report.subject.setup;
    std::string text = answer_of(report, printing.paint) + "\n" + results_text(report, width);
    text += labelled("tested",
                     fmt::format("{}, TTL {}: {}", server_of(report), harness::span_text(setup.ttl),
                                 report.clients),
                     width);
    if (setup.lease > setup.ttl * 3 / 2)
        text += labelled("lease", "a dead holder keeps the lock for " + rough_text(setup.lease));
    const bool is_usual_range = report.seeds.first == 1 && !report.shard && !report.out_of_time;
    if (!report.is_single && (printing.verbose || !is_usual_range))
        text += labelled("seeds", range_text(report), width);
    if (std::ranges::none_of(report.rows,
                             [](const SeedRow& row) { return row.digest.has_value(); }))
        return text + labelled("lacking", joined(report.lacks, "\n"), width);
    // What held beside a failure proves little, so the details wait until it is mended.
    const bool tells_all = printing.verbose || report.failed() == 0;
    if (tells_all) text += labelled("faults", faults_text(report), width);
    if (report.exit_code() == ExitCode::AsExpected)
        text += labelled("held", held_text(report), width);
    if (printing.verbose) text += labelled("grants", grouped(sum_of(report, &SeedRow::grants)));
    if (tells_all)
        text += labelled("time",
                         fmt::format("{} simulated, in {} of processor time",
                                     harness::long_span_text(sum_of(report, &SeedRow::simulated)),
                                     processor_text(report)));
    text += labelled("lacking", joined(report.lacks, "\n"), width);
    if (tells_all && !report.is_single)
        text += labelled("not tested", joined(report.not_tested(), "; "), width);
    if (printing.verbose && !report.is_single) text += "\n" + rows_text(report, printing.paint);
    return text;
}

std::string report_json(const SeedsReport& report) {
    const Setup& setup = report.subject.setup;
    JsonObject json;
    json.text("server", printable(server_of(report))).text("clients", printable(report.clients));
    if (report.subject.application)
        json.number("workers", std::uint64_t{report.subject.application->workers()})
            .number("format", format_of_verify_shards)
            .raw("cases", cases_json(report.coverage))
            .number("other_runs", report.other_runs)
            .raw("sampled", array_of(report.sampled, text_json))
            .raw("warnings", array_of(report.warnings, text_json));
    else if (!report.subject.own)
        json.text(setup.is_wrapper ? "wrapper" : "adapter", printable(report.clients));
    return json.number("ttl_ns", setup.ttl.ns)
               .number("lease_ns", setup.lease.ns)
               .number("exit_code", static_cast<std::int64_t>(report.exit_code()))
               .raw("interrupted", truth_json(report.interrupted))
               .raw("out_of_time", truth_json(report.out_of_time))
               .text("error", printable(report.error))
               .text("server_limit", printable(report.server_limit))
               .raw("exploration", exploration_json(report))
               .number("shard", report.shard.value_or(harness::Shard{}).index)
               .number("runs", report.runs())
               .number("failed", report.failed())
               .number("grants", sum_of(report, &SeedRow::grants))
               .number("simulated_ns", sum_of(report, &SeedRow::simulated).ns)
               .number("processor_ns", report.processor.ns)
               .raw("faults", array_of(report.faults, fault_json))
               .raw("inconclusive", array_of(report.doubts(), text_json))
               .raw("did_not_hit", array_of(report.did_not_hit,
                                            [](const auto& miss) {
                                                return JsonObject()
                                                    .text("text", printable(miss.first))
                                                    .number("seeds", miss.second)
                                                    .str();
                                            }))
               .raw("lacks", array_of(report.lacks, text_json))
               .raw("not_tested", array_of(report.not_tested(), text_json))
               .raw("failures", array_of(report.findings, finding_json))
               .raw("seeds", array_of(report.rows, seed_json))
               .str() +
           "\n";
}

std::string report_junit(const SeedsReport& report) {
    using CaseResult = harness::JunitCase::Result;
    harness::JunitSuite suite{server_of(report) + ": " + report.clients, {}};
    const bool has_cases = report.subject.application.has_value();
    const std::string range = !has_cases     ? "seeds " + range_text(report)
                              : report.shard ? "cases of shard " + to_string(*report.shard)
                                             : "cases";
    const auto add_error = [&](const char* kind, const std::string& text) {
        suite.cases.push_back({fmt::format("{}: {}", range, kind), CaseResult::Error, kind,
                               text.substr(0, text.find('\n')), text});
    };
    for (const Finding& finding : report.findings)
        suite.cases.push_back({finding.kind,
                               finding.is_expected ? CaseResult::Skipped : CaseResult::Failed,
                               finding.kind,
                               (has_cases ? "" : fmt::format("in {}: ", some_of(finding.seeds))) +
                                   finding.played.result.verdict.text,
                               finding_text(finding, {.paint = {}, .verbose = true})});
    if (const Seeds seeds = report.seeds_with(name_of(Outcome::ServerLimit)); !seeds.empty())
        suite.cases.push_back({"server-limit", CaseResult::Skipped, "server-limit",
                               fmt::format("in {}: {}", some_of(seeds), report.server_limit), ""});
    if (!report.lacks.empty())
        suite.cases.push_back({"all calls were simulated", CaseResult::Skipped, "lacks",
                               *report.lacks.begin(), joined(report.lacks, "\n")});
    if (!report.error.empty()) add_error("error", report.error);
    if (report.interrupted) add_error("interrupted", "a signal ended the exploration");
    if (const Seeds seeds = report.seeds_with("timed-out"); !seeds.empty())
        add_error("timed-out", "no result in " + some_of(seeds));
    const std::uint64_t left = report.coverage.all().left;
    if (left > 0 && report.failed() == 0) {
        const std::string text = fmt::format("{} cases are left\n{}", left, report.coverage.go_on);
        if (report.coverage[verify::Part::Likeliest].left > 0)
            add_error("undecided", text);
        else
            suite.cases.push_back({range + ": the rest", CaseResult::Skipped, "left",
                                   text.substr(0, text.find('\n')), text});
    }
    if (report.exit_code() == ExitCode::Inconclusive)
        add_error("inconclusive", joined(report.doubts(), "; "));
    if (report.exit_code() == ExitCode::AsExpected)
        suite.cases.push_back({range, CaseResult::Passed, "", "", ""});
    return harness::junit_text(has_cases ? "lockstep verify" : "lockstep live", {std::move(suite)});
}

}  // namespace lockstep::adapter
