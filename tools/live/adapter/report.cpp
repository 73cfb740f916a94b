#include "tools/live/adapter/report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/json_writer.hpp"
#include "support/text/junit.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <sstream>
#include <utility>

namespace lockstep::adapter {
namespace {

using harness::Tone;

bool needs_attention(const Row& row) {
    return row.verdict.outcome >= Outcome::DidNotHit && !row.is_expected;
}

Tone tone_of(const Row& row) {
    if (row.verdict.outcome == Outcome::Passed && !row.misses_expected && !row.repeats.has_value())
        return Tone::Good;
    return is_failure(row.verdict.outcome) && !row.is_expected ? Tone::Bad : Tone::Warn;
}

std::string result_words(const Row& row) {
    std::string words(words_of(row.verdict.outcome));
    if (row.runs > 1) words += fmt::format(" in {} of {}", row.runs_alike, row.runs);
    if (!row.difference.empty())
        words += ", but a second run differed";
    else if (row.repeats == false)
        words += is_failure(row.verdict.outcome) ? ", but not in a second try"
                                                 : ", but only in a second try";
    if (row.is_expected) words += ", as expected";
    if (row.misses_expected) words += ", but expected to fail";
    return words;
}

/// What to change, where to look, and how to repeat it.
std::string next_steps(const Row& row, std::size_t width) {
    constexpr std::size_t column = 13;
    std::string text;
    for (const std::string& lines : {row.verdict.details, row.difference}) {
        std::istringstream details(lines);
        for (std::string line; std::getline(details, line);) text += "  " + line + "\n";
    }
    if (!row.advice.empty())
        text += "  change     " + harness::wrapped(row.advice, column, width) + "\n";
    return text + fmt::format("  timeline   {0}.html\n  log        {0}.log\n  {1}  {2}\n", row.stem,
                              row.difference.empty() ? "reproduce" : "try again",
                              harness::printable(row.again));
}

std::string summary_of(const Report& report) {
    std::map<std::string, std::size_t> counts;
    for (const Row& row : report.rows)
        ++counts[row.is_expected                               ? "failed as expected"
                 : row.misses_expected                         ? "did not fail as expected"
                 : is_failure(row.verdict.outcome)             ? "failed"
                 : row.verdict.outcome == Outcome::Passed      ? "passed"
                 : row.verdict.outcome == Outcome::Blocks      ? "blocked"
                 : row.verdict.outcome == Outcome::ServerLimit ? "at a limit of the server"
                 : row.verdict.outcome == Outcome::NotTested   ? "not tested"
                                                               : "inconclusive"];
    std::vector<std::string> parts;
    parts.reserve(counts.size() + 1);
    for (const auto& [what, count] : counts) parts.push_back(fmt::format("{} {}", count, what));
    if (report.interrupted) parts.emplace_back("the others were interrupted");
    if (!report.error.empty()) parts.emplace_back("an error ended the others");
    std::string text = fmt::format(
        "{} situation{}{}: {}. All timelines, histories and logs are in {}\n", report.rows.size(),
        report.rows.size() == 1 ? "" : "s",
        report.simulated ? " in " + rough_text(*report.simulated) + " of simulated time" : "",
        joined(parts, ", "), report.folder);
    if (std::ranges::any_of(report.rows, [](const Row& row) {
            return row.verdict.survived == false && row.verdict.outcome == Outcome::Passed;
        }))
        text +=
            "A short fault cost the holder its lock. That is safe; --must-survive makes it a "
            "failure.\n";
    if ((report.interrupted || !report.error.empty()) && counts.contains("failed"))
        text +=
            "The advice is provisional: no trial has shown that these failures need their "
            "faults.\n";
    if (!report.lacks.empty())
        text +=
            "The programs needed what the sandbox lacks, so they may act otherwise without it:\n";
    for (const std::string& lack : report.lacks) text += "  " + harness::printable(lack) + "\n";
    return text;
}

const char* truth_json(std::optional<bool> truth) {
    return !truth ? "null" : *truth ? "true" : "false";
}

history::JsonObject verdict_json(const Verdict& verdict, const std::string& stem) {
    return history::JsonObject()
        .text("result", name_of(verdict.outcome))
        .text("text", harness::printable(verdict.text))
        .raw("survived", truth_json(verdict.survived))
        .text("timeline", stem + ".html")
        .text("history", stem + ".jsonl")
        .text("log", stem + ".log");
}

std::string texts_json(const std::vector<std::string>& texts) {
    std::vector<std::string> objects;
    objects.reserve(texts.size());
    for (const std::string& text : texts)
        objects.push_back(history::JsonObject().text("text", harness::printable(text)).str());
    return "[" + joined(objects, ",") + "]";
}

history::JsonObject row_members(const Row& row) {
    std::vector<std::string> trials;
    for (const FinishedTrial& one : row.trials) {
        history::JsonObject trial;
        trial.number("run", std::uint64_t{one.run});
        if (one.trial.play.target) trial.text("message", name_of(*one.trial.play.target));
        if (one.trial.play.reader) trial.text("reader", client_name(*one.trial.play.reader));
        if (one.trial.seed)
            trial.number("seed", *one.trial.seed)
                .text("digest", fmt::format("{:016x}", one.digest));
        if (!one.difference.empty()) trial.text("difference", one.difference);
        trials.push_back(trial.members(verdict_json(one.verdict, one.trial.stem)).str());
    }
    return history::JsonObject()
        .text("name", row.name)
        .text("title", row.title)
        .members(verdict_json(row.verdict, row.stem))
        .raw("expected", row.is_expected ? "true" : "false")
        .raw("misses_expected", row.misses_expected ? "true" : "false")
        .number("runs", std::uint64_t{row.runs})
        .number("runs_with_result", std::uint64_t{row.runs_alike})
        .raw("repeats", truth_json(row.repeats))
        .text("advice", row.advice)
        .text("again", harness::printable(row.again))
        .raw("trials", "[" + joined(trials, ",") + "]");
}

std::string row_json(const Row& row) {
    std::vector<std::string> others;
    others.reserve(row.other_causes.size());
    for (const Row& other : row.other_causes) others.push_back(row_members(other).str());
    return row_members(row).raw("other_causes", "[" + joined(others, ",") + "]").str();
}

}  // namespace

std::string report_text(const Report& report, const harness::Printing& printing) {
    using Align = harness::Table::Align;
    const Setup& setup = report.setup;
    std::string text = fmt::format("{}, TTL {}: {}\n", report.server, harness::span_text(setup.ttl),
                                   harness::printable(setup.command));
    if (setup.lease > setup.ttl * 3 / 2)
        text +=
            fmt::format("A dead holder really keeps the lock for {}.\n", rough_text(setup.lease));
    harness::Table table({Align::Left, Align::Left, Align::Left});
    for (const Row& row : report.rows)
        table.row({{row.title}, {result_words(row), tone_of(row)}, {row.verdict.text}});
    text += "\n" + table.text(printing.paint, "  ", printing.width) + "\n";
    const auto explain = [&](const Row& row) {
        text += fmt::format("{}: {}\n{}\n", printing.paint(tone_of(row), row.title),
                            row.verdict.text, next_steps(row, printing.width));
    };
    // A failure that needs no fault is explained once.
    std::set<std::string> explained;
    for (const Row& row : report.rows) {
        if (!needs_attention(row) && row.verdict.outcome != Outcome::ServerLimit) continue;
        const bool is_new =
            explained.insert(row.also_in == nullptr ? row.name : row.also_in->name).second;
        if (is_new || row.also_in == nullptr) explain(row);
        for (const Row& other : row.other_causes) explain(other);
    }
    constexpr std::string_view heading = "Not tested: ";
    return fmt::format("{}{}{}{}.\n", text, summary_of(report), heading,
                       harness::wrapped(harness::printable(joined(report.not_tested, "; ")),
                                        heading.size(), printing.width));
}

std::string report_json(const Report& report) {
    std::vector<std::string> rows;
    rows.reserve(report.rows.size());
    for (const Row& row : report.rows) rows.push_back(row_json(row));
    return history::JsonObject()
               .text("server", harness::printable(report.server))
               .text(report.setup.is_wrapper ? "wrapper" : "adapter",
                     harness::printable(report.setup.command))
               .number("ttl_ns", report.setup.ttl.ns)
               .number("lease_ns", report.setup.lease.ns)
               .number("exit_code", static_cast<std::int64_t>(exit_code_of(report)))
               .raw("interrupted", report.interrupted ? "true" : "false")
               .text("error", harness::printable(report.error))
               .raw("not_tested", texts_json(report.not_tested))
               .raw("simulated", report.simulated ? "true" : "false")
               .number("simulated_ns", report.simulated.value_or(Duration{}).ns)
               .raw("lacks", texts_json({report.lacks.begin(), report.lacks.end()}))
               .raw("situations", "[" + joined(rows, ",") + "]")
               .str() +
           "\n";
}

std::string report_junit(const Report& report) {
    using CaseResult = harness::JunitCase::Result;
    harness::JunitSuite suite{report.server + ": " + report.setup.command, {}};
    for (const Row& row : report.rows) {
        const Outcome outcome = row.verdict.outcome;
        const bool in_doubt = row.misses_expected || outcome == Outcome::DidNotHit;
        const CaseResult result = row.is_expected              ? CaseResult::Skipped
                                  : is_failure(outcome)        ? CaseResult::Failed
                                  : in_doubt                   ? CaseResult::Error
                                  : outcome >= Outcome::Blocks ? CaseResult::Skipped
                                                               : CaseResult::Passed;
        suite.cases.push_back({row.name, result, std::string(name_of(outcome)),
                               result_words(row) + ": " + row.verdict.text, next_steps(row, 0)});
    }
    if (report.interrupted)
        suite.cases.push_back({"all situations ran", CaseResult::Error, "interrupted",
                               "a signal ended the test", ""});
    if (!report.error.empty())
        suite.cases.push_back({"all situations ran", CaseResult::Error, "error",
                               report.error.substr(0, report.error.find('\n')), report.error});
    return harness::junit_text("lockstep live", {std::move(suite)});
}

}  // namespace lockstep::adapter
