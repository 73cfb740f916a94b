#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace lockstep::scenario {

/// The numbers of a version such as "0.10.2". Compare these, because the text "0.10.0" sorts before
/// "0.9.0". Parsing stops at the first part that is not a number, and the rest is zero.
std::array<std::uint64_t, 3> version_numbers(std::string_view version);

/// True if `version` is `release` or an earlier one. False for a text that names no release.
bool is_up_to(std::string_view version, std::string_view release);

}  // namespace lockstep::scenario
