// Writes a Report as JSON and JUnit XML.
#include "extras/real/live/adapter/report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/episodes/labelled.hpp"
#include "support/text/json_writer.hpp"
#include "support/text/junit.hpp"

#include <cstdint>
#include <utility>

namespace lockstep::real::live {
namespace {

std::string details_of(const Row& row) {
    return labelled("details", row.verdict.details) + labelled("warning", row.difference) +
           labelled("cause", row.advice) + labelled("timeline", row.stem + ".html") +
           labelled("log", row.stem + ".log") +
           labelled(row.difference.empty() ? "reproduce" : "try again", row.again);
}

const char* truth_json(std::optional<bool> truth) {
    return !truth ? "null" : *truth ? "true" : "false";
}

text::JsonObject verdict_json(const Verdict& verdict, const std::string& stem) {
    return text::JsonObject()
        .text("result", real::name_of(verdict.outcome))
        .text("text", text::printable(verdict.text))
        .raw("survived", truth_json(verdict.survived))
        .text("timeline", stem + ".html")
        .text("history", stem + ".jsonl")
        .text("log", stem + ".log");
}

std::string line_json(const std::string& text) {
    return text::JsonObject().text("text", text::printable(text)).str();
}

text::JsonObject row_members(const Row& row) {
    std::vector<std::string> trials;
    for (const FinishedTrial& one : row.trials) {
        text::JsonObject trial;
        trial.number("run", std::uint64_t{one.run});
        if (one.trial.play.target) trial.text("message", name_of(*one.trial.play.target));
        if (one.trial.play.reader) trial.text("reader", client_name(*one.trial.play.reader));
        if (one.trial.seed)
            trial.number("seed", *one.trial.seed)
                .text("digest", fmt::format("{:016x}", one.digest));
        if (!one.difference.empty()) trial.text("difference", one.difference);
        trials.push_back(trial.members(verdict_json(one.verdict, one.trial.stem)).str());
    }
    return text::JsonObject()
        .text("name", row.name)
        .text("title", row.title)
        .members(verdict_json(row.verdict, row.stem))
        .raw("expected", row.is_expected ? "true" : "false")
        .raw("misses_expected", row.misses_expected ? "true" : "false")
        .number("runs", std::uint64_t{row.runs})
        .number("runs_with_result", std::uint64_t{row.runs_alike})
        .raw("repeats", truth_json(row.repeats))
        .text("advice", row.advice)
        .text("again", text::printable(row.again))
        .raw("trials", "[" + joined(trials, ",") + "]");
}

std::string row_json(const Row& row) {
    const auto other_json = [](const Row& other) { return row_members(other).str(); };
    return row_members(row).raw("other_causes", text::array_of(row.other_causes, other_json)).str();
}

}  // namespace

std::string report_json(const Report& report) {
    return text::JsonObject()
               .text("server", text::printable(report.server))
               .text(report.setup.is_wrapper ? "wrapper" : "adapter",
                     text::printable(report.setup.shown_commands()))
               .number("ttl_ns", report.setup.ttl.ns)
               .number("lease_ns", report.setup.lease.ns)
               .number("exit_code", static_cast<std::int64_t>(exit_code_of(report)))
               .raw("interrupted", report.interrupted ? "true" : "false")
               .text("error", text::printable(report.error))
               .raw("not_tested", text::array_of(not_tested(report, false), line_json))
               .raw("simulated", report.simulated ? "true" : "false")
               .number("simulated_ns", report.simulated.value_or(Duration{}).ns)
               .raw("lacks", text::array_of(report.lacks, line_json))
               .raw("situations", text::array_of(report.rows, row_json))
               .str() +
           "\n";
}

std::string report_junit(const Report& report) {
    using CaseResult = text::JunitCase::Result;
    text::JunitSuite suite{report.server + ": " + report.setup.shown_commands(), {}};
    for (const Row& row : report.rows) {
        const Outcome outcome = row.verdict.outcome;
        const bool in_doubt = row.misses_expected || outcome == Outcome::DidNotHit;
        const CaseResult result = row.is_expected              ? CaseResult::Skipped
                                  : is_failure(outcome)        ? CaseResult::Failed
                                  : in_doubt                   ? CaseResult::Error
                                  : outcome >= Outcome::Blocks ? CaseResult::Skipped
                                                               : CaseResult::Passed;
        suite.cases.push_back({row.name, result, std::string(real::name_of(outcome)),
                               result_words(row) + ": " + row.verdict.text, details_of(row)});
    }
    if (report.interrupted)
        suite.cases.push_back({"all situations ran", CaseResult::Error, "interrupted",
                               "a signal ended the test", ""});
    if (!report.error.empty())
        suite.cases.push_back({"all situations ran", CaseResult::Error, "error",
                               report.error.substr(0, report.error.find('\n')), report.error});
    return text::junit_text("lockstep live", {std::move(suite)});
}

}  // namespace lockstep::real::live
