#include "tools/gate/gate_verdict.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/demands/warnings.hpp"
#include "harness/result/effects.hpp"
#include "harness/verdict/promise_lines.hpp"
#include "harness/verdict/promises.hpp"
#include "support/text/lists.hpp"
#include "tools/gate/gate_totals.hpp"
#include "tools/gate/promise_risks.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <utility>

namespace lockstep::gate {
namespace {

using properties::PromiseId;

std::string simulated_text(Duration time) {
    const auto [unit, name] = time >= seconds(3'600) ? std::pair(seconds(3'600), "hours")
                                                     : std::pair(seconds(60), "minutes");
    const auto tenths = static_cast<std::uint64_t>((time + unit / 20).ns / (unit / 10).ns);
    return fmt::format("{}.{} simulated {}", text::grouped(tenths / 10), tenths % 10, name);
}

void add_harms(std::span<const harness::Tally> tallies, std::vector<harness::ResultLine>& lines) {
    for (std::string& text : harness::harm_lines(tallies))
        lines.push_back({"failed", std::move(text), text::Tone::Bad});
}

/// A gate passes if faults have excused a promise in every run, but it must say so at once.
std::string untested_promises(const GateReport& report) {
    std::vector<std::string> names;
    if (report.run_counts.empty()) return "";
    const std::vector<harness::Tally> tallies = tallies_of(report, report.run_counts.front());
    for (const PromiseId id : {PromiseId::ExclusionUnderFencing, PromiseId::NoLostGrant}) {
        const harness::PromiseResult result = harness::promise_counts(tallies, id).result();
        if (result == harness::PromiseResult::Excused ||
            result == harness::PromiseResult::WouldBeExcused)
            names.push_back(fmt::format("\"{}\"", properties::named_promise(id).words));
    }
    return names.empty() ? "" : "; but no run could test " + joined(names, " or ");
}

/// Writes the verdict on one piece of code.
class SubjectVerdict {
public:
    SubjectVerdict(const GateReport& report, const RunCounts& counts,
                   std::vector<harness::ResultLine>& lines)
        : counts_(counts),
          report_(report),
          tallies_(tallies_of(report, counts)),
          effects_(harness::effects_of(tallies_)),
          lines_(lines) {}

    void write(harness::ExitCode code) {
        const bool has_passed = code == harness::ExitCode::AsExpected;
        lines_.push_back({"injected", harness::faults_line(tallies_).text});
        if (!has_passed) add_harms(tallies_, lines_);
        add_promises(code);
        if (has_passed) {
            harness::ResultLine& price = lines_.emplace_back(harness::price_line(tallies_));
            if (!price.text.empty() && !report_.client.empty())
                price.text += ", with " + report_.client;
            // In the built-in catalogue, most faults are meant to cost a lock.
            if (const std::string healthy = harness::losses_line(tallies_).text;
                !healthy.empty() && !report_.all.whole_catalogue)
                lines_.push_back({"cost", "without a pause of its own, " + healthy});
            lines_.push_back(harness::intended_line(tallies_));
        }
        add_assumptions(has_passed);
        lines_.push_back(harness::excused_line(tallies_));
        if (has_passed) lines_.append_range(harness::not_checked_lines(tallies_, false));
    }

private:
    void add_promises(harness::ExitCode code) {
        std::vector<harness::PromiseLine> all =
            harness::promise_lines(tallies_, counts_.code == TestedCode::Worker);
        std::ranges::stable_sort(all, {}, [&](const harness::PromiseLine& one) {
            return std::pair(!one.has_failed, one.result != harness::PromiseResult::Held);
        });
        for (const harness::PromiseLine& one : all) {
            const bool has_held = one.result == harness::PromiseResult::Held;
            if (code != harness::ExitCode::AsExpected && !one.has_failed &&
                (code != harness::ExitCode::Violated || !has_held))
                continue;
            const text::Tone tone =
                one.result == harness::PromiseResult::Broken ? text::Tone::Bad : text::Tone::Warn;
            lines_.push_back(
                {harness::word_for(one.result),
                 fmt::format("{:<32} {}", properties::named_promise(one.id).words, one.text),
                 has_held ? text::Tone::Good : tone});
        }
    }

    void add_assumptions(bool has_passed) {
        const auto add = [&](harness::Effect effect, std::string_view what) {
            if (effects_[effect] > 0)
                lines_.push_back(
                    {"note",
                     fmt::format("In {}, {}.", text::counted(effects_[effect], "run"), what)});
        };
        std::string clocks = "clocks broke the drift bound";
        const harness::PromiseCounts fenced =
            harness::promise_counts(tallies_, PromiseId::ExclusionUnderFencing);
        const std::uint64_t held = fenced.of_held[harness::Effect::RunsBeyondDriftBound];
        if (has_passed && held > 0 && fenced.result() == harness::PromiseResult::Held) {
            clocks += ". Mutual exclusion under fencing still held";
            if (held < effects_[harness::Effect::RunsBeyondDriftBound])
                clocks += fmt::format(" in the {} that tested it", text::grouped(held));
        }
        add(harness::Effect::RunsBeyondDriftBound, clocks);
        add(harness::Effect::RunsWithDamagedDisk, "a disk lost or changed what it had stored");
    }

    const RunCounts& counts_;
    const GateReport& report_;
    const std::vector<harness::Tally> tallies_;
    const harness::Effects effects_;
    std::vector<harness::ResultLine>& lines_;
};

}  // namespace

bool has_own_verdict(const GateReport& report, const RunCounts& counts) {
    return counts.code != TestedCode::Models || &counts == &report.run_counts.front();
}

