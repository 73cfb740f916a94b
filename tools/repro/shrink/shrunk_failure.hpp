#pragma once

#include "core/base/result.hpp"
#include "harness/verdict/run_text.hpp"
#include "tools/repro/explain/failure_report.hpp"
#include "tools/repro/repro.hpp"
#include "tools/repro/shrink/shrink.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace lockstep::repro {

/// A failing run to shrink and explain.
struct FailureToTell {
    const scenario::Scenario* scenario = nullptr;
    harness::Repeat repeat;  ///< how to reproduce the run
    std::uint64_t seed = 1;
    Fingerprint why;
    std::uint64_t runs = 0;    ///< number of runs that were examined; zero: unknown
    std::uint64_t failed = 0;  ///< number of these runs that failed in this way
};

/// The failure after shrinking, with its explanation.
struct ShrunkFailure {
    Shrunk shrunk;
    harness::Outcome outcome;  ///< the outcome of the shrunk run, with its log
    Repro repro;               ///< its story is the text of the explanation
    FailureFacts facts;        ///< `look` and `keep` are empty, because the repro has no file yet
};
ShrunkFailure shrink_and_explain(const FailureToTell& failure, const ShrinkOptions& options);

/// Returns what shrinking has changed: "38 faults to 2; 5 servers to 3; 45 s to 9 s".
std::string reduction_text(const Shrunk& shrunk);

/// Returns the earliest failure of the run, or std::nullopt. If a property is given, returns only a
/// failure of that property. Otherwise ignores excused violations.
std::optional<Fingerprint> failure_in(const harness::Outcome& outcome,
                                      std::optional<properties::PropertyId> property);

/// Returns the file name for a repro: "chaos-LOCK-3-4711.toml".
std::string repro_name(const std::string& scenario, const Fingerprint& why, std::uint64_t seed);
/// Finds out whether keep_repro() could write there, and changes nothing. `name` may be empty.
Result<void> check_repro_place(const std::string& directory, const std::string& name);
/// Writes the repro to the folder, and creates the folder if necessary. If another repro has this
/// name, adds a number to the name and overwrites nothing. Returns the path.
Result<std::string> keep_repro(const Repro& repro, const std::string& directory,
                               const std::string& name);
Result<std::string> keep_repro_text(const std::string& text, const std::string& directory,
                                    const std::string& name);
/// Fills in the commands that contain the repro's path: `story_again`, `look` and `keep`.
void tell_where(FailureFacts& facts, const std::string& path, std::uint64_t seed);
/// Call this in place of tell_where() if the repro has no file. `shrink` then shows the story's
/// run, but only if time did not end the shrinking. Otherwise this tells the original run instead.
void tell_without_repro(const FailureToTell& failure, ShrunkFailure& told);

}  // namespace lockstep::repro
