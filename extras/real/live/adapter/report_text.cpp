// Writes a Report for people: one screen, or with --verbose each row.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/episodes/labelled.hpp"
#include "extras/real/live/adapter/report.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

namespace lockstep::real::live {
namespace {

using text::Tone;
using Rows = std::vector<const Row*>;

/// Further causes get no explanation once the report has so many lines.
constexpr std::ptrdiff_t lines_for_causes = 20;

bool has_failed(const Row& row) {
    return is_failure(row.verdict.outcome) && !row.is_expected;
}

bool needs_no_fault(const Row& row) {
    return !situation_named(row.name)->has_fault();
}

Rows rows_where(const Report& report, const std::function<bool(const Row&)>& fits) {
    Rows rows;
    for (const Row& row : report.rows)
        if (fits(row)) rows.push_back(&row);
    return rows;
}

Rows rows_with(const Report& report, Outcome outcome) {
    return rows_where(
        report, [&](const Row& row) { return row.verdict.outcome == outcome && !row.is_expected; });
}

std::string names_of(const Rows& rows) {
    std::vector<std::string> names;
    for (const Row* const row : rows)
        if (!std::ranges::contains(names, row->name)) names.push_back(row->name);
    return joined(names, ", ");
}

/// "two-holders in calm, long-hold; stuck in holder-killed", in the words of --expect.
std::string results_of(const Rows& rows) {
    std::map<Outcome, Rows, std::greater<>> by_outcome;
    for (const Row* const row : rows) by_outcome[row->verdict.outcome].push_back(row);
    std::vector<std::string> parts;
    parts.reserve(by_outcome.size());
    for (const auto& [outcome, alike] : by_outcome)
        parts.push_back(fmt::format("{} in {}", real::name_of(outcome), names_of(alike)));
    return joined(parts, "; ");
}

/// Failures of an unknown cause belong together if they have the same result. Two holders have
/// several names, which depend on the fault.
std::pair<Cause, Outcome> cause_of(const Row& row) {
    const Verdict& verdict = row.verdict;
    if (verdict.cause != Cause::Unknown) return {verdict.cause, Outcome::Passed};
    const bool is_faultless = row.also_in != nullptr || needs_no_fault(row);
    return {Cause::Unknown, is_faultless && verdict.outcome >= Outcome::ToldLate
                                ? Outcome::TwoHolders
                                : verdict.outcome};
}

/// Each group begins with its best example. The group that should be mended first comes first.
std::vector<Rows> failures_by_cause(const Report& report) {
    Rows failures = rows_where(report, has_failed);
    for (const Row& row : report.rows)
        for (const Row& other : row.other_causes) failures.push_back(&other);
    std::ranges::stable_sort(failures, std::greater<>(), [](const Row* row) {
        return std::tuple(needs_no_fault(*row), row->also_in != nullptr,
                          is_unsafe(row->verdict.outcome), row->verdict.cause != Cause::Unknown,
                          row->verdict.outcome);
    });
    std::vector<Rows> groups;
    for (const Row* const row : failures) {
        const auto group = std::ranges::find(
            groups, cause_of(*row), [](const Rows& one) { return cause_of(*one.front()); });
        (group == groups.end() ? groups.emplace_back() : *group).push_back(row);
    }
    return groups;
}

Tone tone_of(const Row& row) {
    if (row.verdict.outcome == Outcome::Passed && !row.misses_expected && !row.repeats.has_value())
        return Tone::Good;
    return has_failed(row) ? Tone::Bad : Tone::Warn;
}

class ReportText {
public:
    ReportText(const Report& report, const text::Printing& printing)
        : report_(report), printing_(printing), width_(report_width(printing)) {}

    std::string text() {
        add_verdict();
        if (printing_.verbose)
            add_each_row();
        else
            add_causes();
        add_passes();
        add_warnings();
        add("not exercised", joined(not_tested(report_, !printing_.verbose), "; "));
        add_next_step();
        return text_;
    }

private:
    void add(std::string_view label, const std::string& lines) {
        text_ += labelled(label, lines, width_);
    }

