#pragma once

#include "harness/explore/explore_shard.hpp"
#include "harness/judge.hpp"
#include "tools/live/seeds/finding.hpp"
#include "tools/verify/model/coverage.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lockstep::adapter {

/// The JSON of `verify` had no key `format` in 0.6.0, and no `cases`.
inline constexpr std::uint64_t format_of_verify_shards = 2;

struct SeedRow {
    std::uint64_t seed = 0;
    std::string result;  ///< a kind of failure, the name of an Outcome, "error" or "timed-out"
    std::optional<std::uint64_t> digest;
    std::optional<bool> repeats;
    std::uint64_t grants = 0;
    std::uint64_t faults = 0;  ///< that fired
    Duration simulated;
    // Only for an application, whose rows are its cases.
    std::uint64_t runs = 1;  ///< more only in a shard of 0.6.0
    std::string fault = {};  ///< "none", "several" for a random seed, or kinds, as in "kill,pause"
    std::string request =
        {};  ///< for one fault in the first run: "worker-a   3  redis: GET balance"
};

/// What has come of the seeds of one command.
struct SeedsReport {
    SubjectOptions options;
    Subject subject;
    harness::SeedRange seeds;  ///< that were to run here
    std::optional<harness::Shard> shard = {};
    bool is_single = false;             ///< --seed, and not --seeds
    harness::SeedRange all_seeds = {};  ///< of all shards
    std::string command = {};           ///< see command_line_of()
    std::string build = {};
    std::string clients = {};  ///< their command, or words for Lockstep's own

    std::string server = {};  ///< product and version
    std::vector<SeedRow> rows = {};
    std::vector<Finding> findings = {};  ///< in the order of their first seeds
    std::map<std::string, harness::FaultCount> faults = {};
    std::set<std::string> lacks = {};
    std::string server_limit = {};  ///< the verdict of the first seed with this outcome
    std::map<std::string, std::uint64_t> did_not_hit = {};  ///< seeds, by the reason
    Duration processor = {};
    /// Of the first seed that could not be run, or of the survey. Later ones are only counted.
    std::string error = {};
    bool interrupted = false;
    bool out_of_time = false;
    // Only for an application.
    verify::Coverage coverage = {};
    std::vector<std::string> sampled = {};
    std::vector<std::string> gaps = {};  ///< see not_tested()
    std::set<std::string> warnings = {};
    std::string doubt = {};        ///< why no search can prove anything: a line, and then details
    std::uint64_t other_runs = 0;  ///< that are no cases, such as control runs

    /// Call these in the order of the seeds.
    void add(const Episode& episode, Played played);
    void add(std::uint64_t seed, Played played);
    std::uint64_t runs() const;
    std::vector<std::uint64_t> seeds_with(std::string_view result) const;
    /// How many seeds have failed, and not as expected.
    std::uint64_t failed() const;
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

/// The products and their versions.
std::string server_of(const SeedsReport& report);
std::string processor_text(const SeedsReport& report);
/// The answer for seeds, and what it rests on. The findings have texts of their own.
std::string summary_text(const SeedsReport& report, const harness::Printing& printing);
std::string report_json(const SeedsReport& report);
std::string report_junit(const SeedsReport& report);

}  // namespace lockstep::adapter
