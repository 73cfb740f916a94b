#pragma once

#include "extras/real/engine/setup.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace lockstep::real {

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

/// Returns one sentence for each file in `before.hashes` whose content has changed since.
std::vector<std::string> changed_files(const Programs& before);
/// Returns the sentences of changed_files(), and one for each other difference between two runs.
std::vector<std::string> differences(const Programs& before, const Programs& now);

}  // namespace lockstep::real
