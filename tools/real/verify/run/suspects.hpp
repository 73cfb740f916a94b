#pragma once

#include "tools/real/verify/run/request.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::verify {

/// A request and its place in a story. See adapter::StoryLine::rank.
struct RankedRequest {
    const Request* request;
    std::uint32_t* rank;
};

/// Gives priority (a lower rank) to the writes that most likely made the check fail. Does the same
/// for the reads and lock grants before these writes, and for failed connections.
///
/// The requests are in the order in which they took effect. `checked` is the data that the check
/// has read, and `complaint` is what it has printed.
void bring_suspects_forward(const std::vector<RankedRequest>& requests, const Names& checked,
                            const std::string& complaint);

}  // namespace lockstep::verify
