#include "support/text/markdown.hpp"

#include "support/text/text.hpp"

#include <algorithm>
#include <cctype>

namespace lockstep::text {
namespace {

std::size_t longest_run_of(char mark, std::string_view text) {
    std::size_t longest = 0;
    std::size_t run = 0;
    for (const char c : text) {
        run = c == mark ? run + 1 : 0;
        longest = std::max(longest, run);
    }
    return longest;
}

/// True if the character at `i` could be read as markup.
bool is_markup(std::string_view text, std::size_t i) {
    const auto in_word = [&](std::size_t at) {
        return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
    };
    const char c = text[i];
    if (c == '_') return i == 0 || !in_word(i - 1) || !in_word(i + 1);
    // At the beginning of a line, "- ", "---" and "1. " start a list or draw a rule.
    if (c == '-' || c == '+' || c == '=') return i == 0 && text.size() > 1 && !in_word(1);
    if (c == '.' || c == ')')
        return i > 0 && !in_word(i + 1) && text.find_first_not_of("0123456789") == i;
    return std::string_view("\\`*[]#>~$").contains(c);
}

}  // namespace

std::string markdown_escaped(std::string_view text) {
    std::string line(text);
    std::ranges::replace(line, '\n', ' ');
    line = printable(line.erase(0, line.find_first_not_of(' ')));
    std::string out;
    for (std::size_t i = 0; i < line.size(); ++i) {
        if (line[i] == '<' || line[i] == '&') {
            out += line[i] == '<' ? "&lt;" : "&amp;";
            continue;
        }
        if (is_markup(line, i)) out += '\\';
        out += line[i];
    }
    return out;
}

std::string markdown_code(std::string_view text) {
    const std::string fence(longest_run_of('`', text) + 1, '`');
    // A renderer removes one space from each end.
    const char* space = fence.size() > 1 || text.empty() || text.starts_with(' ') ? " " : "";
    return fence + space + printable(text) + space + fence;
}

std::string markdown_block(std::string_view lines) {
    const std::string fence(std::max<std::size_t>(longest_run_of('~', lines) + 1, 3), '~');
    std::string out = fence + "text\n";
    while (!lines.empty()) {
        const std::string_view line = lines.substr(0, lines.find('\n'));
        out += printable(line) + "\n";
        lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    }
    return out + fence + "\n";
}

std::string markdown_row(const std::vector<std::string>& cells) {
    std::string out = "|";
    for (const std::string& cell : cells) {
        out += ' ';
        for (const char c : cell) {
            if (c == '|') out += '\\';
            out += c;
        }
        out += " |";
    }
    return out + "\n";
}

std::string markdown_head(const std::vector<std::string>& cells) {
    std::string rule = "|";
    for (std::size_t i = 0; i < cells.size(); ++i) rule += "---|";
    return markdown_row(cells) + rule + "\n";
}

}  // namespace lockstep::text
