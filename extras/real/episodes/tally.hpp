#pragma once

#include "extras/real/episodes/finding.hpp"
#include "harness/explore/explore_shard.hpp"
#include "harness/judge.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lockstep::real {

struct RunRow {
    std::uint64_t number = 0;
    std::string result = {};  ///< a kind of failure, the name of an Outcome, "error" or "timed-out"
    std::optional<std::uint64_t> digest = {};
    std::optional<bool> repeats = {};
    std::uint64_t faults = 0;  ///< that fired
    Duration simulated = {};
};

/// What the report of each tool counts. A tool adds its rows and its verdict.
struct Tally {
    std::optional<harness::Shard> shard = {};
    std::string command = {};
    std::string build = {};
    std::string clients = {};            ///< their command, or words for Lockstep's own
    std::string server = {};             ///< product and version
    std::vector<Finding> findings = {};  ///< in the order of their first runs
    std::map<std::string, harness::FaultCount> faults = {};
    std::set<std::string> lacks = {};
    std::map<std::string, std::uint64_t> did_not_hit = {};  ///< runs, by the reason
    Duration processor = {};
    std::string error = {};  ///< of the first run that could not be made
    bool interrupted = false;
    bool out_of_time = false;
    /// Tells whether shards had one command, whose text depends on their environments. Zero in the
    /// shards of 0.10.0 and before. See checksum_of().
    std::uint64_t command_checksum = 0;

    /// Counts all but its failure.
    RunRow count(std::uint64_t number, const Played& played);
    /// How many runs have failed, and not as expected.
    std::uint64_t failed() const;
    std::string processor_text() const;
};

/// Adds the failed run to the finding of its kind and group. Returns that finding if the run
/// becomes its example, and otherwise null.
Finding* add_failure(std::vector<Finding>& findings, std::uint64_t number, const Played& played,
                     const std::string& group = {});

/// The numbers of the rows with this result.
template <class Row>
std::vector<std::uint64_t> numbers_with(const std::vector<Row>& rows, std::string_view result) {
    std::vector<std::uint64_t> found;
    for (const RunRow& row : rows)
        if (row.result == result) found.push_back(row.number);
    return found;
}

}  // namespace lockstep::real
