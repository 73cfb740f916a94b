#pragma once

#include "core/base/result.hpp"

#include <cstddef>
#include <optional>
#include <string_view>

namespace lockstep::scenario {

/// In bytes. A scenario with 1000 faults needs a third of this.
inline constexpr std::size_t largest_file = 1 << 18;
inline constexpr int deepest_nesting = 32;  ///< of brackets, and of parts of a dotted key

/// Checks a text before a TOML parser sees it. Refuses text that is too long or not UTF-8, control
/// characters other than tabs and line ends, and brackets or dotted keys that are nested too
/// deeply. TOML parsers are recursive, and some abort on bytes that are not text
/// (docs/adr/0001-toml-library.md). The error contains the line. The caller adds the file.
Result<void> refuse_text(std::string_view text);

}  // namespace lockstep::scenario
