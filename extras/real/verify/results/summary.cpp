// The verdict of a search, in words.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/verify/results/report.hpp"
#include "extras/real/verify/run/cause.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace lockstep::real::verify {
namespace {

using harness::ExitCode;
using real::labelled;
using text::counted;
using text::grouped;
using text::Tone;

constexpr std::size_t most_requests_shown = 12;

bool has_passed(const CaseRow& row) {
    return row.result == name_of(Outcome::Passed);
}

bool has_one_fault(const CaseRow& row) {
    return row.kinds.size() == 1 && row.kinds[0] != FaultKind::Overlap;
}

/// "4 cases are left". Empty if the search has judged all cases.
std::string rest_text(const Report& report) {
    const Coverage& coverage = report.coverage;
    const auto are = [](std::uint64_t count, const char* thing, const char* state) {
        return fmt::format("{} {} {}", counted(count, thing), count == 1 ? "is" : "are", state);
    };
    std::vector<std::string> parts;
    if (!report.set_aside.empty())
        parts.push_back(are(report.failures_set_aside(), "failure", "inconclusive"));
    if (!coverage.is_listed) parts.emplace_back("all other cases are left");
    if (const std::uint64_t left = coverage.all().left; left > 0 && coverage.is_listed)
        parts.push_back(are(left, "case", "left"));
    if (coverage.not_judged > 0) parts.push_back(are(coverage.not_judged, "case", "inconclusive"));
    if (coverage.missing_shards > 0)
        parts.push_back(are(coverage.missing_shards, "part", "missing"));
    if (coverage.is_limited)
        parts.push_back("control runs have limited the faults" +
                        (report.lowered.empty() ? "" : ": " + joined(report.lowered)));
    return listed(parts);
}

/// "; cut was only sampled"
std::string kinds_text(const std::vector<std::string>& kinds, const char* state) {
    return kinds.empty() ? ""
                         : fmt::format("; {} {} {}", listed(kinds),
                                       kinds.size() == 1 ? "was" : "were", state);
}

/// True if some test cases are still untried, and each of them combines several faults.
bool has_all_single_faults(const Report& report) {
    const Coverage& coverage = report.coverage;
    const std::uint64_t further = coverage[Part::FurtherFaults].left;
    return further > 0 && further == coverage.all().left && coverage.missing_shards == 0;
}

std::string pass_text(const Report& report, const text::Paint& paint) {
    const std::string runs = counted(report.runs(), "run");
    if (const std::string rest = rest_text(report); !rest.empty())
        return fmt::format(
            "{}  {}, no failure, but {}{}", paint(Tone::Warn, "PASSED"), runs, rest,
            has_all_single_faults(report) ? "; all cases with one fault were tried" : "");
    return fmt::format("{}  {}, no failure in all {}{}{}", paint(Tone::Good, "PASSED"), runs,
                       counted(report.coverage.all().tried, "case"),
                       kinds_text(report.sampled_kinds(), "only sampled"),
                       kinds_text(report.untried_kinds(), "not tried"));
}

std::string failovers_text(const Report& report) {
    const std::string name(traits_of(FaultKind::Failover).name);
    if (!report.listed_kinds.contains(name)) return "";
    const auto found = report.faults.find(name);
    return fmt::format("{} really happened, of {} that were tried", report.fired(name),
                       found == report.faults.end() ? 0 : found->second.planned);
}

std::string answer_of(const Report& report, const text::Paint& paint) {
    const std::string runs = counted(report.runs(), "run");
    const std::string rest = rest_text(report);
    const bool hides_interruption = report.interrupted && report.exit_code() != ExitCode::Undecided;
    const std::string after = (hides_interruption ? "; the search was interrupted" : "") +
                              (rest.empty() ? "" : "; " + rest);
    switch (report.exit_code()) {
        case ExitCode::Violated:
            if (report.failed() > 1)
                return fmt::format("{}  in {} of {}, in {}{}", paint(Tone::Bad, "FAILED"),
                                   grouped(report.failed()), runs,
                                   counted(report.findings.size(), "way"), after);
            return fmt::format("{}  after {}{}", paint(Tone::Bad, "FAILED"), runs, after);
        case ExitCode::BadInput:
            return fmt::format("{}  the programs could not be run in one case{}",
                               paint(Tone::Bad, "ERROR"), after);
        case ExitCode::Undecided:
            return fmt::format(
                "{}  {}{}", paint(Tone::Warn, "UNDECIDED"),
                report.failures_cut_short() > 0
                    ? fmt::format("a run has failed, and {} cut short the runs that judge it",
                                  report.interrupted   ? "Ctrl-C"
                                  : report.out_of_time ? "--budget"
                                                       : "--watchdog")
                : report.interrupted ? "interrupted after " + runs
                : !numbers_with(report.cases, "timed-out").empty()
                    ? "a run did not end in time; raise --watchdog"
                    : fmt::format("{} ended the search after {}, among the likeliest cases",
                                  report.out_of_time ? "--budget" : "--max-runs", runs),
                after);
        case ExitCode::Inconclusive:
            return fmt::format("{}  {}: {}{}", paint(Tone::Warn, "INCONCLUSIVE"), runs,
                               joined(report.doubts(), "; "), after);
        default:
            return pass_text(report, paint);
    }
}

std::string counts_text(const Coverage& coverage, std::size_t width) {
    if (!coverage.is_listed)
        return labelled("tried", coverage.all().tried == 0 ? "" : "only the run without a fault");
    const auto share = [](Coverage::Count count) {
        return fmt::format("{} of {}", grouped(count.tried), grouped(count.tried + count.left));
    };
    const Coverage::Count wide = coverage[Part::Infrastructure];
    // In the order of Part.
    constexpr std::array words{"of the likeliest",
                               "with faults of the infrastructure",
                               "at one request of each group",
                               "at requests that look alike",
                               "with a further fault",
                               "in other interleavings"};
    std::vector<std::string> left;
    for (std::size_t i = 0; i < words.size(); ++i)
        if (const std::uint64_t count = coverage.parts.at(i).left; count > 0)
            left.push_back(fmt::format("{} {}", grouped(count), words.at(i)));
    return labelled(
               "tried",
               fmt::format("{} likeliest cases, {}{} at one request of each group, and {} others",
                           share(coverage[Part::Likeliest]),
                           wide.tried + wide.left == 0
                               ? ""
                               : share(wide) + " with faults of the infrastructure, ",
                           share(coverage[Part::Groups]), share(coverage.from(Part::LookAlikes))),
               width) +
           labelled("left", left.empty() ? "" : listed(left) + ". Each can lead to more", width);
}

std::string needed_text(const Report& report) {
    if (!report.lacks_only_runs()) return "";
    std::string text =
        fmt::format("{} always give a verdict", counted(report.runs_for_verdict, "run"));
    if (report.runs() == 0) return text;
    const Duration processor = report.processor / static_cast<std::int64_t>(report.runs()) *
                               static_cast<std::int64_t>(report.runs_for_verdict);
    return fmt::format("{}, and take about {} of processor time", text,
                       text::long_span_text(std::max(processor, seconds(1))));
}

std::string held_text(const Report& report) {
    std::uint64_t calm = 0;
    std::uint64_t singles = 0;
    std::uint64_t pairs = 0;
    std::uint64_t seeds = 0;
    for (const CaseRow& row : report.cases)
        if (has_passed(row))
            ++(row.is_random          ? seeds
               : row.kinds.size() > 1 ? pairs
               : has_one_fault(row)   ? singles
                                      : calm);
    return fmt::format("the check, in {} without a fault, {} with one, {} with more, and {}",
                       counted(calm, "run"), grouped(singles), grouped(pairs),
                       counted(seeds, "random seed"));
}

/// Which requests of the first run have met which faults.
std::string requests_text(const Report& report, const text::Printing& printing) {
    std::map<std::string, std::set<std::size_t>> kinds_at;
    for (const CaseRow& row : report.cases)
        if (has_passed(row) && !row.request.empty() && has_one_fault(row))
            kinds_at[row.request].insert(static_cast<std::size_t>(row.kinds[0]));
    // Those with the most faults come first.
    std::map<std::pair<std::size_t, std::string>, std::vector<std::string>> groups;
    for (const auto& [request, kinds] : kinds_at) {
        std::vector<std::string> names;
        for (const std::size_t kind : kinds) names.emplace_back(fault_table.at(kind).name);
        groups[{fault_table.size() - kinds.size(), listed(names)}].push_back(request);
    }
    std::string text;
    std::size_t room = printing.verbose ? SIZE_MAX : most_requests_shown;
    std::size_t hidden = 0;
    for (const auto& [faults, requests] : groups) {
        const std::size_t shown = std::min(requests.size(), room);
        room -= shown;
        hidden += requests.size() - shown;
        if (shown > 0)
            text += labelled("requests",
                             fmt::format("{} met {}:", grouped(requests.size()), faults.second),
                             report_width(printing));
        for (std::size_t i = 0; i < shown; ++i) text += labelled("", "  " + requests[i]);
    }
    if (hidden > 0) text += labelled("", fmt::format("  and {} more; --verbose shows all", hidden));
    return text;
}

}  // namespace

