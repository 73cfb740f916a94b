#include "tools/gate/merge.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tools/gate/stored_results.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <functional>
#include <optional>
#include <system_error>
#include <utility>

namespace lockstep::gate {
namespace {

namespace fs = std::filesystem;

/// Returns the folders of shards inside the directory. If there are none, returns the directory
/// itself.
std::vector<std::string> expanded(const std::string& directory) {
    std::vector<std::string> inside;
    std::error_code code;
    for (const auto& entry : fs::directory_iterator(directory, code)) {
        const std::string name = entry.path().filename().string();
        if (name.starts_with("shard-") && fs::is_directory(entry.path(), code))
            inside.push_back(entry.path().string());
    }
    std::sort(inside.begin(), inside.end());
    if (inside.empty()) inside.push_back(directory);
    return inside;
}

Result<std::vector<StoredResults>> open_all(const std::vector<std::string>& directories) {
    std::vector<StoredResults> all;
    for (const auto& named : directories)
        for (const auto& directory : expanded(named)) {
            auto results = StoredResults::open(directory);
            if (!results) return results.error();
            all.push_back(std::move(results).value());
        }
    return all;
}

harness::ExplorationIdentity whole(harness::ExplorationIdentity identity) {
    identity.shard.reset();
    return identity;
}

harness::Shard shard_of(const StoredResults& results) {
    return results.identity().shard.value_or(harness::Shard{});
}

Result<void> check_same_exploration(const StoredResults& first, const StoredResults& other) {
    const auto mine = whole(first.identity());
    const std::string difference = mine.difference(whole(other.identity()).text());
    if (!difference.empty())
        return Error{fmt::format("differs from {} in {}; only parts of one exploration can be "
                                 "merged",
                                 first.directory(), difference),
                     other.directory()};
    if (shard_of(first).count != shard_of(other).count)
        return Error{fmt::format("is part {}, but {} is part {}; only parts of one exploration "
                                 "can be merged",
                                 harness::to_string(shard_of(other)), first.directory(),
                                 harness::to_string(shard_of(first))),
                     other.directory()};
    return {};
}

Result<void> check_no_overlap(const std::vector<StoredResults>& sorted) {
    for (std::size_t i = 1; i < sorted.size(); ++i)
        if (shard_of(sorted[i - 1]) == shard_of(sorted[i]))
            return Error{
                fmt::format("part {} is also in {}; name only one of the two",
                            harness::to_string(shard_of(sorted[i])), sorted[i - 1].directory()),
                sorted[i].directory()};
    return {};
}

std::string missing_shards(const std::vector<StoredResults>& sorted) {
    const std::uint64_t count = shard_of(sorted.front()).count;
    std::string list;
    std::size_t at = 0;
    std::uint64_t shown = 0;
    std::uint64_t missing = 0;
    for (std::uint64_t index = 1; index <= count; ++index) {
        if (at < sorted.size() && shard_of(sorted[at]).index == index) {
            ++at;
            continue;
        }
        ++missing;
        if (shown++ < 10)
            list += (list.empty() ? "" : ", ") + harness::to_string(harness::Shard{index, count});
    }
    if (missing > 10) list += fmt::format(" and {} more", missing - 10);
    return list;
}

Result<void> check_finished(const std::vector<StoredResults>& sorted) {
    if (const std::string list = missing_shards(sorted); !list.empty())
        return Error{fmt::format("there are no results of part {}. Run the missing parts, or add "
                                 "--partial to merge the others",
                                 list),
                     {}};
    for (const auto& results : sorted) {
        if (results.missing() == 0) continue;
        const std::string what = results.identity().shard
                                     ? "part " + harness::to_string(*results.identity().shard)
                                     : "the exploration";
        return Error{fmt::format("{} is not finished: {} of {} runs are missing. To continue it, "
                                 "type `{}`{}. To merge the existing results, add --partial",
                                 what, text::grouped(results.missing()),
                                 text::grouped(results.missing() + results.finished()),
                                 results.command_that_finishes(),
                                 results.identity().build == harness::build_id()
                                     ? ""
                                     : " with the program that began it"),
                     results.directory()};
    }
    return {};
}

/// Up to layout 9, results had no list of demands. Returns the one by which their release judged
/// them, so that they keep their exit code.
harness::Demands migrated_demands(const harness::Tally& tally, const harness::Repeat& repeat,
                                  const std::string& text) {
    const auto parsed = scenario::parse_scenario(text, repeat.scenario);
    const bool was_reviewed = !text.empty() && parsed && !parsed.value().repro &&
                              (harness::is_scenario_path(repeat.scenario) || !repeat.sets.empty() ||
                               !parsed.value().workload.worker.empty());
    harness::Demands demands =
        was_reviewed
            ? harness::with_list(tally.demands(), parsed.value(), harness::Origin::Lockstep)
            : harness::with_list(tally.demands(), {}, harness::Origin::Borrowed);
    std::erase_if(demands.list, [&](const harness::Demand& demand) {
        using enum harness::DemandKind;
        return std::ranges::contains(
                   std::array{RandomKind, Operations, Survival, WaitLimit, WorkLimit},
                   demand.kind) ||
               (demand.kind == Share && tally.runs() < harness::runs_for_a_share);
    });
    for (const auto& [kind, fault] : tally.faults())
        if (fault.planned >= harness::enough_to_see &&
            !(was_reviewed &&
              std::ranges::contains(tally.written_faults(), kind, &harness::FaultCount::kind)))
            demands.list.push_back({harness::DemandKind::RandomKind, kind});
    demands.not_checked.emplace_back(
        "effects of faults, rivals, limits and small shares (results from before 0.12.0)");
    return demands;
}

/// Passes on the runs of all parts, one subject after another.
Result<void> replay_all(
    const std::vector<StoredResults>& sorted,
    const std::function<void(std::size_t, const harness::Outcome&, bool)>& take) {
    for (std::size_t subject = 0; subject < sorted.front().about().repeats.size(); ++subject)
        for (const auto& results : sorted)
            if (!results.replay(subject, std::bind_front(take, subject)))
                return Error{
                    "cannot read a result again; check that no other program writes to this "
                    "directory",
                    results.directory()};
    return {};
}

Result<void> store_merged(const std::vector<StoredResults>& sorted, const Merged& merged,
                          const std::string& out) {
    if (std::error_code code; fs::exists(fs::path(out) / "results", code))
        return Error{"this directory already contains results; choose another one with --out", out};
    const std::vector<harness::Tally>& tallies = merged.batch.tallies;
    harness::ExplorationAbout about = sorted.front().about();
    std::ranges::transform(tallies, about.demands.begin(), &harness::Tally::demands);
    const auto opened = harness::ExploreStore::open(out, merged.identity, harness::encode(about));
    if (!opened) return opened.error();
    harness::ExploreStore& store = *opened.value().store;
    if (auto status =
            replay_all(sorted, [&](std::size_t subject, const harness::Outcome& run,
                                   bool is_further) { store.keep(subject, run, is_further); });
        !status)
        return status;
    for (std::size_t i = 0; i < tallies.size(); ++i) store.keep(i, tallies[i].trials().faults);
    store.finish(merged.missing == 0 ? harness::ExploreStore::Ending::Complete
                                     : harness::ExploreStore::Ending::Stopped,
                 merged.batch.exploration.elapsed);
    if (store.trouble().empty()) return {};
    return Error{fmt::format("--out: {}", store.trouble()), {}};
}

}  // namespace

Result<Merged> merge(const std::vector<std::string>& directories, const MergeOptions& options) {
    auto opened = open_all(directories);
    if (!opened) return opened.error();
    auto& all = opened.value();
    if (all.empty()) return Error{"expected a directory with results", {}};
    for (const auto& results : all)
        if (const auto status = check_same_exploration(all.front(), results); !status)
            return status.error();
    std::vector<StoredResults> sorted = std::move(all);
    std::ranges::stable_sort(sorted, {}, [](const auto& part) { return shard_of(part).index; });
    if (const auto status = check_no_overlap(sorted); !status) return status.error();
    if (!options.partial)
        if (const auto status = check_finished(sorted); !status) return status.error();
    const StoredResults& first = sorted.front();

    Merged merged;
    merged.identity = whole(first.identity());
    harness::Batch& batch = merged.batch;
    batch.whole_catalogue = first.about().whole_catalogue;
    batch.repeats = first.about().repeats;
    merged.texts = first.about().texts;
    for (std::size_t i = 0; i < batch.repeats.size(); ++i)
        batch.tallies.emplace_back(merged.identity.scenarios[i].first, first.about().demands[i]);
    if (const auto status = replay_all(
            sorted,
            [&](std::size_t i, const harness::Outcome& run, bool is_further) {
                is_further ? batch.tallies[i].add_further(run) : batch.tallies[i].add(run);
            });
        !status)
        return status.error();
    for (std::size_t i = 0; i < batch.tallies.size(); ++i) {
        harness::Tally& tally = batch.tallies[i];
        for (const auto& results : sorted) tally.trials().add(results.trials(i));
        tally.trials().next_run = tally.sample().size();
        if (first.layout() < harness::ResultsLayout::Tenth)
            tally.set_demands(migrated_demands(tally, batch.repeats[i], merged.texts[i]));
    }
    harness::Exploration& exploration = batch.exploration;
    exploration.total = merged.identity.seeds * batch.tallies.size();
    bool all_out_of_time = true;
    for (const auto& results : sorted) {
        exploration.done += results.finished();
        // The shards ran in parallel, so the longest time counts.
        exploration.elapsed = std::max(exploration.elapsed, results.elapsed());
        all_out_of_time = all_out_of_time && (results.missing() == 0 || results.out_of_time());
    }
    merged.missing = exploration.total - exploration.done;
    all_out_of_time = all_out_of_time && missing_shards(sorted).empty();
    exploration.out_of_time = merged.missing > 0 && all_out_of_time;
    exploration.interrupted = merged.missing > 0 && !all_out_of_time;
    if (!options.out.empty())
        if (const auto status = store_merged(sorted, merged, options.out); !status)
            return status.error();
    return merged;
}

}  // namespace lockstep::gate