    std::string answer() const {
        using enum harness::ExitCode;
        const text::Paint& paint = printing_.paint;
        const std::string all = text::counted(report_.rows.size(), "situation");
        const harness::ExitCode code = exit_code_of(report_);
        if (const Rows failed = rows_where(report_, has_failed); !failed.empty())
            return fmt::format("{}  {} of {}", paint(Tone::Bad, "FAILED"), failed.size(), all);
        if (!report_.error.empty())
            return fmt::format("{}  the test ended after {}", paint(Tone::Bad, "ERROR"), all);
        if (code == Undecided)
            return fmt::format("{}  interrupted after {}", paint(Tone::Warn, "UNDECIDED"), all);
        if (code == AsExpected)
            return fmt::format("{}  {}, no {}failure", paint(Tone::Good, "PASSED"), all,
                               rows_where(report_, &Row::is_expected).empty() ? "" : "unexpected ");
        const std::size_t missed = rows_with(report_, Outcome::DidNotHit).size();
        return fmt::format("{}  {}", paint(Tone::Warn, "INCONCLUSIVE"),
                           missed == 0
                               ? "an expected failure did not come"
                               : fmt::format("the fault did not hit in {} of {}", missed, all));
    }

    void add_verdict() {
        const Setup& setup = report_.setup;
        text_ += answer() + "\n";
        add("tested", fmt::format("{}, TTL {}{}: {}", report_.server, text::span_text(setup.ttl),
                                  report_.simulated ? ", simulated" : "", setup.shown_commands()));
        if (setup.lease > setup.ttl * 3 / 2)
            add("lease", "a dead holder keeps the lock for " + rough_text(setup.lease));
        if (printing_.verbose && report_.simulated)
            add("time", rough_text(*report_.simulated) + " simulated");
    }

    /// `alike` are the further rows with the same cause.
    std::string explanation(const Row& row, const Rows& alike) const {
        const std::string head = fmt::format("{}: {}", row.name, result_words(row));
        const bool is_brief = !printing_.verbose;
        // The last lines of a program that has ended are the reason.
        const bool needs_details = row.verdict.outcome == Outcome::Crashed ||
                                   row.verdict.outcome == Outcome::DidNotHit ||
                                   row.verdict.cause == Cause::ServerDown;
        return fmt::format("\n{}\n", printing_.paint(tone_of(row), head)) +
               labelled("happened", row.verdict.text, width_) +
               labelled("details", !is_brief       ? row.verdict.details
                                   : needs_details ? brief_details(row.verdict.details)
                                                   : "") +
               labelled("warning", row.difference) + labelled("cause", row.advice, width_) +
               labelled("also", results_of(alike), width_) +
               labelled("timeline", row.stem + ".html") +
               labelled("log", is_brief ? "" : row.stem + ".log") +
               labelled(row.difference.empty() ? "reproduce" : "try again", row.again);
    }

    void add_causes() {
        const std::vector<Rows> groups = failures_by_cause(report_);
        const Rows missed = rows_with(report_, Outcome::DidNotHit);
        if (groups.empty() && missed.empty()) return;
        if (groups.empty()) text_ += explanation(*missed.front(), {});
        const bool is_broken = !groups.empty() && needs_no_fault(*groups.front().front());
        Rows others;
        for (const Rows& group : groups) {
            const std::string lines = explanation(*group.front(), {group.begin() + 1, group.end()});
            const bool fits = !is_broken && others.empty() &&
                              std::ranges::count(text_ + lines, '\n') <= lines_for_causes;
            if (&group == &groups.front() || fits)
                text_ += lines;
            else
                others.append_range(group);
        }
        text_ += "\n";
        add("failed too", results_of(others));
        if (is_broken && !others.empty())
            add("", "The first failure needs no fault, and may be the reason for these.");
    }

