#pragma once

#include <algorithm>
#include <initializer_list>
#include <string_view>

namespace lockstep::logs {

inline bool mentions(std::string_view line, std::string_view words) {
    return line.contains(words);
}

inline bool mentions_any(std::string_view line, std::initializer_list<std::string_view> all) {
    return std::ranges::any_of(all, [line](std::string_view one) { return mentions(line, one); });
}

inline bool starts_with_any(std::string_view line, std::initializer_list<std::string_view> all) {
    return std::ranges::any_of(all, [line](std::string_view one) { return line.starts_with(one); });
}

/// Removes the longest suffix that has only these characters, and returns it.
inline std::string_view take_suffix(std::string_view& text, std::string_view characters) {
    const std::string_view suffix = text.substr(text.find_last_not_of(characters) + 1);
    text.remove_suffix(suffix.size());
    return suffix;
}

}  // namespace lockstep::logs
