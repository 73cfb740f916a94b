#pragma once

#include <string>
#include <string_view>

/// What the HTML pages of this program have in common.
namespace lockstep::text {

/// Escapes text of unknown origin for HTML, SVG and XML, in elements and in attributes. Markup
/// becomes plain text. Bytes that are not UTF-8 are spelled out as "\xe9", and so are control
/// characters, except those in `kept`.
std::string escaped(std::string_view text, std::string_view kept = "");

/// CSS colours by name, for light and dark mode. Pages and standalone SVG files use them.
std::string_view palette();
/// CSS rules for the body, headings and small print.
std::string_view page_basics();

}  // namespace lockstep::text