std::string summary_text(const Report& report, const text::Printing& printing) {
    const std::size_t width = report_width(printing);
    const ExitCode code = report.exit_code();
    std::string text = answer_of(report, printing.paint) + "\n";
    if (const std::size_t end = report.doubt.find('\n'); end != std::string::npos)
        text += labelled("details", report.doubt.substr(end + 1));
    text += labelled("tested", fmt::format("{}: {}", report.server, report.clients), width);
    if (report.shard) text += labelled("part", to_string(*report.shard));
    const bool may_go_on = code == ExitCode::AsExpected || code == ExitCode::Undecided;
    std::string counts = counts_text(report.coverage, width);
    // After a failure, the first line says enough about the cases that are left.
    if (const std::size_t left = counts.find("\n  left");
        code == ExitCode::Violated && left != counts.npos)
        counts.resize(left + 1);
    text += counts;
    if (may_go_on && report.coverage.all().left > 0 && report.failures_cut_short() == 0)
        text += labelled("not tried", joined(report.untried_kinds()), width);
    text += labelled("failovers", failovers_text(report));
    if (code != ExitCode::Violated) text += labelled("limits", report.limits, width);
    if (code == ExitCode::AsExpected) {
        text += labelled("held", held_text(report), width) + requests_text(report, printing);
        text += labelled("sampled", joined(report.sampled(), "; "), width);
        text += labelled("not exercised", joined(report.not_tested(), "; "), width);
        text += labelled("time", report.processor_text() + " of processor time");
    }
    for (const std::string& warning : report.warnings) text += labelled("warning", warning, width);
    text += labelled("lacking", joined(report.lacks, "\n"), width);
    text += labelled("needed", needed_text(report), width);
    return text + labelled("go on", may_go_on ? report.coverage.go_on : "");
}

}  // namespace lockstep::real::verify
