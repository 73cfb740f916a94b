#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::node {

/// The path and query of a request, percent-decoded.
struct Target {
    std::vector<std::string> segments;
    std::vector<std::pair<std::string, std::string>> query;
};

/// Returns std::nullopt unless the text begins with a slash and each % has two hexadecimal digits.
std::optional<Target> parse_target(std::string_view text);

/// The parts of the text between the separators. There is at least one.
std::vector<std::string_view> split(std::string_view text, char separator);

}  // namespace lockstep::node
