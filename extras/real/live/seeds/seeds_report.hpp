#pragma once

#include "extras/real/episodes/tally.hpp"
#include "extras/real/live/seeds/subject_options.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::live {

struct SeedRow : RunRow {
    std::uint64_t grants = 0;
};

/// What has come of the seeds of one command.
struct SeedsReport : Tally {
    SubjectOptions options;
    Subject subject;
    harness::SeedRange seeds;      ///< that were to run here
    harness::SeedRange all_seeds;  ///< of all shards
    bool is_single = false;        ///< --seed, and not --seeds
    std::vector<SeedRow> rows = {};
    std::string server_limit = {};  ///< the verdict of the first seed with this outcome

    /// Call this in the order of the seeds.
    void add(const Episode& episode, const Played& played);
    std::vector<std::uint64_t> seeds_with(std::string_view result) const {
        return numbers_with(rows, result);
    }
    /// The command that runs this seed alone.
    std::string command_for(std::uint64_t seed) const;

    /// Why seeds without a failure would prove nothing.
    std::vector<std::string> doubts() const;
    std::vector<std::string> not_tested() const;
    harness::ExitCode exit_code() const;
};

/// Returns a report without results. `shard` says which part of the seeds is to run here.
SeedsReport empty_report(const SubjectOptions& options, const Subject& subject,
                         harness::SeedRange seeds, std::optional<harness::Shard> shard);

/// The answer for seeds, and what it rests on. The findings have texts of their own.
std::string summary_text(const SeedsReport& report, const text::Printing& printing);
std::string report_json(const SeedsReport& report);
std::string report_junit(const SeedsReport& report);

}  // namespace lockstep::real::live
