#include "tests/support/patterns.hpp"

#include <regex>

namespace lockstep::test {

std::vector<PatternMatch> every_match(const std::string& text, const std::string& pattern) {
    const std::regex expression(pattern);
    std::vector<PatternMatch> matches;
    for (std::sregex_iterator it(text.begin(), text.end(), expression), end; it != end; ++it)
        matches.emplace_back(it->begin(), it->end());
    return matches;
}

PatternMatch first_match(const std::string& text, const std::string& pattern) {
    std::smatch match;
    std::regex_search(text, match, std::regex(pattern));
    return {match.begin(), match.end()};
}

std::string unwrapped(const std::string& report) {
    return std::regex_replace(report, std::regex("\n {11}(?! )"), " ");
}

}  // namespace lockstep::test
