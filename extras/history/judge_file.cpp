#include "extras/history/judge_file.hpp"

#include "extras/history/check/fault_strength.hpp"
#include "extras/history/read/merged_records.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::history {
namespace {

/// Adds the warning, and withdraws the verdicts that rest on the doubtful unit.
void apply_doubt(const UnitDoubt& doubt, HistoryReport& report) {
    report.warnings.push_back(doubt.warning);
    if (doubt.spoils == UnitDoubt::Spoils::Nothing) return;
    const std::string reason =
        "the verdicts depend on a unit that may be wrong; add --" + doubt.warning.kind;
    for (const PropertyId id : {PropertyId::Lock1, PropertyId::Lock3, PropertyId::Belief1,
                                PropertyId::Lin1, PropertyId::Live5}) {
        Finding& finding = report.findings[static_cast<std::size_t>(id)];
        // A lease that is too short makes a held lock look free, and so stuck.
        if (finding.state == State::Violated && doubt.spoils == UnitDoubt::Spoils::Held &&
            id != PropertyId::Live5)
            continue;
        finding = {};
        finding.id = id;
        finding.not_exercised_because = reason;
    }
    if (!report.any(State::Violated)) report.inconclusive = reason;
}

}  // namespace

bool HistoryReport::any(State state) const {
    return std::ranges::any_of(findings, [&](const Finding& f) { return f.state == state; });
}

Result<HistoryReport> judge_files(const std::vector<HistoryFile>& files, const Given& given,
                                  const Progress& progress) {
    MergedRecords records(files);
    const Result<Terms> terms = records.begin(given);
    if (!terms) return terms.error();
    Checker checker(terms.value());
    FaultStrength faults(terms.value());
    constexpr std::uint64_t tell_every = 1 << 16;
    std::uint64_t count = 0;
    while (const Record* record = records.next()) {
        if (!checker.on(*record)) return records.error_at(record->line, checker.problem());
        faults.on(*record);
        if (++count % tell_every == 0 && progress) progress(records.bytes(), checker.operations());
    }
    if (records.error()) return *records.error();
    const std::vector<Warning> of_files = records.warnings();
    if (checker.operations() == 0 && !of_files.empty())
        return records.error_at(of_files.front().evidence.lines.front(),
                                "the history has no operation: " + of_files.front().evidence.text);
    if (checker.operations() == 0)
        return Error{
            "the history has no operation; expected a line for each call and each end "
            "(docs/other-locks/history-format.md)",
            files.front().name};
    HistoryReport out;
    for (const HistoryFile& file : files) out.files.push_back(file.name);
    out.terms = terms.value();
    out.findings = checker.finish();
    out.warnings = checker.warnings();
    if (auto weak = faults.warning(out.findings, checker.processes(), checker.last_time()))
        out.warnings.push_back(*std::move(weak));
    for (Warning warning : of_files) {
        warning.evidence.time = std::max(warning.evidence.time, checker.first_time());
        out.warnings.push_back(std::move(warning));
    }
    for (const UnitDoubt& doubt : checker.unit_doubts()) apply_doubt(doubt, out);
    if (checker.all_acquires_failed() && !out.any(State::Violated))
        out.inconclusive = "nobody got the lock, so the history does not show whether it is safe";
    out.lines = records.lines();
    out.operations = checker.operations();
    out.open_calls = checker.open_calls();
    out.processes = checker.processes().size();
    out.locks = checker.locks().size();
    out.resources = checker.resources().size();
    out.first_time = std::max<std::int64_t>(checker.first_time(), 0);
    out.last_time = checker.last_time();
    const auto& difference = checker.clock_difference();
    if (difference && difference->at_least > 2 * out.terms.clock_error)
        out.clocks_differ = difference;
    return out;
}

Result<HistoryReport> judge_file(int fd, const std::string& file, const Given& given,
                                 const Progress& progress) {
    return judge_files({{fd, file}}, given, progress);
}

}  // namespace lockstep::history
