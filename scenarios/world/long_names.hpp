#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace lockstep::world {

/// Cuts each name in a text that would fill a line. What follows the name stays, such as the verb
/// in "/locks/NAME/revoke".
inline std::string with_short_names(std::string_view text) {
    constexpr std::size_t longest = 48;
    constexpr std::size_t kept = 12;
    std::string out;
    while (!text.empty()) {
        const std::string_view name = text.substr(0, text.find_first_of(" /\"?&,"));
        std::size_t end = name.size() > longest ? kept : name.size();
        // A character of UTF-8 stays whole.
        while (end < name.size() && (static_cast<unsigned char>(name[end]) & 0xc0U) == 0x80) ++end;
        out.append(name.substr(0, end)).append(end < name.size() ? "..." : "");
        out.append(text.substr(name.size(), 1));
        text.remove_prefix(std::min(name.size() + 1, text.size()));
    }
    return out;
}

}  // namespace lockstep::world
