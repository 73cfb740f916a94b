#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace lockstep::tools::testing {

/// Returns the command that runs the current test alone: `./tests "no payment is lost"`.
std::string command_of_this_test();

/// Returns a number that rises with each failed assertion, as long as `watch_assertions` runs.
std::uint64_t failed_assertions();
void watch_assertions(const std::function<void()>& runs);

/// True if <lockstep/testing.hpp> has found the header of a test framework.
bool has_framework();
/// Frameworks print nothing about a test that passes. This makes them print the text.
void show_despite_pass(const std::string& text);

/// Returns "" if the environment has no such variable.
std::string variable(const char* name);

}  // namespace lockstep::tools::testing
