#pragma once

#include "core/base/codec.hpp"
#include "core/base/result.hpp"
#include "harness/explore/explore_shard.hpp"
#include "harness/verdict/tally.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::harness {

/// Everything that determines the results of an exploration. Two explorations with the same
/// identity give the same results.
struct ExplorationIdentity {
    std::string build;  ///< a hash of the program file (build_id)
    std::uint32_t plan_epoch = 0;
    std::uint64_t first_seed = 1;
    std::uint64_t seeds = 0;
    /// The name and the content hash of each scenario, in the order of the subjects.
    std::vector<std::pair<std::string, std::uint64_t>> scenarios;
    /// The part of the seeds that this machine runs. Absent: all seeds.
    std::optional<Shard> shard = std::nullopt;

    /// Returns the identity as text, one line for each value: "seeds 1000".
    std::string text() const;
    /// Reads what text() wrote. Returns std::nullopt for any other text.
    static std::optional<ExplorationIdentity> parse(const std::string& text);
    /// Compares this identity with another one, given as text. Returns the first difference in
    /// words ("the program"), or "" if there is none.
    std::string difference(const std::string& text) const;
};

/// Returns a hash of the running program, as sixteen hex digits, or "" if its file cannot be read.
std::string build_id();
/// Returns a hash of all values of the scenario.
std::uint64_t content_hash(const scenario::Scenario& scenario);

/// Stores the outcomes of finished seeds in a directory. If the same exploration is started again,
/// it continues where it stopped, however it was stopped. The directory contains:
///
///     lock             locked while an exploration uses the directory; contains its process number
///     results          "lockstep results 10\n", then records
///     results.before   the results of the exploration that used the directory before
///     .gitignore       keeps the directory out of repositories
///
/// A record consists of the length of its body (u32), the XXH3 hash of the body (u64), and the
/// body. All numbers are little-endian. The hash is seeded with the hash of the first body. The
/// first body is the text of the identity. The first byte of every other body says what follows:
///
///     0   an outcome: the subject as a varint, then its summary (summary.hpp)
///     1   the exploration ran all seeds: its wall time in ms as a varint
///     2   what a reader needs without the scenario files (explore_about.hpp)
///     3   the budget was used up: the wall time in ms as a varint
///     4   like 0, for a seed that was added to meet a demand
///     5   the trials of a subject's faults (FaultTrial); the last such record counts
///
/// Readers ignore the first record that is cut off or has a wrong hash, and all records after it.
///
/// Each outcome is written when it arrives, so it survives the death of any process. The file is
/// synced once a second, so that little is lost if the machine fails.
class ExploreStore {
public:
    struct Opened {
        std::unique_ptr<ExploreStore> store;
        /// A message for the user: the exploration continues, or the reason why it starts again.
        /// May be empty.
        std::string note;
        bool resumes = false;
    };
    /// How an exploration ended.
    enum class Ending : std::uint8_t { Stopped, Complete, OutOfTime };

    /// Opens the directory, and creates it if necessary. An error says what to do. `about` is
    /// stored with new results, for readers that do not have the scenario files.
    static Result<Opened> open(const std::string& directory, const ExplorationIdentity& identity,
                               std::span<const std::byte> about = {});
    ~ExploreStore();
    ExploreStore(const ExploreStore&) = delete;
    ExploreStore& operator=(const ExploreStore&) = delete;

    /// Passes on all stored outcomes in the order in which they were written. Call this at most
    /// once, before the first `keep`.
    void replay(const std::function<void(std::size_t subject, Outcome outcome)>& on_outcome);
    /// Stores an outcome. If a write fails, the store keeps no further outcomes and `trouble` gives
    /// the reason. The exploration itself continues.
    void keep(std::size_t subject, const Outcome& outcome, bool is_further = false);
    void keep(std::size_t subject, const std::vector<FaultTrial>& trials);
    /// Call this when the exploration has ended. Unless it was stopped, writes how it ended and how
    /// long it took. `Complete` means that all seeds have run.
    void finish(Ending ending, std::chrono::milliseconds elapsed = {});
    /// Returns the reason why no more outcomes are stored, or "" if there was no error.
    const std::string& trouble() const { return trouble_; }

private:
    ExploreStore() = default;
    Result<void> lock(const std::string& directory);
    Result<void> begin(const ExplorationIdentity& identity, std::span<const std::byte> about,
                       Opened& opened);
    Result<void> start_anew(const std::string& identity, std::span<const std::byte> about);
    bool append(std::span<const std::byte> body);
    void keep_body();
    void sync();

    std::string path_;  ///< path of the results file
    int lock_ = -1;
    int file_ = -1;
    std::uint64_t salt_ = 0;    ///< hash of the first body; seeds the other hashes
    std::uint64_t end_ = 0;     ///< end of the last good record in the file
    std::size_t subjects_ = 0;  ///< number of subjects of this exploration
    std::chrono::steady_clock::time_point synced_;
    std::string trouble_;
    Writer body_;
    Writer record_;
};

}  // namespace lockstep::harness
