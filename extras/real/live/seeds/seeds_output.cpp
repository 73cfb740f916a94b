// Writes a SeedsReport as text, JSON and JUnit XML.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/episodes/shard_writer.hpp"
#include "extras/real/live/seeds/merge_json.hpp"
#include "extras/real/live/seeds/seeds_report.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::live {
namespace {

using harness::ExitCode;
using text::grouped;
using text::printable;
using text::Tone;
using Seeds = std::vector<std::uint64_t>;

template <class T, class Row>
T sum_of(const SeedsReport& report, T Row::* member) {
    T sum{};
    for (const SeedRow& row : report.rows) sum = sum + row.*member;
    return sum;
}

std::string answer_of(const SeedsReport& report, const text::Paint& paint) {
    const std::string all = report.is_single ? fmt::format("seed {}", report.seeds.first)
                                             : text::counted(report.rows.size(), "seed");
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
                               report.interrupted ? "interrupted after " +
                                                        text::counted(report.rows.size(), "seed")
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
                             fmt::format("{} in {}", finding.kind, some_of(finding.runs)), width);
    const auto add = [&](const char* label, std::string_view result, const std::string& remark) {
        if (const Seeds seeds = report.seeds_with(result); !seeds.empty())
            text +=
                labelled(label, fmt::format("{} in {}: {}", result, some_of(seeds), remark), width);
    };
    add("limit", real::name_of(Outcome::ServerLimit), report.server_limit);
    add("no pass", real::name_of(Outcome::DidNotHit), "these runs prove nothing");
    for (const auto& [reason, count] : report.did_not_hit)
        text += labelled("", fmt::format("{}: {}", text::counted(count, "seed"), reason), width);
    add("no result", "timed-out", "raise --watchdog, or look for a program that never waits");
    add("no result", "error", "the programs could not be run");
    Seeds differing;
    for (const SeedRow& row : report.rows)
        if (row.repeats == false) differing.push_back(row.number);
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
        if (row.result == real::name_of(Outcome::Passed)) grants += row.grants;
    const std::size_t seeds = report.seeds_with(real::name_of(Outcome::Passed)).size();
    if (seeds == 0) return "";
    const bool has_permits = report.command.contains(" --permits ");
    return fmt::format("in {} with {} grants: {}, and the lock worked again after the faults{}",
                       text::counted(seeds, "seed"), grouped(grants),
                       has_permits ? "no holder without a permit" : "mutual exclusion",
                       report.subject.own ? "" : ". Only fencing covers a holder's grace period");
}

std::string range_text(const SeedsReport& report) {
    std::string text =
        fmt::format("{} to {}", report.seeds.first, report.seeds.first + (report.seeds.count - 1));
    if (report.shard) text += fmt::format(", which is part {}", to_string(*report.shard));
    if (report.out_of_time)
        text += "; the budget ended after " + text::counted(report.rows.size(), "seed");
    return text;
}

std::string rows_text(const SeedsReport& report, const text::Paint& paint) {
    using Align = text::Table::Align;
    text::Table table(
        {Align::Right, Align::Left, Align::Right, Align::Right, Align::Right, Align::Left});
    table.row({{"seed"}, {"result"}, {"faults"}, {"grants"}, {"simulated"}, {"digest"}});
    for (const SeedRow& row : report.rows)
        table.row({{std::to_string(row.number)},
                   {row.result},
                   {grouped(row.faults)},
                   {grouped(row.grants)},
                   {text::long_span_text(row.simulated)},
                   {row.digest ? digest_text(*row.digest) : ""}});
    return table.text(paint);
}

std::string server_of(const SeedsReport& report) {
    const std::string& service = report.options.service;
    if (report.server.empty()) return service.empty() ? "your server" : service;
    const std::size_t nodes = report.subject.setup.servers();
    if (nodes <= 1) return report.server;
    return fmt::format(
        "{} ({})", report.server,
        report.server.starts_with(service) ? fmt::format("{} nodes", nodes) : service);
}

}  // namespace

std::string summary_text(const SeedsReport& report, const text::Printing& printing) {
    const std::size_t width = report_width(printing);
    const Setup& setup = report.subject.setup;
    std::string text = answer_of(report, printing.paint) + "\n" + results_text(report, width);
    text += labelled("tested",
                     fmt::format("{}, TTL {}: {}", server_of(report), text::span_text(setup.ttl),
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
        text +=
            labelled("time", fmt::format("{} simulated, in {} of processor time",
                                         text::long_span_text(sum_of(report, &SeedRow::simulated)),
                                         report.processor_text()));
    text += labelled("lacking", joined(report.lacks, "\n"), width);
    if (tells_all && !report.is_single)
        text += labelled("not exercised", joined(report.not_tested(), "; "), width);
    if (printing.verbose && !report.is_single) text += "\n" + rows_text(report, printing.paint);
    return text;
}

std::string report_json(const SeedsReport& report) {
    const Setup& setup = report.subject.setup;
    ShardFacts facts{.server = server_of(report),
                     .exit_code = report.exit_code(),
                     .has_servers = setup.servers() > 0,
                     .numbers = report.all_seeds,
                     .runs = report.rows.size(),
                     .doubts = report.doubts(),
                     .not_tested = report.not_tested(),
                     .ttl = setup.ttl,
                     .lease = setup.lease,
                     .server_limit = report.server_limit,
                     .expected = report.subject.known};
    facts.own.number("format", format_of_seeds.newest);
    if (!report.subject.own)
        facts.own.text(setup.is_wrapper ? "wrapper" : "adapter", printable(report.clients));
    for (const SeedRow& row : report.rows) facts.add_row({}, row, row.grants);
    return shard_json(report, facts);
}

std::string report_junit(const SeedsReport& report) {
    using CaseResult = text::JunitCase::Result;
    text::JunitSuite suite{server_of(report) + ": " + report.clients, {}};
    const std::string range = "seeds " + range_text(report);
    for (const Finding& finding : report.findings) suite.cases.push_back(junit_case(finding));
    if (const Seeds seeds = report.seeds_with(real::name_of(Outcome::ServerLimit)); !seeds.empty())
        suite.cases.push_back({"server-limit", CaseResult::Skipped, "server-limit",
                               fmt::format("in {}: {}", some_of(seeds), report.server_limit), ""});
    add_mishaps(suite, report, range, report.seeds_with("timed-out"));
    if (report.exit_code() == ExitCode::Inconclusive)
        suite.cases.push_back(junit_error(range, "inconclusive", joined(report.doubts(), "; ")));
    if (report.exit_code() == ExitCode::AsExpected)
        suite.cases.push_back({range, CaseResult::Passed, "", "", ""});
    return text::junit_text("lockstep live", {std::move(suite)});
}

}  // namespace lockstep::real::live
