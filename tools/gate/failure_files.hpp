#pragma once

#include "core/base/result.hpp"
#include "scenarios/format/scenario.hpp"
#include "tools/gate/gate.hpp"
#include "tools/repro/repro.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <vector>

/// Replays and writes the files that describe failures (repros).
namespace lockstep::gate {

struct RegressionFile {
    std::string path;
    repro::Repro repro;
};
/// Loads the repros in a folder, ordered by name. Fails at the first file that is not a repro.
Result<std::vector<RegressionFile>> load_regressions(const std::string& directory);
/// Replays the repros. Each one runs in a process of its own, so that a crash affects no other run.
/// After a code change, a saved seed may produce a different run. If `searches` is set, other seeds
/// and timings are then tried as well. That search takes seconds, so `before_search` is called
/// first.
std::vector<GateRegression> replay_regressions(
    const std::vector<RegressionFile>& files, bool searches = true,
    const std::function<void(const RegressionFile&)>& before_search = {});

struct ReproOptions {
    std::string directory;
    bool shrink = true;
    std::chrono::milliseconds shrink_for{30'000};
    std::function<bool()> stop = nullptr;
    bool verbose = false;  ///< the report leaves out no step of the adversary
};
/// Shrinks and explains the failure, and writes its repro. Stores the path or the error in
/// `failure`.
void write_failure(const scenario::Scenario& scenario, const std::string& name,
                   const ReproOptions& options, GateFailure& failure);

/// Writes the unchanged scenario to a file in the folder, so that another program can read it.
/// Returns the file's name, or "" if the file could not be written.
std::string write_scenario(const scenario::Scenario& scenario, const std::string& directory);
std::string write_scenario(const std::string& name, const std::string& text,
                           const std::string& directory);

}  // namespace lockstep::gate
