#include "extras/real/verify/results/report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/verify/run/subject.hpp"
#include "extras/real/wire/secrets.hpp"
#include "harness/explore/explore_store.hpp"

#include <algorithm>

namespace lockstep::real::verify {
namespace {

constexpr const char* only_if_named = "optional";

/// "2 x ./worker", without passwords.
std::string programs_text(const Application& application, const Secrets& secrets) {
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

/// Returns the reason why the user's servers or options rule out this kind of fault. Returns "" if
/// they allow it.
std::string why_ruled_out(FaultKind kind, const Subject& subject) {
    const Application& application = subject.application;
    const bool needs_server = traits_of(kind).needs_network || is_only_drawn(kind);
    const auto meets = [&](const ServerTraits& server) { return server.meets(kind); };
    if (needs_server && application.servers.empty() &&
        (application.service.empty() || is_of_server(kind) || is_only_drawn(kind)))
        return "the programs have no server";
    if (is_of_server(kind) && std::ranges::none_of(application.servers, meets))
        return kind == FaultKind::Failover ? "no server has a leader" : "no server is Redis";
    if (application.allows(kind)) return "";
    if (application.longest_outage == Duration() && (is_outage(kind) || kind == FaultKind::Cut))
        return "--longest-outage is 0s";
    if (application.clock_error == Duration() && (is_skew(kind) || kind == FaultKind::ClockStep))
        return "--clock-error is 0s";
    return is_usual(kind) ? "not in --faults" : only_if_named;
}

}  // namespace

Report empty_report(const Subject& subject, std::optional<harness::Shard> shard) {
    const Application& application = subject.application;
    const std::string& servers = subject.options.servers;
    Report report{{shard, command_line_of(subject), harness::build_id(),
                   programs_text(application, subject.setup.secrets()),
                   servers.empty() ? "your server" : servers},
                  application.workers(),
                  subject.setup.servers() > 0,
                  application.stop_after != Duration()};
    Options options = subject.options;
    report.command_checksum = checksum_of(options.keys(true));
    for (const FaultKind kind : application.kinds)
        report.allowed_kinds.emplace(traits_of(kind).name);
    for (std::size_t i = 0; i < optional_kinds; ++i)
        if (std::string why = why_ruled_out(static_cast<FaultKind>(i), subject); !why.empty())
            report.missing_kinds.emplace(fault_table.at(i).name, std::move(why));
    // If the user names a kind that these servers cannot have, the verdict must not omit it.
    for (const std::string& kind : subject.options.faults)
        if (report.allowed_kinds.contains(kind)) report.listed_kinds.insert(kind);
    return report;
}

std::uint64_t Report::runs() const {
    std::uint64_t sum = other_runs;
    for (const CaseRow& row : cases) sum += row.runs;
    return sum;
}

std::uint64_t Report::fired(std::string_view kind) const {
    const auto found = faults.find(std::string(kind));
    return found == faults.end() ? 0 : found->second.started;
}

std::uint64_t Report::failures_set_aside() const {
    std::uint64_t sum = 0;
    for (const Finding& finding : set_aside) sum += finding.runs.size();
    return sum;
}

std::uint64_t Report::failures_cut_short() const {
    const auto found = std::ranges::find(set_aside, cut_short_group, &Finding::group);
    return found == set_aside.end() ? 0 : found->runs.size();
}

std::vector<std::string> Report::sampled_kinds() const {
    std::set<FaultKind> of_cases;
    for (const CaseRow& row : cases) of_cases.insert(row.kinds.begin(), row.kinds.end());
    std::vector<std::string> names;
    for (std::size_t i = 0; i < optional_kinds && std::ranges::any_of(cases, &CaseRow::is_random);
         ++i)
        if (fired(fault_table.at(i).name) > 0 && !of_cases.contains(static_cast<FaultKind>(i)))
            names.emplace_back(fault_table.at(i).name);
    return names;
}

std::vector<std::string> Report::sampled() const {
    if (std::ranges::none_of(cases, &CaseRow::is_random)) return {};
    std::vector<std::string> all = sampled_kinds();
    all.emplace_back("several faults at once, by the random seeds");
    return {joined(all)};
}

std::vector<std::string> Report::untried_kinds() const {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < optional_kinds; ++i) {
        const std::string name(fault_table.at(i).name);
        const bool could_strike = is_only_drawn(static_cast<FaultKind>(i))
                                      ? has_servers && allowed_kinds.contains(name)
                                      : listed_kinds.contains(name);
        if (could_strike && fired(name) == 0) names.push_back(name);
    }
    return names;
}

std::vector<std::string> Report::doubts() const {
    std::vector<std::string> all;
    if (!doubt.empty()) all.push_back(doubt.substr(0, doubt.find('\n')));
    for (const auto& [reason, count] : did_not_hit) all.push_back(reason);
    if (coverage.not_judged * 2 > coverage.all().tried)
        all.emplace_back("most cases prove nothing");
    if (!set_aside.empty()) all.emplace_back("a run has failed, and its excuse may hide a bug");
    return all;
}

std::string Report::why_not_fired(const std::string& kind) const {
    if (const auto found = missing_kinds.find(kind); found != missing_kinds.end())
        return found->second;
    const auto tried = faults.find(kind);
    if (tried != faults.end() && tried->second.planned > 0) return "tried, but without effect";
    return has_reasons && coverage.all().left > 0 ? "the search ended before its turn"
                                                  : "no such fault fired";
}

std::vector<std::string> Report::not_tested() const {
    std::vector<std::pair<std::string, std::vector<std::string>>> by_reason;
    for (std::size_t i = 0; i < optional_kinds; ++i) {
        const std::string name(fault_table.at(i).name);
        if (fired(name) > 0) continue;
        const std::string reason = why_not_fired(name);
        auto group =
            std::ranges::find(by_reason, reason, [](const auto& one) { return one.first; });
        if (group == by_reason.end()) group = by_reason.insert(group, {reason, {}});
        group->second.push_back(name);
    }
    std::vector<std::string> gaps;
    gaps.reserve(by_reason.size());
    for (const auto& [reason, names] : by_reason)
        gaps.push_back(fmt::format(
            "{} ({})", joined(names),
            reason == only_if_named ? "--faults default," + joined(names, ",") : reason));
    if (fired(traits_of(FaultKind::Late).name) == 0)
        gaps.emplace_back("orders that need a late request");
    if (workers == 1) gaps.emplace_back("two workers at once (--copies 2)");
    if (stops_workers) gaps.emplace_back("faults after the SIGTERM of --for");
    gaps.emplace_back("error replies");
    gaps.emplace_back("clock drift");
    gaps.emplace_back("lost disk writes");
    gaps.emplace_back("failed name lookups");
    gaps.emplace_back("races of threads between two system calls");
    return gaps;
}

bool Report::lacks_only_runs() const {
    return exit_code() == harness::ExitCode::Undecided && runs_for_verdict > 0 &&
           failures_cut_short() == 0 && numbers_with(cases, "timed-out").empty();
}

harness::ExitCode Report::exit_code() const {
    using enum harness::ExitCode;
    if (failed() > 0) return Violated;
    if (!error.empty()) return is_own_bug(error) ? Inconclusive : BadInput;
    if (!doubt.empty()) return Inconclusive;
    if (interrupted || !coverage.is_listed || coverage[Part::Likeliest].left > 0 ||
        !numbers_with(cases, "timed-out").empty() || failures_cut_short() > 0)
        return Undecided;
    return doubts().empty() ? AsExpected : Inconclusive;
}

}  // namespace lockstep::real::verify
