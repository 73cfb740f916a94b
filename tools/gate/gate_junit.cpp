#include "core/base/format.hpp"
#include "tools/gate/gate.hpp"
#include "tools/gate/gate_totals.hpp"
#include "tools/gate/gate_verdict.hpp"
#include "tools/gate/junit.hpp"

#include <algorithm>

namespace lockstep::gate {
namespace {

using CaseResult = text::JunitCase::Result;

std::string text_of(const GateFailure& failure, std::uint64_t runs, std::uint64_t of_runs) {
    std::string out = fmt::format("{}, {} of {} runs, {}\n{}\n", repro::to_string(failure.why),
                                  runs, of_runs, to_string(failure.standing), failure.evidence);
    if (!failure.also.empty()) out += "also violated: " + also_text(failure) + "\n";
    if (!failure.known.empty()) out += failure.known + "\n";
    const std::string baseline = baseline_words(failure);
    if (!baseline.empty()) out += baseline + "\n";
    out += "  reproduce: " + failure.again + "\n";
    if (!failure.repro.empty()) out += "  repro: " + failure.repro + "\n";
    // The report tells another run, and has the command for that.
    return failure.report.empty() ? out : out + "\n" + failure.report;
}

/// Replaces the plain list of seeds in a failed case with the reasons that the gate found.
void refine(const GateReport& report, std::size_t subject, text::JunitCase& one) {
    if (one.result != CaseResult::Failed) return;
    std::string body;
    bool any_blocks = false;
    const GateFailure* first = nullptr;
    for (const DistinctFailure& distinct : distinct_failures(report, subject)) {
        const GateFailure& failure = report.failures[distinct.shown];
        if (junit_case_of(failure.why.property) != one.name) continue;
        body += text_of(failure, distinct.runs, report.all.tallies[subject].runs());
        if (first == nullptr) first = &failure;
        any_blocks = any_blocks || blocks(failure.standing);
    }
    if (first == nullptr) {
        // A run that violates several properties is reported with only one of them. This test case
        // stays failed if a failure of the scenario blocks.
        const auto of_subject = [&](const GateFailure& other) { return other.subject == subject; };
        const auto told = std::ranges::find_if(report.failures, of_subject);
        const bool any = std::ranges::any_of(report.failures, [&](const GateFailure& other) {
            return of_subject(other) && blocks(other.standing);
        });
        if (told == report.failures.end() || any) return;
        one.result = CaseResult::Skipped;
        one.message = fmt::format("{}: reported with {}, seed {}", to_string(told->standing),
                                  repro::to_string(told->why), told->seed);
        return;
    }
    one.kind = repro::to_string(first->why);
    one.message =
        fmt::format("{}, seed {}: {}", repro::to_string(first->why), first->seed, first->evidence);
    one.body = body;
    if (any_blocks) return;
    one.result = CaseResult::Skipped;
    one.message = fmt::format("{}: {}", to_string(first->standing), one.message);
}

text::JunitSuite regressions(const GateReport& report) {
    text::JunitSuite suite{"regressions", {}};
    for (const GateRegression& regression : report.regressions) {
        text::JunitCase one;
        one.name = regression.file;
        one.kind = repro::to_string(regression.was);
        one.message = std::string(to_string(regression.result));
        for (const auto& why : regression.found) one.message += ", " + repro::to_string(why);
        if (regression.result != GateRegression::Result::Held)
            one.body = regression.evidence + "\n  reproduce: " + regression.again + "\n";
        if (failed(regression))
            one.result = blocks(regression.standing) ? CaseResult::Failed : CaseResult::Skipped;
        else if (regression.result == GateRegression::Result::Interrupted ||
                 !blocks(regression.standing))
            one.result = CaseResult::Skipped;
        else if (regression.result != GateRegression::Result::Held)
            one.result = CaseResult::Error;
        suite.cases.push_back(std::move(one));
    }
    return suite;
}

/// True if the guarantee `name` was violated, but only by failures that the gate tolerates: those
/// that known.toml lists, and those that the old version has too.
bool is_tolerated(const GateReport& report, const RunCounts& counts, const std::string& name) {
    const auto parts =
        std::ranges::find(properties::named_promises(), name, &properties::NamedPromise::words)
            ->parts;
    bool any_passes = false;
    for (const GateFailure& failure : report.failures) {
        if (!counts.scenarios.contains(failure.subject)) continue;
        const bool breaks_it = std::ranges::any_of(parts, [&](properties::PropertyId id) {
            return failure.why.property == id || std::ranges::contains(failure.also, id);
        });
        if (breaks_it && blocks(failure.standing)) return false;
        any_passes = any_passes || !blocks(failure.standing);
    }
    return any_passes;
}

text::JunitSuite promises(const GateReport& report, const RunCounts& counts) {
    std::vector<harness::Repeat> repeats;
    repeats.reserve(counts.scenarios.size());
    for (const std::size_t i : counts.scenarios) repeats.push_back(report.all.repeats.at(i));
    text::JunitSuite suite =
        promise_suite(tallies_of(report, counts), repeats, counts.code == TestedCode::Worker);
    if (&counts != &report.run_counts.front()) suite.name += " of " + counts.subject;
    const harness::ExitCode code = harness::exit_code(verdict_of(report));
    for (text::JunitCase& one : suite.cases) {
        if (one.result == CaseResult::Failed && is_tolerated(report, counts, one.name))
            one.message += "; the failure is known or pre-existing";
        else if (one.result == CaseResult::Passed && code != harness::ExitCode::AsExpected &&
                 code != harness::ExitCode::Violated)
            one.message = "no result, because the gate is undecided or inconclusive";
        else
            continue;
        one.result = CaseResult::Skipped;
    }
    return suite;
}

/// Has no times, like the whole report.
text::JunitCase summary_case(const GateReport& report) {
    const StageCount all = all_stages(report);
    text::JunitCase one;
    one.name = "summary";
    for (const std::string& sentence : verdict_sentences(report)) one.body += sentence + "\n";
    one.body += fmt::format("{} of {} planned runs; {}\n", text::grouped(all.runs),
                            text::grouped(all.planned), why_it_ended(report));
    for (const std::string& line : failure_sentences(report)) one.body += line + "\n";
    for (const std::string& demand : unchecked_demands(report))
        one.body += "not checked: " + demand + "\n";
    return one;
}

}  // namespace

std::string gate_junit(const GateReport& report) {
    auto suites = junit_suites(report.all);
    for (std::size_t subject = 0; subject < suites.size(); ++subject)
        for (text::JunitCase& one : suites[subject].cases) refine(report, subject, one);
    if (!report.regressions.empty()) suites.insert(suites.begin(), regressions(report));
    auto place = suites.begin();
    for (const RunCounts& counts : report.run_counts)
        if (has_own_verdict(report, counts))
            place = suites.insert(place, promises(report, counts)) + 1;
    suites.push_back({"gate",
                      {error_case("the gate reached a decision", "gave-up",
                                  verdict_of(report).texts(harness::Status::Undecided)),
                       error_case("the result is conclusive", "untrustworthy",
                                  verdict_of(report).texts(harness::Status::Inconclusive)),
                       summary_case(report)}});
    return text::junit_text("lockstep gate", suites);
}

}  // namespace lockstep::gate
