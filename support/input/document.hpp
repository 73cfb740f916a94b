#pragma once

#include "core/base/result.hpp"
#include "support/input/limits.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace lockstep::input {

/// Reads a whole file as LineSource does, so that every line end becomes "\n". Refuses a text that
/// is not UTF-8. Refuses one of more than `most` bytes, without reading the rest.
Result<std::string> read_document(const std::string& path, std::size_t most = limits::document);

/// Returns an error with its line if the JSON text is nested deeper than limits::nesting. Call this
/// before building a tree: copying, comparing and printing a tree are recursive.
Result<void> check_json_nesting(std::string_view json);

}  // namespace lockstep::input
