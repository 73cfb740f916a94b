#pragma once

#include "live/explore/episode.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace lockstep::adapter {

/// Tells whether a later run has the same programs. Hashes have sixteen hex digits.
struct Programs {
    /// The executed programs, and the files that the commands name. Paths below the working folder
    /// begin with "./".
    std::map<std::string, std::string> hashes;
    std::uint64_t other_files = 0;  ///< that the programs have read
    std::string others_hash;
    std::string environment;  ///< a hash, because values may be secret
};

/// `inputs` are those of an EpisodeResult.
Programs programs_of(const Setup& setup, const std::vector<std::string>& inputs);

/// Returns a sentence for each of `before.hashes` that is another file now.
std::vector<std::string> changed_files(const Programs& before);
/// The same, and then for all else that differs in a new run.
std::vector<std::string> differences(const Programs& before, const Programs& now);

}  // namespace lockstep::adapter
