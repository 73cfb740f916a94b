#pragma once

#include "support/text/text.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace lockstep::harness {

/// Returns " --set a=1 --set b=2" for a printed command, with only the last value of each key. But
/// each kind of a fault stays, because setting a kind also changes the fault's other keys.
inline std::string set_options(const std::vector<std::string>& sets) {
    std::string options;
    for (auto set = sets.begin(); set != sets.end(); ++set) {
        const std::string key = set->substr(0, set->find('=')) + '=';
        const auto replaces = [&](const std::string& later) { return later.starts_with(key); };
        if (key.ends_with("].kind=") || std::none_of(set + 1, sets.end(), replaces))
            options += " --set " + text::shell_word(*set);
    }
    return options;
}

}  // namespace lockstep::harness
