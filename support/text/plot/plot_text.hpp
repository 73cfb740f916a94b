#pragma once

#include "support/text/html.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace lockstep::plot {

using text::escaped;

/// Estimates the width of a text in a sans serif font of this size. The result is rather too large
/// than too small.
double text_width(std::string_view text, double size);
/// Shortens a text to at most `characters` characters. An ellipsis replaces the middle.
std::string shortened(std::string_view text, std::size_t characters);

}  // namespace lockstep::plot
