#include "tools/verify/search/report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "tools/verify/run/cause.hpp"
#include "tools/verify/wire/secrets.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace lockstep::verify {
namespace {

using adapter::labelled;
using adapter::SeedRow;
using adapter::SeedsReport;
using harness::ExitCode;
using harness::grouped;
using harness::Tone;

constexpr std::size_t most_requests_shown = 12;

std::string counted(std::uint64_t count, const char* thing) {
    return fmt::format("{} {}{}", grouped(count), thing, count == 1 ? "" : "s");
}

bool has_passed(const SeedRow& row) {
    return row.result == name_of(adapter::Outcome::Passed);
}

/// "4 cases are left". Empty if the search has judged all cases.
std::string rest_text(const Coverage& coverage) {
    const auto are = [](std::uint64_t count, const char* thing, const char* state) {
        return fmt::format("{} {} {}", counted(count, thing), count == 1 ? "is" : "are", state);
    };
    std::vector<std::string> parts;
    if (!coverage.is_listed) parts.emplace_back("all other cases are left");
    if (const std::uint64_t left = coverage.all().left; left > 0)
        parts.push_back(are(left, "case", "left"));
    if (coverage.not_judged > 0) parts.push_back(are(coverage.not_judged, "case", "not judged"));
    if (coverage.is_limited) parts.emplace_back("control runs have limited the faults");
    if (coverage.missing_shards > 0)
        parts.push_back(are(coverage.missing_shards, "shard", "missing"));
    return listed(parts);
}

std::string answer_of(const SeedsReport& report, const harness::Paint& paint) {
    const std::string runs = counted(report.runs(), "run");
    const std::string rest = rest_text(report.coverage);
    const std::string after = rest.empty() ? "" : "; " + rest;
    switch (report.exit_code()) {
        case ExitCode::Violated:
            return fmt::format("{}  after {}{}", paint(Tone::Bad, "FAILED"), runs, after);
        case ExitCode::BadInput:
            return fmt::format("{}  the programs could not be run in one case{}",
                               paint(Tone::Bad, "ERROR"), after);
        case ExitCode::Undecided:
            return fmt::format(
                "{}  {}{}", paint(Tone::Warn, "UNDECIDED"),
                report.interrupted ? "interrupted after " + runs
                : !report.seeds_with("timed-out").empty()
                    ? "a run did not end in time; raise --watchdog"
                    : fmt::format("{} ended the search after {}, among the likeliest cases",
                                  report.out_of_time ? "--budget" : "--max-runs", runs),
                after);
        case ExitCode::Inconclusive:
            return fmt::format("{}  {}: {}{}", paint(Tone::Warn, "INCONCLUSIVE"), runs,
                               joined(report.doubts(), "; "), after);
        default:
            if (!rest.empty())
                return fmt::format("{}  {}, no failure, but {}", paint(Tone::Warn, "PASSED"), runs,
                                   rest);
            return fmt::format("{}  {}, no failure in all {}", paint(Tone::Good, "PASSED"), runs,
                               counted(report.coverage.all().tried, "case"));
    }
}

std::string counts_text(const Coverage& coverage, std::size_t width) {
    if (!coverage.is_listed)
        return labelled("tried", coverage.all().tried == 0 ? "" : "only the run without a fault");
    const auto share = [](Coverage::Count count) {
        return fmt::format("{} of {}", grouped(count.tried), grouped(count.tried + count.left));
    };
    // In the order of Part.
    constexpr std::array words{"of the likeliest", "at one request of each group",
                               "at requests that look alike", "with a further fault",
                               "in other interleavings"};
    std::vector<std::string> left;
    for (std::size_t i = 0; i < words.size(); ++i)
        if (const std::uint64_t count = coverage.parts.at(i).left; count > 0)
            left.push_back(fmt::format("{} {}", grouped(count), words.at(i)));
    return labelled(
               "tried",
               fmt::format("{} likeliest cases, {} at one request of each group, and {} others",
                           share(coverage[Part::Likeliest]), share(coverage[Part::Groups]),
                           share(coverage.from(Part::LookAlikes))),
               width) +
           labelled("left", left.empty() ? "" : listed(left) + ". Each can lead to more", width);
}

std::string held_text(const SeedsReport& report) {
    std::uint64_t calm = 0;
    std::uint64_t singles = 0;
    std::uint64_t pairs = 0;
    std::uint64_t seeds = 0;
    for (const SeedRow& row : report.rows)
        if (has_passed(row))
            ++(row.fault == "none" || row.fault == traits_of(FaultKind::Overlap).name ? calm
               : row.fault == "several"                                               ? seeds
               : row.fault.find(',') == std::string::npos                             ? singles
                                                                                      : pairs);
    return fmt::format("the check, in {} without a fault, {} with one, {} with more, and {}",
                       counted(calm, "run"), grouped(singles), grouped(pairs),
                       counted(seeds, "random seed"));
}

/// Which requests of the first run have met which faults.
std::string requests_text(const SeedsReport& report, const harness::Printing& printing) {
    std::map<std::string, std::set<std::size_t>> kinds_at;
    for (const SeedRow& row : report.rows) {
        const auto* const kind = std::ranges::find(fault_table, row.fault, &FaultTraits::name);
        const auto number = static_cast<std::size_t>(kind - fault_table.begin());
        if (has_passed(row) && !row.request.empty() && number < optional_kinds)
            kinds_at[row.request].insert(number);
    }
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
                             adapter::report_width(printing));
        for (std::size_t i = 0; i < shown; ++i) text += labelled("", "  " + requests[i]);
    }
    if (hidden > 0) text += labelled("", fmt::format("  and {} more; --verbose shows all", hidden));
    return text;
}

}  // namespace

