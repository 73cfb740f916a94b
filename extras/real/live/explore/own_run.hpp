#pragma once

#include "core/base/result.hpp"
#include "extras/real/live/own/test.hpp"

#include <functional>
#include <string>

namespace lockstep::real::live {

/// How to reach a service: a program to start, or the endpoints of one that runs.
struct OwnTarget {
    const Service* service = nullptr;
    std::string program;
    Access access = {};
};

/// Starts the servers and clients, causes faults, and judges what the clients saw. Writes the
/// history to the file, also if an error ends the test. If `stop` returns true, it ends early, and
/// in real time judges the history so far. A simulated run that breaks a promise runs twice.
Result<TestResult> run_scripted(const OwnTarget& target, const TestOptions& options,
                                bool is_simulated, const std::string& history,
                                const std::function<bool()>& stop);

}  // namespace lockstep::real::live
