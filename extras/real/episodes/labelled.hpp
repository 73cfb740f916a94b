#pragma once

#include "support/text/text.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace lockstep::real {

/// "  timeline   a.html\n", wrapped at `width`. Returns "" for an empty text.
std::string labelled(std::string_view label, const std::string& text, std::size_t width = 0);
/// Leaves the checks that were answered out of a client's last lines.
std::string brief_details(const std::string& details);
/// Reports are wrapped in files and logs, too, and a wide terminal makes no line longer.
std::size_t report_width(const text::Printing& printing);

}  // namespace lockstep::real
