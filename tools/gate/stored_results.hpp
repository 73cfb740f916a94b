#pragma once

#include "core/base/result.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/report/explore_about.hpp"
#include "support/posix/descriptor.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace lockstep::gate {

/// Reads the results in a directory. `open` finds out which outcomes exist. The outcomes themselves
/// are read from the file only on request, so that memory use stays small.
class StoredResults {
public:
    /// The error says what is missing in the directory, and what to do.
    static Result<StoredResults> open(const std::string& directory);

    const std::string& directory() const { return directory_; }
    const harness::ExplorationIdentity& identity() const { return identity_; }
    const harness::ExplorationAbout& about() const { return about_; }
    /// Returns the seeds that should be here: those of this shard, or all.
    harness::SeedRange seeds() const;
    /// Returns the number of finished runs of all subjects.
    std::uint64_t finished() const;
    std::uint64_t missing() const { return seeds().count * subjects_.size() - finished(); }
    /// Returns true if the exploration ended because its budget was used up.
    bool out_of_time() const { return out_of_time_; }
    /// Returns the wall time of the exploration. Does not include parts that were interrupted.
    std::chrono::milliseconds elapsed() const { return elapsed_; }

    harness::ResultsLayout layout() const { return layout_; }
    const std::vector<harness::FaultTrial>& trials(std::size_t subject) const {
        return trials_.at(subject);
    }

    /// Passes on the outcomes of one subject, in the order of their seeds, and then those of its
    /// further seeds. Returns false if an outcome cannot be read.
    bool replay(
        std::size_t subject,
        const std::function<void(const harness::Outcome&, bool is_further)>& on_outcome) const;
    /// Returns the command that runs the missing seeds.
    std::string command_that_finishes() const;

private:
    StoredResults() = default;
    void index();

    std::string directory_;
    std::string path_;
    posix::Descriptor file_;
    std::uint64_t salt_ = 0;
    std::uint64_t begin_ = 0;  ///< position after the identity
    harness::ResultsLayout layout_ = harness::current_layout;
    harness::ExplorationIdentity identity_;
    harness::ExplorationAbout about_;
    bool has_about_ = false;
    bool out_of_time_ = false;
    std::chrono::milliseconds elapsed_{0};
    /// Seed -> position in the file.
    std::vector<std::map<std::uint64_t, std::uint64_t>> subjects_;
    std::vector<std::map<std::uint64_t, std::uint64_t>> further_;
    std::vector<std::vector<harness::FaultTrial>> trials_;
};

}  // namespace lockstep::gate
