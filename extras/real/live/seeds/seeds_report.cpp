// Counts the results of seeds, and judges them as a whole.
#include "extras/real/live/seeds/seeds_report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/live/seeds/episode_repro.hpp"
#include "harness/explore/explore_store.hpp"

#include <algorithm>

namespace lockstep::real::live {
namespace {

/// A library may be slow to pass its lock on, but not in nearly all seeds.
constexpr std::size_t most_idle_for_each_useful = 10;

bool has_moved_in_seed(const SeedRow& row) {
    return row.grants >= 2;
}

bool is_useful(const SeedRow& row) {
    return has_moved_in_seed(row) && row.faults > 0 &&
           row.result != real::name_of(Outcome::DidNotHit);
}

}  // namespace

SeedsReport empty_report(const SubjectOptions& options, const Subject& subject,
                         harness::SeedRange seeds, std::optional<harness::Shard> shard) {
    SeedsReport report{
        {shard}, options, subject, part_of(shard.value_or(harness::Shard{}), seeds), seeds};
    report.command = command_line_of(options, subject.setup.secrets());
    report.command_checksum = checksum_of(report.options.keys());
    report.build = harness::build_id();
    report.clients = subject.own ? "Lockstep's careful clients" : subject.setup.shown_commands();
    return report;
}

void SeedsReport::add(const Episode& episode, const Played& played) {
    const EpisodeResult& result = played.result;
    rows.push_back({count(episode.seed, played), played.has_verdict() ? result.grants : 0});
    if (result.verdict.outcome == Outcome::ServerLimit && server_limit.empty())
        server_limit = result.verdict.text;
    Finding* const finding =
        played.failed() ? add_failure(findings, episode.seed, played) : nullptr;
    if (finding == nullptr) return;
    finding->example = std::make_shared<EpisodeRepro>(options, subject, episode);
    finding->is_expected = subject.knows(result.kind);
    finding->again = played.repeats == true ? command_for(episode.seed) : "";
}

std::string SeedsReport::command_for(std::uint64_t seed) const {
    return fmt::format("{} --seed {}", command, seed);
}

std::vector<std::string> SeedsReport::doubts() const {
    std::vector<std::string> all;
    if (std::ranges::none_of(rows, [](const SeedRow& row) { return row.digest.has_value(); }))
        return all;
    const auto useful = static_cast<std::size_t>(std::ranges::count_if(rows, is_useful));
    if (std::ranges::none_of(rows, has_moved_in_seed))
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
    const auto has_option = [&](const char* name) { return command.contains(name); };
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
    if (interrupted || rows.empty() || !seeds_with("timed-out").empty()) return Undecided;
    return doubts().empty() ? AsExpected : Inconclusive;
}

}  // namespace lockstep::real::live