std::string programs_text(const Application& application) {
    const Secrets secrets;
    const std::string copies =
        application.copies > 1 ? fmt::format("{} x ", application.copies) : "";
    std::vector<std::string> all;
    all.reserve(application.commands.size() + 1);
    for (const std::string& command : application.commands)
        all.push_back(copies + secrets.hidden_in_command(command));
    if (!application.service.empty())
        all.push_back(copies + "the service " + secrets.hidden_in_command(application.service));
    return joined(all, "; ");
}

std::vector<std::string> gaps_of(const SeedsReport& report) {
    std::vector<std::string> gaps;
    std::vector<std::string> idle;
    for (std::size_t i = 0; i < optional_kinds; ++i) {
        const std::string name(fault_table.at(i).name);
        if (const auto count = report.faults.find(name);
            count == report.faults.end() || count->second.started == 0)
            idle.push_back(name);
    }
    if (!idle.empty()) gaps.push_back(fmt::format("{} (no such fault fired)", joined(idle)));
    if (std::ranges::count(idle, traits_of(FaultKind::Late).name) > 0)
        gaps.emplace_back("orders that need a late request");
    if (report.subject.application && report.subject.application->workers() == 1)
        gaps.emplace_back("two workers at once (--copies 2)");
    if (report.subject.application && report.subject.application->stop_after != Duration())
        gaps.emplace_back("faults after the SIGTERM of --for");
    gaps.emplace_back("lost disk writes");
    gaps.emplace_back("races of threads between two system calls");
    return gaps;
}

std::string summary_text(const SeedsReport& report, const harness::Printing& printing) {
    const std::size_t width = adapter::report_width(printing);
    const ExitCode code = report.exit_code();
    std::string text = answer_of(report, printing.paint) + "\n";
    if (const std::size_t end = report.doubt.find('\n'); end != std::string::npos)
        text += labelled("details", report.doubt.substr(end + 1));
    text += labelled("tested", fmt::format("{}: {}", server_of(report), report.clients), width);
    if (report.shard) text += labelled("shard", to_string(*report.shard));
    const bool may_go_on = code == ExitCode::AsExpected || code == ExitCode::Undecided;
    std::string counts = counts_text(report.coverage, width);
    // After a failure, the first line says enough about the cases that are left.
    if (const std::size_t left = counts.find("\n  left");
        code == ExitCode::Violated && left != counts.npos)
        counts.resize(left + 1);
    text += counts;
    if (code == ExitCode::AsExpected) {
        text += labelled("held", held_text(report), width) + requests_text(report, printing);
        text += labelled("sampled", joined(report.sampled, "; "), width);
        text += labelled("not tested", joined(report.gaps, "; "), width);
        text += labelled("time", processor_text(report) + " of processor time");
    }
    for (const std::string& warning : report.warnings) text += labelled("warning", warning, width);
    text += labelled("lacking", joined(report.lacks, "\n"), width);
    return text + labelled("go on", may_go_on ? report.coverage.go_on : "");
}

}  // namespace lockstep::verify
