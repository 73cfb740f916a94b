#include "extras/real/episodes/shard_writer.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

namespace lockstep::real {
namespace {

using text::JsonObject;
using text::printable;
using CaseResult = text::JunitCase::Result;

/// This is the same in all shards.
std::string exploration_json(const Tally& tally, const ShardFacts& facts) {
    return JsonObject()
        .text("command", printable(tally.command))
        .text("build", tally.build)
        .raw("has_servers", truth_json(facts.has_servers))
        .number("first_seed", facts.numbers.first)
        .number("seeds", facts.numbers.count)
        .number("shards", tally.shard.value_or(harness::Shard{}).count)
        .raw("expect", text::array_of(facts.expected, text_json))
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

}  // namespace

std::string some_of(const std::vector<std::uint64_t>& seeds) {
    constexpr std::size_t most_named = 5;
    if (seeds.size() == 1) return fmt::format("seed {}", seeds.front());
    std::vector<std::string> named;
    for (std::size_t i = 0; i < std::min(seeds.size(), most_named); ++i)
        named.push_back(std::to_string(seeds[i]));
    if (seeds.size() > most_named) named.emplace_back("...");
    return fmt::format("{} ({})", text::counted(seeds.size(), "seed"), joined(named));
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

void ShardFacts::add_row(JsonObject own_keys, const RunRow& row, std::uint64_t work) {
    all_work += work;
    simulated += row.simulated;
    rows.push_back(own_keys.number("seed", row.number)
                       .text("result", row.result)
                       .raw("digest", row.digest ? text::quoted(digest_text(*row.digest)) : "null")
                       .raw("repeats", truth_json(row.repeats))
                       .number("grants", work)
                       .number("faults", row.faults)
                       .number("simulated_ns", row.simulated.ns)
                       .str());
}

std::string finding_json(const Finding& finding) {
    const auto file = [&](const char* ending) {
        return finding.stem.empty() ? "" : printable(finding.stem + ending);
    };
    JsonObject json;
    if (!finding.group.empty()) json.text("group", printable(finding.group));
    if (!finding.excuse.empty()) json.text("excuse", printable(finding.excuse));
    return json.text("kind", finding.kind)
        .text("text", printable(finding.played.result.verdict.text))
        .raw("expected", truth_json(finding.is_expected))
        .raw("seeds",
             text::array_of(finding.runs, [](std::uint64_t n) { return std::to_string(n); }))
        .number("seed", finding.run)
        .raw("repeats", truth_json(finding.doubt.empty() ? finding.played.repeats : false))
        .text("warning", printable(finding.doubt))
        .text("shrunk", finding.reduction)
        .raw("faults", text::array_of(finding.faults, text_json))
        .text("advice", finding.advice)
        .text("repro", printable(finding.repro))
        .text("timeline", file(".html"))
        .text("history", file(".jsonl"))
        .text("log", file(".log"))
        .text("again", printable(finding.again))
        .str();
}

std::string shard_json(const Tally& tally, const ShardFacts& facts) {
    JsonObject json;
    json.text("server", printable(facts.server))
        .text("clients", printable(tally.clients))
        .members(facts.own);
    return json.number("ttl_ns", facts.ttl.ns)
               .number("lease_ns", facts.lease.ns)
               .number("exit_code", static_cast<std::int64_t>(facts.exit_code))
               .raw("interrupted", truth_json(tally.interrupted))
               .raw("out_of_time", truth_json(tally.out_of_time))
               .text("error", printable(tally.error))
               .text("server_limit", printable(facts.server_limit))
               .raw("exploration", exploration_json(tally, facts))
               .number("command_checksum", tally.command_checksum)
               .number("shard", tally.shard.value_or(harness::Shard{}).index)
               .number("runs", facts.runs)
               .number("failed", tally.failed())
               .number("grants", facts.all_work)
               .number("simulated_ns", facts.simulated.ns)
               .number("processor_ns", tally.processor.ns)
               .raw("faults", text::array_of(tally.faults, fault_json))
               .raw("inconclusive", text::array_of(facts.doubts, text_json))
               .raw("did_not_hit", text::array_of(tally.did_not_hit,
                                                  [](const auto& miss) {
                                                      return JsonObject()
                                                          .text("text", printable(miss.first))
                                                          .number("seeds", miss.second)
                                                          .str();
                                                  }))
               .raw("lacks", text::array_of(tally.lacks, text_json))
               .raw("not_tested", text::array_of(facts.not_tested, text_json))
               .raw("failures", text::array_of(tally.findings, finding_json))
               .raw("seeds", text::array_of(facts.rows, std::identity()))
               .str() +
           "\n";
}

text::JunitCase junit_case(const Finding& finding) {
    const bool counts = !finding.is_expected && finding.excuse.empty();
    return {finding.group.empty() ? finding.kind : finding.kind + ": " + finding.group,
            counts ? CaseResult::Failed : CaseResult::Skipped, finding.kind,
            (finding.names_seed ? fmt::format("in {}: ", some_of(finding.runs)) : "") +
                finding.played.result.verdict.text,
            finding_text(finding, {.paint = {}, .verbose = true})};
}

text::JunitCase junit_error(const std::string& range, const char* kind, const std::string& text) {
    return {fmt::format("{}: {}", range, kind), CaseResult::Error, kind,
            text.substr(0, text.find('\n')), text};
}

void add_mishaps(text::JunitSuite& suite, const Tally& tally, const std::string& range,
                 const std::vector<std::uint64_t>& timed_out) {
    const auto add_error = [&](const char* kind, const std::string& text) {
        suite.cases.push_back(junit_error(range, kind, text));
    };
    if (!tally.lacks.empty())
        suite.cases.push_back({"all calls were simulated", CaseResult::Skipped, "lacks",
                               *tally.lacks.begin(), joined(tally.lacks, "\n")});
    if (!tally.error.empty()) add_error("error", tally.error);
    if (tally.interrupted) add_error("interrupted", "a signal ended the exploration");
    if (!timed_out.empty()) add_error("timed-out", "no result in " + some_of(timed_out));
}

}  // namespace lockstep::real
