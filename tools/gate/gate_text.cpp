#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/verdict/result_lines.hpp"
#include "tools/gate/gate_totals.hpp"
#include "tools/gate/gate_verdict.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace lockstep::gate {
namespace {

/// Prints at most this many lines of each list. Counts the others.
constexpr std::size_t lines_printed = 12;

text::Tone tone_of(Standing standing) {
    return blocks(standing) ? text::Tone::Bad : text::Tone::Warn;
}

std::string regression_lines(const GateReport& report, const text::Paint& paint,
                             std::size_t width) {
    std::string out;
    for (const GateRegression& one : report.regressions) {
        if (one.result == GateRegression::Result::Held || !has_result(one)) continue;
        out += paint(tone_of(one.standing),
                     fmt::format("FAIL  {}  {}", one.file, to_string(one.result))) +
               "\n";
        out += fmt::format("      was {}\n", repro::to_string(one.was));
        for (const auto& why : one.found)
            out += fmt::format("      is  {}\n", repro::to_string(why));
        if (!one.evidence.empty())
            out += fmt::format("      {}\n", text::wrapped(one.evidence, 6, width));
        if (failed(one))
            out += fmt::format("      {}{}\n", to_string(one.standing),
                               one.known.empty() ? "" : ": " + one.known);
        out += fmt::format("      reproduce: {}\n", one.again);
    }
    return out;
}

std::string summary_line(std::string_view label, const std::string& text, std::size_t width) {
    constexpr std::size_t column = 16;
    return fmt::format("  {:<13} {}\n", label, text::wrapped(text::printable(text), column, width));
}

/// The verdict, and the way to repeat the seeds.
std::string verdict_block(const GateReport& report, const text::Printing& how) {
    std::vector<harness::ResultLine> lines = verdict_lines(report);
    lines.append_range(change_and_probe_lines(report, how.verbose));
    lines.push_back({"note", harness::further_runs_text(report.all)});
    if (report.fresh.exploration.total > 0)
        lines.push_back({"seeds", seeds_sentence(report.base, report.base_from)});

    std::string out = text::wrapped(text::printable(verdict_headline(report)), 0, how.width,
                                    how.paint, text::Tone::Strong) +
                      "\n";
    std::string_view above;
    for (const harness::ResultLine& line : lines) {
        if (line.text.empty()) continue;
        const bool repeats = std::exchange(above, line.label) == line.label;
        const std::string label = fmt::format("{:<10}", repeats ? "" : line.label);
        const std::string gap = label.size() > 10 ? "\n" + std::string(13, ' ') : " ";
        out += fmt::format("  {}{}{}\n", how.paint(line.tone, label), gap,
                           text::wrapped(text::printable(line.text), 13, how.width));
    }
    return out;
}

/// Formats the gate's warnings. Those for authors are always shown. Of the other warnings, only
/// the first two are shown unless --verbose is set.
std::string warning_lines(const GateReport& report, const text::Printing& how) {
    const std::vector<std::string> all = gate_warnings(report);
    const std::size_t named = how.verbose ? all.size() : report.warnings.size() + 2;
    std::string out;
    for (std::size_t i = 0; i < std::min(named, all.size()); ++i)
        out +=
            how.paint(text::Tone::Warn, "warning  ") + text::wrapped(all[i], 9, how.width) + "\n";
    if (all.size() <= named) return out;
    return out + fmt::format("         and {} more, which --verbose lists\n", all.size() - named);
}

std::string bookkeeping_lines(const GateReport& report, std::size_t width) {
    const std::vector<harness::Tally>& tallies = report.all.tallies;
    const std::size_t ran = tallies.size() - static_cast<std::size_t>(std::ranges::count(
                                                 tallies, 0U, &harness::Tally::runs));
    const std::string where = tallies.size() == 1
                                  ? "the scenario " + tallies.front().scenario()
                                  : fmt::format("{} scenario{}", ran, ran == 1 ? "" : "s");
    std::string out;
    for (const harness::ResultLine& line :
         {harness::ResultLine{
              "tested", ran == 0
                            ? "nothing"
                            : report.subject + (report.subject.empty() ? "" : ", in ") + where},
          {"also held", verdict_of(report).has_passed() ? also_held_text(report) : ""}})
        if (!line.text.empty()) out += summary_line(line.label, line.text, width);
    return out;
}

std::string stage_lines(const GateReport& report, std::size_t width) {
    std::string out;
    for (const StageCount& stage : stage_counts(report)) {
        std::string text =
            fmt::format("{} of {} runs", text::grouped(stage.runs), text::grouped(stage.planned));
        if (stage.failed > 0) text += fmt::format(", {} failed", text::grouped(stage.failed));
        if (stage.out_of_time)
            text +=
                has_used_budget(report) ? ": the budget ended" : ": its share of the budget ended";
        out += summary_line(stage.name, text, width);
    }
    if (report.sampled > 0)
        out +=
            summary_line("second runs",
                         fmt::format("{} of {} sampled runs repeated, {} had another result",
                                     text::grouped(report.ran_twice), text::grouped(report.sampled),
                                     text::grouped(report.differing.size())),
                         width);
    out += summary_line("random search", search_sentence(report), width);
    if (const std::string shares = shares_sentence(report); !shares.empty())
        out += summary_line("services", shares, width);
    return out;
}

std::string minimums_line(const GateReport& report, std::size_t width) {
    const auto met = std::ranges::count_if(report.minimums,
                                           [](const Minimum& m) { return m.least > 0 && m.met(); });
    const auto demanded =
        std::ssize(report.minimums) - std::ranges::count(report.minimums, 0U, &Minimum::least);
    if (demanded == 0) return "";
    return summary_line(
        "minimums",
        fmt::format("{} of {} faults and marks occurred as often as they must", met, demanded),
        width);
}

/// Says whether the failure blocks, and what known.toml and the baseline say about it.
std::string standing_line(const GateFailure& failure) {
    std::string line(to_string(failure.standing));
    if (!failure.known.empty()) line += ": " + failure.known;
    const std::string baseline = baseline_words(failure);
    if (failure.standing == Standing::PreExisting) return baseline;
    if (!baseline.empty()) line += "; " + baseline;
    if (failure.standing == Standing::Blocks && failure.stage == GateStage::Corpus &&
        failure.baseline.verdict == BaselineAnswer::Verdict::FailsToo)
        line += "; a failure with a fixed seed still blocks, unless known.toml lists it";
    return line;
}

std::string lines_without_story(const GateReport& report, const GateFailure& failure,
                                const text::Printing& how) {
    const std::string headline = fmt::format(
        "FAIL  {} seed {}", report.all.tallies[failure.subject].scenario(), failure.seed);
    std::string out = how.paint(tone_of(failure.standing), headline) + "\n";
    const std::string when =
        failure.why.property ? fmt::format("at {}: ", text::seconds_text(failure.at_ns)) : "";
    if (!failure.evidence.empty())
        out += fmt::format("      {}\n", text::wrapped(when + failure.evidence, 6, how.width));
    return out + fmt::format("      reproduce: {}\n", failure.again);
}

/// A file whose name another scenario shares is named by its path.
std::string scenarios_for_known(const GateReport& report, const repro::Fingerprint& why) {
    const std::vector<harness::Tally>& tallies = report.all.tallies;
    std::set<std::string> names;
    for (const GateFailure& one : report.failures) {
        if (one.why != why || !blocks(one.standing)) continue;
        const std::string& name = tallies[one.subject].scenario();
        names.insert(
            fmt::format("{:?}", std::ranges::count(tallies, name, &harness::Tally::scenario) > 1
                                    ? report.all.repeats[one.subject].scenario
                                    : name));
    }
    return joined(names);
}

std::string failure_lines(const GateReport& report, const DistinctFailure& distinct,
                          const text::Printing& how, bool with_story) {
    const GateFailure& failure = report.failures[distinct.shown];
    const bool has_story = with_story && !failure.report.empty();
    std::string out = has_story ? failure.report : lines_without_story(report, failure, how);
    out += fmt::format("{}fingerprint {}{}\n", has_story ? "" : "      ",
                       repro::to_string(failure.why),
                       how.verbose && !failure.also.empty() ? "; also " + also_text(failure) : "");
    const bool all_block =
        std::ranges::count(report.failures, Standing::Blocks, &GateFailure::standing) ==
        std::ssize(report.failures);
    if (how.verbose || !all_block || !failure.known.empty() || !baseline_words(failure).empty())
        out += fmt::format("      found with a {} seed: {}\n",
                           failure.stage == GateStage::Corpus ? "fixed" : "new",
                           standing_line(failure));
    if (distinct.scenarios.size() > 1)
        out += fmt::format("      also in {}{}\n", distinct.scenarios[1],
                           distinct.scenarios.size() > 2
                               ? fmt::format(" and {} more", distinct.scenarios.size() - 2)
                               : "");
    if (const std::string needs = reproduce_needs(report, failure); !needs.empty())
        out += fmt::format("      {}\n", text::printable(needs));
    if (failure.versions == GateFailure::Versions::Both && failure.standing == Standing::Blocks)
        out += fmt::format(
            "      if this difference is intended, add it to known.toml, with base = \"{}\"\n",
            report.change.upgrades.value_or(Upgrades()).base);
    else if (failure.standing == Standing::Blocks && distinct.scenarios.size() <= lines_printed)
        out += fmt::format(
            "      to tolerate it for a while, add it to known.toml, with scenarios = [{}]\n",
            text::printable(scenarios_for_known(report, failure.why)));
    if (!failure.unmatched_known.empty())
        out += fmt::format("      a known failure has another kind or fault class: {}\n",
                           failure.unmatched_known);
    if (!failure.repro.empty() && (how.verbose || !has_story))
        out += fmt::format("      repro: {}\n", failure.repro);
    if (!failure.trouble.empty()) out += fmt::format("      no repro: {}\n", failure.trouble);
    return out;
}

std::string verdict_line(const GateReport& report, const text::Paint& paint) {
    switch (harness::exit_code(verdict_of(report))) {
        case harness::ExitCode::AsExpected:
            return paint(text::Tone::Good, "passed");
        case harness::ExitCode::Violated:
            return paint(text::Tone::Bad, "FAILED");
        case harness::ExitCode::Undecided:
            return paint(text::Tone::Warn, "undecided");
        default:
            return paint(text::Tone::Bad, "INCONCLUSIVE");
    }
}

}  // namespace

