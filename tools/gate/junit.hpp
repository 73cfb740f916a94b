#pragma once

#include "harness/report/batch.hpp"
#include "support/text/junit.hpp"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace lockstep::gate {

/// Returns the name of the test case that reports violations of the property. If there is no
/// property, returns the name of the test case for how the runs ended.
std::string junit_case_of(const std::optional<properties::PropertyId>& property);

/// Returns one suite for each scenario. Each suite has a case for how the runs ended, a case for
/// each group of properties ("LOCK"). Failures contain their evidence and the commands that
/// reproduce them. A group that no run exercised is skipped.
std::vector<text::JunitSuite> junit_suites(const harness::Batch& batch);
/// Returns a JUnit suite with one test case for each guarantee, such as "no lost grant".
/// `repeats[i]` has the command-line arguments that reproduce the runs in `tallies[i]`.
text::JunitSuite promise_suite(std::span<const harness::Tally> tallies,
                               std::span<const harness::Repeat> repeats, bool of_worker);
/// Returns a case that passes if there are no `errors`.
text::JunitCase error_case(std::string name, const char* kind,
                           const std::vector<std::string>& errors,
                           const std::vector<std::string>& unchecked = {});

/// Adds the promises, and a case for the demands of each scenario. Doubts are errors.
std::string batch_junit(const harness::SettledBatch& batch);

}  // namespace lockstep::gate
