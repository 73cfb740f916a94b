#pragma once

#include <optional>
#include <string_view>

namespace lockstep::lease {

/// Reads a number such as "15" or "0.25" from the front of the text, and removes it. A number has
/// digits, and optionally a point with more digits. It has no sign, exponent or locale. Returns
/// std::nullopt, and leaves the text as it was, if there is no number.
std::optional<double> take_decimal(std::string_view& text);

}  // namespace lockstep::lease