    void add_each_row() {
        using Align = text::Table::Align;
        text::Table table({Align::Left, Align::Left, Align::Left});
        for (const Row& row : report_.rows)
            table.row({{row.name}, {result_words(row), tone_of(row)}, {row.verdict.text}});
        text_ += "\n" + table.text(printing_.paint, "  ", printing_.width);
        for (const Row& row : report_.rows) {
            if (row.verdict.outcome < Outcome::DidNotHit || row.is_expected) continue;
            text_ += explanation(row, {});
            for (const Row& other : row.other_causes) text_ += explanation(other, {});
        }
        text_ += "\n";
    }

    void add_passes() {
        const Rows passed = rows_with(report_, Outcome::Passed);
        add("expected", results_of(rows_where(report_, &Row::is_expected)));
        // What held beside a failure proves little, so the details wait until it is mended.
        if (!printing_.verbose && !rows_where(report_, has_failed).empty())
            return add("passed", passed.empty() ? "" : text::counted(passed.size(), "situation"));
        if (passed.empty()) return;
        add("faults", report_.faults.empty() ? "none" : joined(report_.faults, ", "));
        add("held", fmt::format("in {}: {}, and the lock went on to the next client",
                                text::counted(passed.size(), "situation"),
                                report_.setup.permits > 1 ? "no holder without a permit"
                                                          : "mutual exclusion"));
        std::map<std::string, Rows> caveats;
        for (const Row* const row : passed) {
            for (const std::string& caveat : row->verdict.caveats) caveats[caveat].push_back(row);
            if (row->repeats == false)
                caveats["passed, but only in a second try: the first hand-over was slow"].push_back(
                    row);
        }
        for (const auto& [caveat, rows] : caveats)
            add("note",
                fmt::format("{} ({}{})", caveat, rows.front()->name,
                            rows.size() > 1 ? fmt::format(" and {} more", rows.size() - 1) : ""));
    }

    void add_warnings() {
        if (const Rows rows = rows_with(report_, Outcome::Blocks); !rows.empty())
            add("blocks",
                "safe, but without a lease all wait for a silent client: " + names_of(rows));
        if (const Rows rows = rows_with(report_, Outcome::ServerLimit); !rows.empty())
            add("limit", fmt::format("{}: {}. {}", results_of(rows), rows.front()->verdict.text,
                                     rows.front()->advice));
        if (const Rows rows = rows_where(report_, &Row::misses_expected); !rows.empty())
            add("warning", "--expect names what did not fail: " + names_of(rows));
        if ((report_.interrupted || !report_.error.empty()) &&
            !rows_where(report_, has_failed).empty())
            add("warning",
                "the test ended early, so no trial shows that a failure needs its fault");
        if (!report_.lacks.empty())
            add("warning",
                "the programs needed what the sandbox lacks, and may act otherwise without it:\n" +
                    joined(report_.lacks, "\n"));
    }

    void add_next_step() {
        std::string next;
        if (const std::vector<Rows> groups = failures_by_cause(report_); !groups.empty()) {
            const Row& first = *groups.front().front();
            next = fmt::format("open the timeline. To accept a known failure: --expect {}={}\n",
                               first.name, real::name_of(first.verdict.outcome));
        } else if (exit_code_of(report_) == harness::ExitCode::AsExpected) {
            next = "to mix faults at random, run with --simulate --seeds 200\n";
        }
        add("next", fmt::format("{}{}All logs are in {}", next,
                                printing_.verbose ? "" : "--verbose shows each situation. ",
                                report_.folder));
    }

    const Report& report_;
    const text::Printing& printing_;
    const std::size_t width_;
    std::string text_;
};

}  // namespace

std::string result_words(const Row& row) {
    std::string words(real::name_of(row.verdict.outcome));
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

std::string report_text(const Report& report, const text::Printing& printing) {
    return ReportText(report, printing).text();
}

}  // namespace lockstep::real::live
