#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace lockstep::scenario {

/// Explains a usual typing mistake in a line that the TOML parser has refused, and says what to
/// write instead. Returns std::nullopt if it finds none.
std::optional<std::string> typing_mistake(std::string_view line);

}  // namespace lockstep::scenario
