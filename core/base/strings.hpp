#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

/// Boost's string algorithms would add 1.7 s to each unit that includes them, and their lower case
/// depends on the locale. Boost 1.74 has no library for URLs.
namespace lockstep {

/// Changes only the letters of ASCII.
constexpr char in_lower_case(char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

inline std::string in_lower_case(std::string_view text) {
    std::string lower(text);
    for (char& c : lower) c = in_lower_case(c);
    return lower;
}

/// Returns the parts of the text between any of the separators. Leaves out empty parts.
inline std::vector<std::string> words_in(std::string_view text,
                                         std::string_view separators = " \t\n\v\f\r") {
    std::vector<std::string> words;
    while (!text.empty()) {
        const std::string_view word = text.substr(0, text.find_first_of(separators));
        if (!word.empty()) words.emplace_back(word);
        text.remove_prefix(std::min(word.size() + 1, text.size()));
    }
    return words;
}

/// Encodes a segment of a URL's path, or the value of a query parameter. Letters, digits, '-', '_'
/// and the characters of `kept` stay. A dot is encoded, so that no proxy takes the name ".." for a
/// step in the path.
inline std::string percent_encoded(std::string_view text, std::string_view kept = "") {
    constexpr std::string_view hex = "0123456789ABCDEF";
    std::string encoded;
    for (const char c : text) {
        const auto byte = static_cast<unsigned char>(c);
        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
            c == '-' || c == '_' || kept.contains(c))
            encoded += c;
        else
            encoded += {'%', hex[byte / 16], hex[byte % 16]};
    }
    return encoded;
}

}  // namespace lockstep