std::vector<harness::Tally> tallies_of(const GateReport& report, const RunCounts& counts) {
    return mapped(counts.scenarios, [&](std::size_t i) { return report.all.tallies.at(i); });
}

std::string verdict_headline(const GateReport& report) {
    const harness::ExitCode code = harness::exit_code(verdict_of(report));
    const harness::Totals all = harness::totals(report.all);
    std::string result = code == harness::ExitCode::Undecided ? "UNDECIDED  " : "INCONCLUSIVE  ";
    if (code == harness::ExitCode::AsExpected) result = "PASSED  ";
    if (code == harness::ExitCode::Violated)
        result = all.failed > 0 ? fmt::format("FAILED  {} of ", text::grouped(all.failed))
                                : "FAILED  a regression, but none of ";
    const std::vector<std::string> subjects = mapped(report.run_counts, &RunCounts::subject);
    const std::uint64_t fixed = harness::totals(report.corpus).runs + all.further;
    return fmt::format("{}{} ({}, {} fixed){}{}{}{}", result, text::counted(all.runs, "run"),
                       text::counted(all.runs - fixed, "new seed"), text::grouped(fixed),
                       subjects.empty() ? "" : " of ", joined(subjects, " and "),
                       all.simulated > Duration() ? ", " + simulated_text(all.simulated) : "",
                       code == harness::ExitCode::AsExpected ? untested_promises(report) : "");
}

std::vector<harness::ResultLine> verdict_lines(const GateReport& report) {
    const harness::ExitCode code = harness::exit_code(verdict_of(report));
    const bool has_passed = code == harness::ExitCode::AsExpected;
    std::vector<harness::ResultLine> lines;
    for (const RunCounts& counts : report.run_counts) {
        const RunCounts& main = report.run_counts.front();
        if (report.run_counts.size() > 1)
            lines.push_back({"tested", fmt::format("{}, in {}", counts.subject,
                                                   text::counted(counts.runs(), "run"))});
        if (has_own_verdict(report, counts)) {
            SubjectVerdict(report, counts, lines).write(code);
        } else {
            lines.back().text += ". That says nothing about " + main.subject;
            if (!has_passed) add_harms(tallies_of(report, counts), lines);
        }
        if (has_passed && counts.failed > 0)
            lines.push_back({"failed",
                             text::counted(counts.failed, "run") +
                                 ". The gate lets that pass only because "
                                 "the failure is known or pre-existing",
                             text::Tone::Warn});
    }
    for (const auto& [violated, entry] : report.accepted_doubts)
        lines.push_back({"known",
                         fmt::format("{} was violated under settings that may be too tight ({})",
                                     violated.second, entry),
                         text::Tone::Warn});
    for (const std::string& statement : report.design)
        lines.push_back({"design", statement, text::Tone::Warn});
    std::erase_if(lines, [](const harness::ResultLine& line) { return line.text.empty(); });
    return lines;
}

std::vector<harness::ResultLine> change_and_probe_lines(const GateReport& report, bool is_whole) {
    std::vector<harness::ResultLine> lines = change_lines(report.change, is_whole);
    // The runs that a failure has prevented might have reached any probe.
    if (report.stopped_at_failure) return lines;
    lines.append_range(probe_lines(report.probes, judges_probes(report)));
    return lines;
}

std::vector<std::string> verdict_sentences(const GateReport& report) {
    if (const harness::ExitCode code = harness::exit_code(verdict_of(report));
        code != harness::ExitCode::AsExpected && code != harness::ExitCode::Violated)
        return {};
    std::vector<std::string> all{verdict_headline(report)};
    for (const harness::ResultLine& line : verdict_lines(report))
        all.push_back(fmt::format("  {:<10} {}", line.label, line.text));
    return all;
}

std::string also_held_text(const GateReport& report) {
    using properties::PropertyId;
    std::vector<std::string_view> parts;
    if (report.run_counts.empty() || report.run_counts.front().failed > 0) return "";
    const bool accepts_late_writes =
        harness::effects_of(tallies_of(
            report, report.run_counts.front()))[harness::Effect::RunsWithAcceptedLateWrite] > 0;
    for (const PropertyId id : harness::main_promise_ids())
        if (id != PropertyId::Belief1 && id != PropertyId::Grant1 &&
            (id != PropertyId::Fence1 || !accepts_late_writes) &&
            report.run_counts.front().held.contains(id))
            parts.push_back(harness::promise_words(id));
    return joined(parts);
}

std::vector<std::string> gate_warnings(const GateReport& report) {
    std::vector<std::string> all = report.warnings;
    std::map<int, std::set<std::string>> covered;
    for (const GateFailure& one : report.failures)
        if (one.standing == Standing::Known && one.known_line > 0)
            covered[one.known_line].insert(report.all.tallies[one.subject].scenario());
    for (const auto& [line, scenarios] : covered)
        if (scenarios.size() > 1)
            all.push_back(fmt::format(
                "the known failure in line {} covers {}. If it is meant for fewer, name them in "
                "its key `scenarios`",
                line, joined(scenarios)));
    for (std::string& warning : fencing_warnings(report)) all.push_back(std::move(warning));
    // Skip the scenarios that test upgrades. They are generated, so the user has no file to fix.
    for (std::size_t i = 0; i < report.own_scenarios(); ++i) {
        const harness::Tally& tally = report.all.tallies[i];
        if (const std::string warning = harness::warning_of(tally); !warning.empty())
            all.push_back(tally.scenario() + ": " + warning);
    }
    return all;
}

}  // namespace lockstep::gate
