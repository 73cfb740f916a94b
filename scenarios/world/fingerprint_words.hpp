#pragma once

#include "core/base/strings.hpp"

#include <string>
#include <string_view>

namespace lockstep::world {

/// Spells a text for a fingerprint: "Log::append 2" becomes "log-append-2". Users store
/// fingerprints, so the result for a text must never change.
inline std::string fingerprint_words(std::string_view text, bool with_digits) {
    std::string out;
    for (const char c : in_lower_case(text)) {
        if ((c >= 'a' && c <= 'z') || (with_digits && c >= '0' && c <= '9'))
            out += c;
        else if (!out.empty() && out.back() != '-')
            out += '-';
    }
    if (out.ends_with('-')) out.pop_back();
    return out;
}

}  // namespace lockstep::world
