#pragma once

#include "extras/real/verify/run/request.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// A request and its place in a story. See StoryLine::rank.
struct RankedRequest {
    const Request* request;
    std::uint32_t* rank;
};

/// Lowers the rank of the requests that most likely explain why the user's check failed, so that
/// the report prefers them. These are the suspicious writes, the reads and lock grants before those
/// writes, and failed connections.
///
/// `requests` must be in the order in which they took effect. `checked` names the data that the
/// check has read, and `complaint` is the check's output.
void bring_suspects_forward(const std::vector<RankedRequest>& requests, const Names& checked,
                            const std::string& complaint);

}  // namespace lockstep::real::verify
