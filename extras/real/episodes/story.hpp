#pragma once

#include "core/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

namespace lockstep::real {

/// Ends the line of an acquire, which matters only for the clients of a violation.
inline constexpr const char* asks_for_lock = " asks for the lock";

/// A line is about the clients whose names are in its text.
struct StoryLine {
    Duration at;
    std::string text;
    bool is_violation = false;
    std::string also_about = {};  ///< the names of further clients that a violation is about
    /// The same for the start and the end of a fault that lasts. Empty in other lines.
    std::string fault = {};
    bool ends_fault = false;
    /// If the lines have ranks, from 1, a short story consists of those with the lowest.
    std::uint32_t rank = 0;
    std::string who = {};  ///< of a line with a rank: the name with which its text begins
    /// Of a request: hashes of its words, and of the data that it names. Those of idle loops have
    /// no names.
    std::uint64_t signature = 0;
    std::vector<std::uint64_t> names = {};
};

/// See lockstep::packed().
inline auto members_of(StoryLine& one) {
    auto& [at, text, is_violation, also_about, fault, ends_fault, rank, who, signature, names] =
        one;
    return std::tie(at, text, is_violation, also_about, fault, ends_fault, rank, who, signature,
                    names);
}

/// Returns the places of the `most` lines with the lowest ranks, in the story's order.
std::vector<std::size_t> lowest_ranks(const std::vector<StoryLine>& story, std::size_t most);

/// Returns about `most` lines that lead to the violation, and end with it: what happened to its
/// clients and to the servers, and the faults that were still active. Without a violation, returns
/// the last lines. "..." stands for all that is left out.
std::string story_text(const std::vector<StoryLine>& story, std::size_t most);
std::string whole_story_text(const std::vector<StoryLine>& story);

}  // namespace lockstep::real
