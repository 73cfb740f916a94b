#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/services.hpp"
#include "harness/verdict/result_lines.hpp"
#include "support/text/html.hpp"
#include "support/text/markdown.hpp"
#include "support/text/paths.hpp"
#include "support/text/program_word.hpp"
#include "tools/gate/gate_totals.hpp"
#include "tools/gate/gate_verdict.hpp"
#include "tools/gate/promise_risks.hpp"

#include <algorithm>
#include <string>

namespace lockstep::gate {
namespace {

std::string harm_and_evidence(const GateFailure& one) {
    return one.harm.empty() ? one.evidence : one.harm + ": " + one.evidence;
}

const char* headline(harness::ExitCode code) {
    switch (code) {
        case harness::ExitCode::AsExpected:
            return "passed";
        case harness::ExitCode::Violated:
            return "**failed**";
        case harness::ExitCode::Undecided:
            return "**undecided**";
        default:
            return "**inconclusive**: the reasons are at the end";
    }
}

/// Escapes a value for a GitHub workflow command, as GitHub's documentation requires.
std::string workflow_value(std::string_view text, bool property) {
    std::string out;
    for (const char c : text) {
        if (c == '%')
            out += "%25";
        else if (c == '\r')
            out += "%0D";
        else if (c == '\n')
            out += "%0A";
        else if (property && c == ':')
            out += "%3A";
        else if (property && c == ',')
            out += "%2C";
        else
            out += c;
    }
    return out;
}

std::string annotation(bool error, const std::string& title, const std::string& text,
                       const std::string& file = "") {
    return fmt::format("::{} {}title={}::{}\n", error ? "error" : "warning",
                       file.empty() ? "" : "file=" + workflow_value(file, true) + ",",
                       workflow_value(title, true), workflow_value(text, false));
}

std::string failures_table(const GateReport& report) {
    if (report.failures.empty()) return "";
    std::string out =
        "\n### Failures\n\n| | scenario | seed | runs | why | evidence | |\n"
        "|---|---|---|---|---|---|---|\n";
    for (const DistinctFailure& distinct : distinct_failures(report)) {
        const GateFailure& one = report.failures[distinct.shown];
        std::string note = one.known.empty() ? "" : text::markdown_escaped(one.known);
        if (!one.also.empty())
            note += (note.empty() ? "" : "; ") + text::markdown_escaped("also " + also_text(one));
        if (const auto words = baseline_words(one); !words.empty())
            note += (note.empty() ? "" : "; ") + text::markdown_escaped(words);
        out += text::markdown_row({std::string(to_string(one.standing)),
                                   text::markdown_escaped(joined(distinct.scenarios)),
                                   fmt::format("{} ({})", one.seed, to_string(one.stage)),
                                   text::grouped(distinct.runs),
                                   text::markdown_code(repro::to_string(one.why)),
                                   text::markdown_escaped(harm_and_evidence(one)), note});
    }
    for (const DistinctFailure& distinct : distinct_failures(report)) {
        const GateFailure& one = report.failures[distinct.shown];
        out += fmt::format("\n    # reproduce\n    {}\n", text::printable(one.again));
        if (const std::string needs = reproduce_needs(report, one); !needs.empty())
            out += fmt::format("    # {}\n", text::printable(needs));
        if (!one.repro.empty())
            out += fmt::format(
                "    # its repro, a file that the gate has written\n    {} replay {}\n",
                text::program_word(harness::program_name()), text::shell_path(one.repro));
        if (one.report.empty()) continue;
        out +=
            fmt::format("\n<details><summary>{}</summary>\n\n{}\n</details>\n",
                        text::escaped(repro::to_string(one.why)), text::markdown_block(one.report));
    }
    return out;
}

std::string regressions_table(const GateReport& report) {
    std::string rows;
    for (const GateRegression& one : report.regressions) {
        if (one.result == GateRegression::Result::Held || !has_result(one)) continue;
        rows +=
            text::markdown_row({text::markdown_code(one.file), std::string(to_string(one.result)),
                                text::markdown_code(repro::to_string(one.was))});
    }
    return rows.empty() ? "" : "\n### Regressions\n\n| file | now | was |\n|---|---|---|\n" + rows;
}

std::string list(const char* title, const std::vector<std::string>& lines) {
    if (lines.empty()) return "";
    std::string out = fmt::format("\n### {}\n\n", title);
    for (const auto& line : lines) out += "- " + text::markdown_escaped(line) + "\n";
    return out;
}

std::string unchecked_list(const GateReport& report) {
    const std::vector<std::string> all = unchecked_demands(report);
    if (all.empty()) return "";
    std::string out = fmt::format(
        "\n<details><summary>Demands that were not checked: {}</summary>\n\n", all.size());
    for (const auto& line : all) out += "- " + text::markdown_escaped(line) + "\n";
    return out + "\n</details>\n";
}

}  // namespace

std::string gate_markdown(const GateReport& report) {
    const auto replayed = std::ranges::count_if(report.regressions, has_result);
    const auto held = std::ranges::count(report.regressions, GateRegression::Result::Held,
                                         &GateRegression::result);
    std::string out =
        fmt::format("## Lockstep gate: {}\n\n", headline(harness::exit_code(verdict_of(report))));
    for (const std::string& warning : report.unused_settings)
        out += "**Warning:** " + text::markdown_escaped(warning) + "\n\n";
    if (const auto verdict = verdict_sentences(report); !verdict.empty())
        out += text::markdown_block(joined(verdict, "\n") + "\n") + "\n";
    else
        for (const std::string& statement : report.design)
            out += "**Design:** " + text::markdown_escaped(statement) + "\n\n";
    std::string change;
    for (const harness::ResultLine& line : change_and_probe_lines(report, true))
        change += fmt::format("- **{}:** {}\n", line.label, text::markdown_escaped(line.text));
    if (!change.empty()) out += change + "\n";
    out += fmt::format("After {}.\n\n", runs_sentence(report));
    out += "| stage | runs | planned | failed |\n|---|---|---|---|\n";
    out += fmt::format("| regressions | {} | {} | {} |\n", replayed, report.regressions.size(),
                       replayed - held);
    for (const StageCount& stage : stage_counts(report))
        out += fmt::format("| {} | {} | {} | {} |\n", stage.name, text::grouped(stage.runs),
                           text::grouped(stage.planned), text::grouped(stage.failed));
    out += "\n";
    if (const std::string seeds = seeds_sentence(report.base, report.base_from); !seeds.empty())
        out += fmt::format("Seeds: {}.\n", text::markdown_escaped(seeds));
    out += fmt::format("Repeated {} of {} sampled runs; {} had another result.\n",
                       text::grouped(report.ran_twice), text::grouped(report.sampled),
                       report.differing.size());
    out += fmt::format("Random search: {}.\n", text::markdown_escaped(search_sentence(report)));
    if (const std::string shares = shares_sentence(report); !shares.empty())
        out += fmt::format("Services: {}.\n", shares);
    out += failures_table(report) + regressions_table(report) + unchecked_list(report);
    out += list("Warnings", gate_warnings(report));
    out += list("Undecided", verdict_of(report).texts(harness::Status::Undecided));
    return out + list("Inconclusive", verdict_of(report).texts(harness::Status::Inconclusive));
}

std::string gate_annotations(const GateReport& report) {
    // GitHub shows only the first ten warnings of a step, so the most important ones come first.
    std::string out;
    for (const DistinctFailure& distinct : distinct_failures(report)) {
        const GateFailure& one = report.failures[distinct.shown];
        out += annotation(
            blocks(one.standing),
            fmt::format("{} in {} ({})", repro::to_string(one.why),
                        report.all.tallies[one.subject].scenario(), to_string(one.standing)),
            fmt::format("{}\n{}", harm_and_evidence(one), one.again));
    }
    for (const GateRegression& one : report.regressions)
        if (one.result != GateRegression::Result::Held && has_result(one))
            out += annotation(
                blocks(one.standing), fmt::format("{}: {}", one.scenario, to_string(one.result)),
                one.evidence.empty() ? one.again : one.evidence + "\n" + one.again, one.file);
    const ChangedCode changed = report.change.changed.value_or(ChangedCode());
    for (const UnrunLines& lines : changed.never_ran)
        out += fmt::format(
            "::warning file={},line={},endLine={},title=never ran::{}\n",
            workflow_value(lines.file, true), lines.first, lines.last,
            workflow_value(
                fmt::format("No run of the gate executed {} in {}.",
                            text::counted(lines.statements, "changed statement"), lines.function),
                false));
    for (const std::string& warning : report.unused_settings)
        out += annotation(false, "a setting has no effect", warning);
    for (const std::string& warning : fencing_warnings(report))
        out += annotation(false, "fencing was not put to the test", warning);
    for (const std::string& warning : report.warnings)
        out += annotation(false, "a scenario tests less than it says", warning);
    for (const auto& line : verdict_of(report).texts(harness::Status::Undecided))
        out += annotation(true, "undecided", line);
    const auto doubts = verdict_of(report).texts(harness::Status::Inconclusive);
    constexpr std::size_t shown = 10;  // GitHub shows at most ten annotations for each step
    for (std::size_t i = 0; i < std::min(doubts.size(), shown); ++i)
        out += annotation(true, "inconclusive", doubts[i]);
    return out;
}

}  // namespace lockstep::gate
