#pragma once

#include <string>
#include <vector>

/// Regular expressions for tests. They share this code because <regex> is slow to compile.
namespace lockstep::test {

/// The whole match, and then each group of the pattern.
using PatternMatch = std::vector<std::string>;

std::vector<PatternMatch> every_match(const std::string& text, const std::string& pattern);
/// The result is empty if nothing matches.
PatternMatch first_match(const std::string& text, const std::string& pattern);

/// Joins the lines of each wrapped paragraph in a failure's report, such as its cause.
std::string unwrapped(const std::string& report);

}  // namespace lockstep::test
