#pragma once

#include <string>
#include <string_view>
#include <vector>

/// Writes Markdown as GitHub reads it.
namespace lockstep::text {

/// Escapes text of unknown origin for a paragraph, a heading, a list or a table. Line breaks become
/// spaces.
std::string markdown_escaped(std::string_view text);
/// Formats any text as inline code.
std::string markdown_code(std::string_view text);
/// Formats any lines as a fenced block.
std::string markdown_block(std::string_view lines);

/// A row of a table. The cells are Markdown. Escapes each `|` in them, also in inline code.
std::string markdown_row(const std::vector<std::string>& cells);
/// The first row, and the line below it.
std::string markdown_head(const std::vector<std::string>& cells);

}  // namespace lockstep::text