std::string gate_result_text(const GateReport& report, const text::Printing& how) {
    const text::Paint& paint = how.paint;
    const std::size_t width = how.width;
    std::string out = verdict_block(report, how) + warning_lines(report, how);
    std::string failures = regression_lines(report, paint, width);
    bool is_first = true;
    for (const DistinctFailure& distinct : distinct_failures(report))
        failures +=
            failure_lines(report, distinct, how, std::exchange(is_first, false) || how.verbose);
    if (!failures.empty()) out += "\n" + failures + "\n";
    if (how.verbose) {
        for (const std::string& demand : unchecked_demands(report))
            out += "not checked  " + text::wrapped(demand, 13, width) + "\n";
        out += bookkeeping_lines(report, width) + stage_lines(report, width);
    }
    if (const std::string text = regressions_sentence(report); !text.empty())
        out += summary_line("regressions", text, width);
    if (how.verbose || report.has_own_rates) out += minimums_line(report, width);
    const bool has_failed = verdict_of(report).has_failed();
    // A list of one failure would only repeat the lines above.
    if (const auto list = failure_sentences(report); how.verbose || list.size() > 1)
        for (const std::string& line : list) out += summary_line("failure", line, width);
    if (report.not_looked_at > 0 && (how.verbose || !has_failed))
        out += summary_line("not examined",
                            fmt::format("the fault classes of {} failing runs",
                                        text::grouped(report.not_looked_at)),
                            width);
    for (const auto& what : verdict_of(report).texts(harness::Status::Undecided))
        out += text::wrapped("UNDECIDED  " + what, 0, width, paint, text::Tone::Warn) + "\n";
    const auto doubts = verdict_of(report).texts(harness::Status::Inconclusive);
    for (std::size_t i = 0; i < std::min(doubts.size(), lines_printed); ++i)
        out += text::wrapped("INCONCLUSIVE  " + doubts[i], 0, width, paint, text::Tone::Bad) + "\n";
    if (doubts.size() > lines_printed)
        out += fmt::format("      and {} more reasons\n", doubts.size() - lines_printed);
    return out +
           fmt::format("gate: {} after {}\n", verdict_line(report, paint), runs_sentence(report));
}

}  // namespace lockstep::gate
