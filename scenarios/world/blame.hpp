#pragma once

#include <string_view>

namespace lockstep::world {

/// Begins the note of an objection if the check has judged the process itself.
inline constexpr std::string_view breaks_promise = "breaks the promise";
/// Begins it if the check has judged what the process saw. Any other process may have caused that.
inline constexpr std::string_view notices_breach = "notices a breach of the promise";

}  // namespace lockstep::world
