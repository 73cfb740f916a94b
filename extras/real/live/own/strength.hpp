#pragma once

#include "extras/real/live/own/test.hpp"

#include <string>

namespace lockstep::real::live {

// How strong a fault must be to do harm, and whether a test could have failed. `takeover` is
// Service::takeover.

/// Returns the options with a value for `fault_for` and `extra` where they have none.
TestOptions with_strong_fault(TestOptions options, Duration takeover);

/// Returns how long clients may need to get back to work beside a healthy service.
Duration longest_recovery(Duration lease);

/// Says why a test in which no promise broke shows nothing, and what to type instead. Returns an
/// empty string if the test could have failed.
std::string why_inconclusive(const TestResult& result, Duration takeover);

}  // namespace lockstep::real::live
