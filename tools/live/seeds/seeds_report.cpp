// Counts the results of seeds, and judges them as a whole.
#include "tools/live/seeds/seeds_report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/explore/explore_store.hpp"
#include "tools/live/drivers/own_bug.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::adapter {
namespace {

/// A library may be slow to pass its lock on, but not in nearly all seeds.
constexpr std::size_t most_idle_for_each_useful = 10;

bool has_moved(const SeedRow& row) {
    return row.grants >= 2;
}

bool is_useful(const SeedRow& row) {
    return has_moved(row) && row.faults > 0 && row.result != name_of(Outcome::DidNotHit);
}

}  // namespace

SeedsReport empty_report(const SubjectOptions& options, const Subject& subject,
                         harness::SeedRange seeds, std::optional<harness::Shard> shard) {
    SeedsReport report{options, subject, part_of(shard.value_or(harness::Shard{}), seeds), shard};
    report.all_seeds = seeds;
    report.command = command_line_of(options);
    report.build = harness::build_id();
    report.clients = subject.own ? "Lockstep's careful clients" : subject.setup.all_commands();
    return report;
}

void SeedsReport::add(const Episode& episode, Played played) {
    played.episode = episode;
    add(episode.seed, std::move(played));
}

std::uint64_t SeedsReport::runs() const {
    std::uint64_t sum = other_runs;
    for (const SeedRow& row : rows) sum += row.runs;
    return sum;
}

void SeedsReport::add(std::uint64_t seed, Played played) {
    const EpisodeResult& result = played.result;
    processor = processor + played.processor;
    lacks.insert(result.lacks.begin(), result.lacks.end());
    SeedRow& row = rows.emplace_back();
    row.seed = seed;
    if (!played.has_verdict()) {
        row.result = played.timed_out ? "timed-out" : "error";
        if (error.empty()) error = result.error;
        return;
    }
    row.result = played.failed() ? result.kind : std::string(name_of(result.verdict.outcome));
    row.digest = result.digest;
    row.repeats = played.repeats;
    row.grants = result.grants;
    row.simulated = result.simulated;
    for (const harness::FaultCount& count : result.faults) {
        row.faults += count.started;
        harness::FaultCount& sum = faults[count.kind];
        sum.planned += count.planned;
        sum.started += count.started;
        sum.missed += count.missed;
    }
    if (server.empty()) server = result.version;
    if (result.verdict.outcome == Outcome::ServerLimit && server_limit.empty())
        server_limit = result.verdict.text;
    if (result.verdict.outcome == Outcome::DidNotHit) ++did_not_hit[result.verdict.text];
    if (!played.failed()) return;
    auto finding = std::ranges::find(findings, result.kind, &Finding::kind);
    if (finding == findings.end()) {
        const bool is_known = subject.knows(result.kind);
        finding = findings.insert(finding, {result.kind, {}, is_known, 0, {}, {}});
    }
    finding->seeds.push_back(seed);
    // An example that repeats is worth more than an earlier one that does not.
    if (finding->seeds.size() > 1 && (finding->played.repeats != false || played.repeats == false))
        return;
    finding->seed = seed;
    finding->episode = played.episode;
    finding->is_of_case = subject.application.has_value();
    finding->again = played.repeats == true ? command_for(seed) : "";
    finding->played = std::move(played);
}

std::vector<std::uint64_t> SeedsReport::seeds_with(std::string_view result) const {
    std::vector<std::uint64_t> found;
    for (const SeedRow& row : rows)
        if (row.result == result) found.push_back(row.seed);
    return found;
}

std::uint64_t SeedsReport::failed() const {
    std::uint64_t count = 0;
    for (const Finding& finding : findings)
        if (!finding.is_expected) count += finding.seeds.size();
    return count;
}

std::string SeedsReport::command_for(std::uint64_t seed) const {
    return subject.application ? command : fmt::format("{} --seed {}", command, seed);
}

std::vector<std::string> SeedsReport::doubts() const {
    std::vector<std::string> all;
    if (subject.application) {
        if (!doubt.empty()) all.push_back(doubt.substr(0, doubt.find('\n')));
        for (const auto& [reason, count] : did_not_hit) all.push_back(reason);
        if (coverage.not_judged * 2 > coverage.all().tried)
            all.emplace_back("most cases prove nothing");
        return all;
    }
    if (std::ranges::none_of(rows, [](const SeedRow& row) { return row.digest.has_value(); }))
        return all;
    const auto useful = static_cast<std::size_t>(std::ranges::count_if(rows, is_useful));
    if (std::ranges::none_of(rows, has_moved))
        all.emplace_back("the lock never moved from one holder to the next");
    else if (std::ranges::none_of(rows, [](const SeedRow& row) { return row.faults > 0; }))
        all.emplace_back("no fault hit its target");
    else if (useful * most_idle_for_each_useful < rows.size())
        all.push_back(fmt::format("too few seeds had a hand-over under faults: {} of {}", useful,
                                  rows.size()));
    // One seed or one shard need not have each known failure.
    if (is_single || shard) return all;
    std::vector<std::string> absent;
    for (const std::string& kind : subject.known)
        if (seeds_with(kind).empty()) absent.push_back(kind);
    if (!absent.empty())
        all.push_back(
            fmt::format("--expect names what no seed has: {}. Run more seeds, or change --expect",
                        joined(absent)));
    return all;
}

std::vector<std::string> SeedsReport::not_tested() const {
    if (subject.application) return gaps;
    using enum sim::FaultKind;
    std::vector<std::string> idle;
    for (const sim::FaultKind kind : {Pause, Cut, Delay, Reset, CrashKill, ClockDrift, ClockStep}) {
        const auto count = faults.find(std::string(sim::to_string(kind)));
        if (count == faults.end() || count->second.started == 0)
            idle.emplace_back(sim::to_string(kind));
    }
    std::vector<std::string> gaps;
    if (!idle.empty()) gaps.push_back(fmt::format("{} (no such fault fired)", joined(idle)));
    if (rows.size() < seeds.count)
        gaps.insert(gaps.begin(), fmt::format("{} of the seeds", seeds.count - rows.size()));
    if (!subject.own && !subject.setup.is_wrapper)
        gaps.emplace_back("a lease that ends while a check is delayed or paused");
    if (subject.setup.is_wrapper) gaps.emplace_back("a wrapper that dies without its job");
    const auto has_option = [&](const char* name) {
        return command.find(name) != std::string::npos;
    };
    if (has_option(" --server-command ")) {
        if (!has_option(" --durable"))
            gaps.emplace_back("whether your server keeps its locks over a kill (--durable)");
        gaps.emplace_back("whether a jump of its wall clock ends a lease early");
    }
    gaps.emplace_back("lost disk writes");
    gaps.emplace_back("races of threads between two system calls");
    return gaps;
}

harness::ExitCode SeedsReport::exit_code() const {
    using enum harness::ExitCode;
    if (failed() > 0) return Violated;
    if (!error.empty()) return is_own_bug(error) ? Inconclusive : BadInput;
    if (!doubt.empty()) return Inconclusive;
    const bool is_too_short =
        subject.application ? !coverage.is_listed || coverage[verify::Part::Likeliest].left > 0
                            : rows.empty();
    if (interrupted || is_too_short || !seeds_with("timed-out").empty()) return Undecided;
    return doubts().empty() ? AsExpected : Inconclusive;
}

}  // namespace lockstep::adapter
