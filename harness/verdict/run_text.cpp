#include "harness/verdict/run_text.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/demands/warnings.hpp"
#include "harness/services.hpp"
#include "harness/verdict/crash_kind.hpp"
#include "harness/verdict/figure_lines.hpp"
#include "harness/verdict/promises.hpp"
#include "harness/verdict/result_lines.hpp"
#include "harness/verdict/set_options.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "properties/facts/excuses.hpp"
#include "support/text/paths.hpp"
#include "support/text/program_word.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <string_view>
#include <tuple>

namespace lockstep::harness {
namespace {

using properties::Report;

/// The column in which the text of a line starts, after its label.
constexpr std::size_t text_column = 13;
/// If a run that went as expected misses more required marks, they are only counted.
constexpr std::size_t marks_named = 2;
/// Further violations are only named. Most of them follow from the first.
constexpr std::size_t violations_told = 2;

std::string_view end_word(End end) {
    if (end == End::OutOfTime || end == End::Cut) return "stopped";
    return end == End::Stuck ? "stuck" : "crashed";
}

/// One line of the result: its label, then its text.
std::string labelled(std::string_view label, std::string_view text, const text::Printing& how,
                     text::Tone tone = text::Tone::Plain) {
    return fmt::format("  {}  {}\n", how.paint(tone, fmt::format("{:<9}", label)),
                       text::wrapped(text, std::max(text_column, label.size() + 4), how.width));
}

std::string_view label_of(const Report& report) {
    return doubt_about(report) != nullptr ? "inconclusive" : properties::to_string(report.verdict);
}

std::string violation_text(const Report& report, bool intended, const text::Printing& how) {
    const auto& property = properties::describe(report.id);
    const bool excused = report.verdict == properties::Verdict::Excused;
    const bool gives_way = report.first && report.first->gives_way;
    const char* remark = intended    ? ", as this scenario intends"
                         : gives_way ? ", an early warning that adds no fingerprint"
                                     : "";
    const std::string head =
        fmt::format("{:<9}  {} {}{}", label_of(report), property.code, property.name, remark);
    std::string out =
        "  " + how.paint(excused || intended ? text::Tone::Warn : text::Tone::Bad, head) + "\n";
    if (report.first) {
        const std::string text = fmt::format("at {}: {}", text::seconds_text(report.first->at.ns),
                                             report.first->evidence);
        out +=
            fmt::format("{:{}}{}\n", "", text_column, text::wrapped(text, text_column, how.width));
        if (const auto& need = report.first->excused_by)
            out += fmt::format("{:{}}excused: {}{}\n", "", text_column, broken_text(*need),
                               how.verbose ? "; the property needs " + need_text(*need) : "");
        else if (excused && doubt_about(report) == nullptr)
            out += fmt::format("{:{}}excused: {}\n", "", text_column, excuse_text(*report.first));
    }
    if (how.verbose && report.violations > 1)
        out += fmt::format("{:{}}further violations of this property: {}\n", "", text_column,
                           text::grouped(report.violations - 1));
    return out;
}

/// Failures come first, then intended violations, then excused ones. Within these, the earliest.
std::string violations_text(const Outcome& outcome, const Demands& demands,
                            const text::Printing& how) {
    std::vector<const Report*> all;
    for (const Report& report : outcome.reports)
        if (report.verdict == properties::Verdict::Violated ||
            report.verdict == properties::Verdict::Excused)
            all.push_back(&report);
    std::ranges::stable_sort(all, {}, [&](const Report* report) {
        return std::tuple(label_of(*report) == "excused",
                          report->verdict == properties::Verdict::Excused,
                          demands.expects(report->id), report->first && report->first->gives_way,
                          report->first ? report->first->at : sim::SimTime::never());
    });
    const std::size_t told = how.verbose ? all.size() : std::min(all.size(), violations_told);
    std::string out;
    for (const Report* report : std::span(all).first(told))
        out += violation_text(*report, demands.expects(report->id), how);
    for (const std::string_view label : {"violated", "inconclusive", "excused"}) {
        std::vector<std::string> names;
        for (const Report* report : std::span(all).subspan(told))
            if (label_of(*report) == label)
                names.push_back(fmt::format("{} {}", properties::code_of(report->id),
                                            properties::describe(report->id).name));
        if (!names.empty()) out += labelled(label, joined(names), how, text::Tone::Warn);
    }
    return out;
}

/// Shows the first violation of each kind for the properties that do not apply.
std::string unchecked_text(const Outcome& outcome, const text::Printing& how) {
    std::string out;
    for (const Report& report : outcome.reports) {
        std::set<std::string_view> shown;
        for (const properties::Violation& one : report.unjudged)
            if (shown.insert(one.kind).second)
                out += labelled("ignored",
                                fmt::format("{}/{} at {}: {}", properties::code_of(one.id),
                                            one.kind, text::seconds_text(one.at.ns), one.evidence),
                                how);
    }
    return out;
}

/// "lost update (FENCE-2)", but "violation of LIN-1".
std::string with_code(const std::string& failure, std::string_view code) {
    return failure.ends_with(code) ? failure : fmt::format("{} ({})", failure, code);
}

/// Says what held. Lists intended violations that the run did not show.
std::string checked_text(const Outcome& outcome, const Demands& demands,
                         const text::Printing& how) {
    std::uint64_t checks = 0;
    std::vector<std::string_view> not_exercised;
    std::vector<std::string> not_shown;
    for (const Report& report : outcome.reports) {
        checks += report.checks;
        if (report.verdict == properties::Verdict::NotExercised && !report.not_judged)
            not_exercised.push_back(properties::code_of(report.id));
        if (demands.expects(report.id) && report.verdict != properties::Verdict::Violated)
            not_shown.push_back(
                with_code(failure_name(report.id, outcome), properties::code_of(report.id)));
    }
    std::string text = text::grouped(checks);
    if (!not_exercised.empty()) text += "; not exercised: " + joined(not_exercised);
    std::string out;
    const Tally tally = tally_of_run(outcome, demands);
    for (const ResultLine& line : held_lines(std::span(&tally, 1)))
        out += labelled(line.label, line.text, how, line.tone);
    if (how.verbose) {
        for (const ResultLine& line : not_checked_lines(std::span(&tally, 1), true))
            out += labelled(line.label, line.text, how);
        out += unchecked_text(outcome, how);
        out += labelled("checks", text, how);
    }
    if (!not_shown.empty())
        out += labelled("missing",
                        "not reproduced, although this scenario intends it: " + joined(not_shown),
                        how, text::Tone::Warn);
    return out;
}

std::string faults_of_run(const Outcome& outcome, const Demands& demands) {
    const Tally tally = tally_of_run(outcome, demands);
    return faults_line(std::span(&tally, 1)).text +
           (outcome.traits.has_operator ? ", besides the operator's actions" : "");
}

std::string counts_text(const Outcome& outcome, const text::Printing& how) {
    std::string out;
    std::vector<std::string> faults;
    for (const auto& fault : outcome.faults)
        if (fault.planned > 0)
            faults.push_back(fmt::format("{} {} of {}", fault.kind, fault.started, fault.planned));
    if (!faults.empty()) out += labelled("faults", joined(faults), how);
    std::vector<std::string> roles;
    for (const auto& role : outcome.roles)
        roles.push_back(fmt::format("{} x{}", role.role, role.hits));
    if (!roles.empty()) out += labelled("hit", joined(roles), how);
    if (outcome.triggers.waited > 0)
        out += labelled(
            "triggers",
            fmt::format("{} of {} were met", outcome.triggers.met, outcome.triggers.waited), how);
    return out +
           labelled("counts",
                    fmt::format("{} steps, {} events, {} messages", text::grouped(outcome.steps),
                                text::grouped(outcome.events), text::grouped(outcome.messages)),
                    how);
}

/// Marks that the scenario requires and this run did not reach. One seed need not reach them all.
std::string not_reached_text(const Outcome& outcome, const Demands& demands,
                             const text::Printing& how) {
    std::vector<std::string> missing;
    for (const std::string& required : demands.required_marks)
        if (std::ranges::none_of(outcome.marks, [&](const auto& mark) {
                return mark.reached > 0 && mark.mark == required;
            }))
            missing.push_back(required);
    if (missing.empty()) return "";
    if (!how.verbose && verdict_of(outcome, demands).status() != Status::Inconclusive) {
        if (!judge(demands, outcome).as_expected()) return "";
        if (missing.size() > marks_named)
            return labelled("missing",
                            fmt::format("{} of {} required marks; other seeds may reach them",
                                        missing.size(), demands.required_marks.size()),
                            how, text::Tone::Warn);
    }
    const bool no_late_write = std::ranges::contains(missing, "stale-write-refused");
    return labelled("missing",
                    "this seed did not reach " + joined(missing) +
                        "; `explore` checks that some seed does" +
                        (no_late_write ? ". For a late write, let clients hold the lock for longer "
                                         "(workload.hold), or write without a check "
                                         "(workload.mistake = \"never-checks\")"
                                       : ""),
                    how, text::Tone::Warn);
}

}  // namespace

std::string repeat_command(const Repeat& repeat, std::uint64_t seed) {
    std::string out = fmt::format("{} run {} --seed {}", text::program_word(program_name()),
                                  text::shell_path(repeat.scenario), seed);
    out += set_options(repeat.sets);
    if (!repeat.until.empty()) out += " --until " + text::shell_word(repeat.until);
    if (repeat.without_config) out += " --no-config";
    return out;
}

std::string warning_of(const Outcome& outcome, const Demands& demands) {
    return warning_of(tally_of_run(outcome, demands));
}

std::string verdict_text(const Outcome& outcome, const Demands& demands, const text::Printing& how,
                         const std::string& subject, bool with_figures) {
    std::string out;
    if (outcome.end != End::Finished)
        out += "  " +
               how.paint(text::Tone::Bad,
                         fmt::format("{:<9}  {}", end_word(outcome.end), outcome.end_detail)) +
               "\n";
    if (outcome.end == End::Crashed)
        out += fmt::format("{:{}}fingerprint: end/{}\n", "", text_column,
                           crash_kind(outcome.end_detail));
    out += violations_text(outcome, demands, how);
    out += labelled(
        "tested",
        fmt::format("{}{} simulated, digest {:016x}", subject.empty() ? "" : subject + "; ",
                    text::span_text(outcome.simulated), outcome.digest),
        how);
    if (!how.verbose && !outcome.reports.empty())
        out += labelled("faults", faults_of_run(outcome, demands), how);
    // A process that died early has left no reports.
    if (!outcome.reports.empty()) out += checked_text(outcome, demands, how);
    std::vector<std::string> marks;
    for (const auto& mark : outcome.marks)
        if (mark.reached > 0) marks.push_back(fmt::format("{} x{}", mark.mark, mark.reached));
    if (how.verbose && !marks.empty()) out += labelled("reached", joined(marks), how);
    out += not_reached_text(outcome, demands, how);
    const bool violated =
        std::ranges::contains(outcome.reports, properties::Verdict::Violated, &Report::verdict);
    if (how.verbose || (with_figures && !violated))
        for (const auto& [label, text] : figure_lines(outcome.figures, outcome.downtime))
            out += labelled(label, text, how);
    if (how.verbose) out += counts_text(outcome, how);
    const std::string warning = warning_of(outcome, demands);
    if (!warning.empty()) out += labelled("warning", warning, how, text::Tone::Warn);
    return out;
}

}  // namespace lockstep::harness
