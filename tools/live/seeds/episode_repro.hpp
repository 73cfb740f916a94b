#pragma once

#include "core/base/result.hpp"
#include "tools/live/seeds/programs.hpp"
#include "tools/live/seeds/subject_options.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::adapter {

/// A failure of real programs, with all that a replay needs (docs/other-locks/live.md).
struct EpisodeRepro {
    std::string story;  ///< only written
    SubjectOptions options;
    std::string folder;  ///< in which the commands ran
    Duration lease;      ///< this and the next two were surveyed. Zero: unknown
    Duration hand_over;
    bool outlives_connection = false;
    Duration patience;
    verify::CalmPace calm = {.longest_pause = {}};  ///< of an application
    Episode episode;
    Programs programs;
    std::string kind;
    std::string digest;
    std::string build;
    std::string version;

    // Only after reading:
    bool edited = false;  ///< the options or the episode are not those of the digest
    int options_line = 0;
    int episode_line = 0;
    std::vector<int> fault_lines;
};

std::string to_toml(const EpisodeRepro& repro);
/// Runs no program.
Result<EpisodeRepro> load_episode_repro(const std::string& path);
/// Returns the subject, with the lease of the repro. Checks that it can play the episode. Errors
/// name their place in the file.
Result<Subject> subject_of(const EpisodeRepro& repro, const std::string& path);

std::string digest_text(std::uint64_t digest);

}  // namespace lockstep::adapter
