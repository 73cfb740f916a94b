#pragma once

#include "extras/real/episodes/tally.hpp"
#include "support/text/json_writer.hpp"
#include "support/text/junit.hpp"

#include <string>
#include <vector>

/// The JSON and the JUnit XML of a report.
namespace lockstep::real {

/// What the JSON of each tool has besides its Tally.
struct ShardFacts {
    text::JsonObject own = {};  ///< the keys that only this tool has
    std::string server = {};
    harness::ExitCode exit_code = {};
    bool has_servers = true;
    harness::SeedRange numbers = {};  ///< of the rows of all shards
    std::uint64_t runs = 0;
    std::vector<std::string> doubts = {};
    std::vector<std::string> not_tested = {};
    // Only a lock has these.
    Duration ttl = {};
    Duration lease = {};
    std::string server_limit = {};
    std::vector<std::string> expected = {};

    /// `work` is stored under the key "grants".
    void add_row(text::JsonObject own_keys, const RunRow& row, std::uint64_t work);
    std::vector<std::string> rows = {};
    std::uint64_t all_work = 0;
    Duration simulated = {};
};
std::string shard_json(const Tally& tally, const ShardFacts& facts);

using text::array_of;

std::string text_json(const std::string& text);
const char* truth_json(std::optional<bool> truth);
std::string finding_json(const Finding& finding);

/// "12 seeds (3, 8, 9, 14, 20, ...)"
std::string some_of(const std::vector<std::uint64_t>& seeds);

text::JunitCase junit_case(const Finding& finding);
/// `range` names all runs of the report.
text::JunitCase junit_error(const std::string& range, const char* kind, const std::string& text);
/// Adds a case for missing calls, for an error, for Ctrl-C and for runs that have timed out.
void add_mishaps(text::JunitSuite& suite, const Tally& tally, const std::string& range,
                 const std::vector<std::uint64_t>& timed_out);

}  // namespace lockstep::real
