#include "tools/live/seeds/application_report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "tools/verify/wire/secrets.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace lockstep::adapter {
namespace {

constexpr std::size_t most_requests_shown = 12;

std::string counted(std::uint64_t count, const char* thing) {
    return fmt::format("{} {}{}", harness::grouped(count), thing, count == 1 ? "" : "s");
}

bool has_passed(const SeedRow& row) {
    return row.result == name_of(Outcome::Passed);
}

/// "a, b and c"
std::string listed(std::vector<std::string> words) {
    if (words.size() < 2) return joined(words);
    const std::string last = words.back();
    words.pop_back();
    return joined(words) + " and " + last;
}

std::string words_of(const sim::Fault& fault) {
    const std::optional<Strike> strike = strike_in(fault);
    if (!strike)
        return fault.kind == sim::FaultKind::CrashKill
                   ? "the restart"
                   : fmt::format("the {}", to_string(fault.kind));
    constexpr std::array words{"the pause", "the kill", "the late request", "the lost reply"};
    return words.at(static_cast<std::size_t>(strike->trouble));
}

}  // namespace

std::string workers_text(const Application& application) {
    const verify::Secrets secrets;
    std::vector<std::string> all;
    all.reserve(application.commands.size());
    for (const std::string& command : application.commands)
        all.push_back((application.copies > 1 ? fmt::format("{} x ", application.copies) : "") +
                      secrets.hidden_in_command(command));
    return joined(all, "; ");
}

std::string coverage_text(const SeedsReport& report, const harness::Printing& printing) {
    const std::size_t width = report_width(printing);
    std::map<std::string, std::vector<std::string>> faults_at;
    std::uint64_t orders = 0;
    std::uint64_t singles = 0;
    std::uint64_t seeds = 0;
    for (const SeedRow& row : report.rows) {
        if (!has_passed(row)) continue;
        ++(row.fault == "none" ? orders : row.request.empty() ? seeds : singles);
        if (row.request.empty()) continue;
        std::vector<std::string>& faults = faults_at[row.request];
        if (std::ranges::count(faults, row.fault) == 0) faults.push_back(row.fault);
    }
    std::string text =
        labelled("held",
                 fmt::format("the check, after {} without a fault, {}, and {} with several",
                             counted(orders, "order"), counted(singles, "single fault"),
                             counted(seeds, "random seed")),
                 width);
    std::map<std::string, std::vector<std::string>, std::greater<>> requests_by_faults;
    for (auto& [request, faults] : faults_at) {
        std::ranges::sort(faults, {}, [](const std::string& name) {
            return std::ranges::find(trouble_names, name);
        });
        requests_by_faults[listed(faults)].push_back(request);
    }
    std::size_t room = printing.verbose ? SIZE_MAX : most_requests_shown;
    for (const auto& [faults, requests] : requests_by_faults) {
        const std::size_t shown = std::min(requests.size(), std::max<std::size_t>(room, 1));
        room -= std::min(room, shown);
        text +=
            labelled("requests",
                     fmt::format("{} met {}:", harness::grouped(requests.size()), faults), width);
        for (std::size_t i = 0; i < shown; ++i) text += labelled("", "  " + requests[i]);
        if (shown < requests.size())
            text += labelled(
                "", fmt::format("  and {} more; --verbose shows all", requests.size() - shown));
    }
    std::vector<std::string> sampled = report.sampled;
    sampled.emplace_back("orders, and the moments at which pauses and delays end");
    return text + labelled("sampled", joined(sampled, "; "), width);
}

std::vector<std::string> gaps_of_application(const SeedsReport& report) {
    std::vector<std::string> gaps;
    if (report.rows.size() < report.seeds.count)
        gaps.push_back(fmt::format("{} of {} cases (raise --max-runs)",
                                   report.seeds.count - report.rows.size(), report.seeds.count));
    std::vector<std::string> idle;
    for (const std::string_view name : trouble_names)
        if (const auto count = report.faults.find(std::string(name));
            count == report.faults.end() || count->second.started == 0)
            idle.emplace_back(name);
    if (!idle.empty()) gaps.push_back(fmt::format("{} (no such fault fired)", joined(idle)));
    if (report.subject.application && report.subject.application->workers() == 1)
        gaps.emplace_back("two workers at once (--copies 2)");
    if (report.subject.application && report.subject.application->stop_after != Duration())
        gaps.emplace_back("faults after SIGTERM");
    gaps.emplace_back("lost disk writes");
    gaps.emplace_back("races of threads between two system calls");
    return gaps;
}

std::string advice_for(const Application& application, const Episode& episode,
                       const EpisodeResult& result) {
    if (episode.faults.empty() && result.verdict.outcome == Outcome::Stuck &&
        application.stop_after == Duration())
        return "It needs no fault. If the workers are meant to run for ever, add --for 30s.";
    if (episode.faults.empty())
        return application.workers() == 1 || !episode.starts.empty()
                   ? "It needs no fault, and no workers that run at the same time."
                   : "It needs no fault. If one worker alone passes, the order of the requests is "
                     "the cause.";
    std::vector<std::string> needed;
    Duration longest;
    for (const sim::Fault& fault : episode.faults) {
        needed.push_back(words_of(fault));
        if (fault.kind == sim::FaultKind::Pause || fault.kind == sim::FaultKind::Delay)
            longest = std::max(longest, fault.duration);
    }
    return fmt::format("This run needs {}.{}", listed(needed),
                       longest > seconds(60)
                           ? " If your machines never stall for that long, set --longest-pause."
                           : "");
}

}  // namespace lockstep::adapter
