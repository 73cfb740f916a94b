#include "tools/real/verify/results/report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/explore/explore_store.hpp"
#include "tools/real/engine/drivers/own_bug.hpp"
#include "tools/real/verify/run/subject.hpp"
#include "tools/real/wire/secrets.hpp"

#include <algorithm>

namespace lockstep::verify {
namespace {

/// "2 x ./worker", without passwords.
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

}  // namespace

Report empty_report(const Subject& subject, std::optional<harness::Shard> shard) {
    const Application& application = subject.application;
    const std::string& servers = subject.options.servers;
    Report report{{shard, command_line_of(subject.options), harness::build_id(),
                   programs_text(application), servers.empty() ? "your server" : servers},
                  application.workers(),
                  subject.setup.servers() > 0,
                  application.stop_after != Duration()};
    for (const FaultKind kind : application.kinds)
        report.allowed_kinds.emplace(traits_of(kind).name);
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
    for (const adapter::Finding& finding : set_aside) sum += finding.runs.size();
    return sum;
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
    if (is_strict && !set_aside.empty()) all.emplace_back("--strict accepts no excuse");
    return all;
}

std::vector<std::string> Report::not_tested() const {
    std::vector<std::string> gaps;
    std::vector<std::string> idle;
    std::vector<std::string> unasked;
    for (std::size_t i = 0; i < optional_kinds; ++i)
        if (const std::string name(fault_table.at(i).name); fired(name) == 0)
            (is_usual(static_cast<FaultKind>(i)) || allowed_kinds.contains(name) ? idle : unasked)
                .push_back(name);
    if (!idle.empty()) gaps.push_back(fmt::format("{} (no such fault fired)", joined(idle)));
    if (!unasked.empty())
        gaps.push_back(
            fmt::format("{} (--faults default,{})", joined(unasked), joined(unasked, ",")));
    if (std::ranges::count(idle, traits_of(FaultKind::Late).name) > 0)
        gaps.emplace_back("orders that need a late request");
    if (workers == 1) gaps.emplace_back("two workers at once (--copies 2)");
    if (stops_workers) gaps.emplace_back("faults after the SIGTERM of --for");
    gaps.emplace_back("error replies");
    gaps.emplace_back("clock drift");
    gaps.emplace_back("lost disk writes");
    gaps.emplace_back("races of threads between two system calls");
    return gaps;
}

harness::ExitCode Report::exit_code() const {
    using enum harness::ExitCode;
    if (failed() > 0) return Violated;
    if (!error.empty()) return adapter::is_own_bug(error) ? Inconclusive : BadInput;
    if (!doubt.empty()) return Inconclusive;
    if (interrupted || !coverage.is_listed || coverage[Part::Likeliest].left > 0 ||
        !numbers_with(cases, "timed-out").empty())
        return Undecided;
    return doubts().empty() ? AsExpected : Inconclusive;
}

}  // namespace lockstep::verify
