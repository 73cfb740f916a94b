#pragma once

#include "core/base/result.hpp"
#include "core/raft/identity.hpp"

#include <string>
#include <string_view>

/// The JSON documents that lockstepd reads. The functions accept any bytes.
namespace lockstep::serve {

/// Reads the answer to POST /cluster/members. An error continues "The answer ...".
Result<raft::Identity> parse_new_member(std::string_view text);

/// The member "error" of a refusal, or else the start of the text.
std::string error_in(std::string_view text);

}  // namespace lockstep::serve
