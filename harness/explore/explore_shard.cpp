#include "harness/explore/explore_shard.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

#include <string_view>

namespace lockstep::harness {
namespace {

constexpr std::uint64_t most_shards = 100'000;

Error refusal(std::string message) {
    return Error{std::move(message), {}};
}

Error no_shard(std::string_view where, std::string_view found) {
    return refusal(
        fmt::format("{}: found '{}'; expected i/n with i from 1 to n, as in 2/4, and "
                    "n at most {}{}",
                    where, found, most_shards, where == "--shard" ? "; or auto" : ""));
}

Result<Shard> parse(std::string_view where, std::string_view text) {
    const auto slash = text.find('/');
    if (slash == std::string_view::npos) return no_shard(where, text);
    const auto index = text::whole_number_in(text.substr(0, slash));
    const auto count = text::whole_number_in(text.substr(slash + 1));
    if (!index || !count || *index == 0 || *index > *count || *count > most_shards)
        return no_shard(where, text);
    return Shard{*index, *count};
}

/// Reads the environment variables in which schedulers number their tasks.
class Environment {
public:
    explicit Environment(const std::function<const char*(const char*)>& variable)
        : variable_(variable) {}

    /// Returns "" if the variable is not set or empty.
    std::string text(const char* name) const {
        const char* value = variable_(name);
        return value == nullptr ? "" : value;
    }
    bool has(const char* name) const { return !text(name).empty(); }
    Result<std::uint64_t> count(const char* name) const {
        const auto n = text::whole_number_in(text(name));
        if (n) return *n;
        return refusal(
            fmt::format("{} is '{}'; expected a whole number. To choose the part yourself, use "
                        "--shard i/n, as in --shard 2/4",
                        name, text(name)));
    }

private:
    const std::function<const char*(const char*)>& variable_;
};

/// `index` counts from 0.
Result<FoundShard> found(std::uint64_t index, std::uint64_t count, std::string source) {
    if (count == 0 || index >= count || count > most_shards)
        return refusal(
            fmt::format("{} selects part {} of {}, which does not exist. To choose the part "
                        "yourself, use --shard i/n, as in --shard 2/4",
                        source, index + 1, count));
    return FoundShard{Shard{index + 1, count}, std::move(source)};
}

Result<FoundShard> from_slurm(const Environment& environment, std::optional<std::uint64_t> count) {
    const auto id = environment.count("SLURM_ARRAY_TASK_ID");
    if (!id) return id.error();
    std::uint64_t first = 0;
    std::uint64_t step = 1;
    if (environment.has("SLURM_ARRAY_TASK_MIN")) {
        const auto min = environment.count("SLURM_ARRAY_TASK_MIN");
        if (!min) return min.error();
        first = min.value();
    }
    if (environment.has("SLURM_ARRAY_TASK_STEP")) {
        const auto by = environment.count("SLURM_ARRAY_TASK_STEP");
        if (!by) return by.error();
        if (by.value() > 0) step = by.value();
    }
    if (!count) {
        if (!environment.has("SLURM_ARRAY_TASK_COUNT"))
            return refusal(
                "SLURM_ARRAY_TASK_ID is set, but SLURM_ARRAY_TASK_COUNT is not; give the number "
                "of tasks N with --shard auto/N");
        const auto tasks = environment.count("SLURM_ARRAY_TASK_COUNT");
        if (!tasks) return tasks.error();
        count = tasks.value();
    }
    if (id.value() < first || (id.value() - first) % step != 0)
        return refusal(
            fmt::format("SLURM_ARRAY_TASK_ID is {}; expected {} (SLURM_ARRAY_TASK_MIN) plus a "
                        "multiple of {} (SLURM_ARRAY_TASK_STEP). To choose the part yourself, use "
                        "--shard i/n, as in --shard 2/4",
                        id.value(), first, step));
    return found((id.value() - first) / step, *count, "SLURM_ARRAY_TASK_ID");
}

Result<FoundShard> from_kubernetes(const Environment& environment,
                                   std::optional<std::uint64_t> count) {
    const auto index = environment.count("JOB_COMPLETION_INDEX");
    if (!index) return index.error();
    if (!count) {
        if (!environment.has("LOCKSTEP_SHARDS"))
            return refusal(
                "JOB_COMPLETION_INDEX is set, but Kubernetes does not give the number of "
                "completions N; set LOCKSTEP_SHARDS=N, or use --shard auto/N");
        const auto shards = environment.count("LOCKSTEP_SHARDS");
        if (!shards) return shards.error();
        count = shards.value();
    }
    return found(index.value(), *count, "JOB_COMPLETION_INDEX");
}

Result<FoundShard> from_gitlab(const Environment& environment, std::optional<std::uint64_t> count) {
    const auto index = environment.count("CI_NODE_INDEX");
    if (!index) return index.error();
    if (!count) {
        const auto total = environment.count("CI_NODE_TOTAL");
        if (!total) return total.error();
        count = total.value();
    }
    if (index.value() == 0) return refusal("CI_NODE_INDEX is 0; expected 1 or more");
    return found(index.value() - 1, *count, "CI_NODE_INDEX");
}

}  // namespace

std::string to_string(const Shard& shard) {
    return fmt::format("{}/{}", shard.index, shard.count);
}

std::string folder_of(const Shard& shard) {
    return fmt::format("shard-{}-of-{}", shard.index, shard.count);
}

SeedRange part_of(const Shard& shard, SeedRange seeds) {
    const auto cut = [&](std::uint64_t i) {
        return static_cast<std::uint64_t>(static_cast<unsigned __int128>(seeds.count) * i /
                                          shard.count);
    };
    const std::uint64_t begin = cut(shard.index - 1);
    return {seeds.first + begin, cut(shard.index) - begin};
}

Result<FoundShard> find_shard(const std::string& said,
                              const std::function<const char*(const char*)>& variable) {
    const Environment environment(variable);
    std::optional<std::uint64_t> count;
    const bool asks_scheduler = said == "auto" || said.starts_with("auto/");
    if (said.starts_with("auto/")) {
        count = text::whole_number_in(std::string_view(said).substr(5));
        if (!count || *count == 0 || *count > most_shards) return no_shard("--shard", said);
    } else if (!said.empty() && !asks_scheduler) {
        const auto shard = parse("--shard", said);
        if (!shard) return shard.error();
        if (shard.value().count == 1) return FoundShard{};
        return FoundShard{shard.value(), ""};
    }
    Result<FoundShard> result = FoundShard{};
    if (!count && environment.has("LOCKSTEP_SHARD")) {
        const auto shard = parse("LOCKSTEP_SHARD", environment.text("LOCKSTEP_SHARD"));
        if (!shard) return shard.error();
        result = FoundShard{shard.value(), "LOCKSTEP_SHARD"};
    } else if (!asks_scheduler) {
        // Schedulers also number jobs that nobody merges, such as those of a GitLab matrix. But
        // only a user who wants parts sets LOCKSTEP_SHARDS.
        if (environment.has("LOCKSTEP_SHARDS") && environment.has("JOB_COMPLETION_INDEX"))
            result = from_kubernetes(environment, count);
    } else if (environment.has("SLURM_ARRAY_TASK_ID")) {
        result = from_slurm(environment, count);
    } else if (environment.has("JOB_COMPLETION_INDEX")) {
        result = from_kubernetes(environment, count);
    } else if (environment.has("CI_NODE_INDEX")) {
        result = from_gitlab(environment, count);
    } else if (count != 1U) {
        return refusal(
            fmt::format("--shard: found '{}', but the environment does not give the number of "
                        "this part; set SLURM_ARRAY_TASK_ID, JOB_COMPLETION_INDEX or "
                        "CI_NODE_INDEX, or name the part, as in --shard 2/4",
                        said));
    }
    if (result && result.value().shard && result.value().shard->count == 1) return FoundShard{};
    return result;
}

}  // namespace lockstep::harness
