#pragma once

#include "scenarios/format/scenario.hpp"
#include "tools/repro/fingerprint.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace lockstep::repro {

/// The size of a failing scenario, for "38 faults to 2, 45 s to 9 s".
struct ScenarioSize {
    std::size_t faults = 0;
    std::uint32_t servers = 0;
    std::uint32_t clients = 0;
    std::uint32_t locks = 0;
    Duration horizon;       ///< time until the violation
    std::size_t moves = 0;  ///< of the adversary
};

struct ShrinkProgress {
    std::uint64_t tried = 0;
    std::uint64_t taken = 0;  ///< candidates that failed for the same reason and were kept
    ScenarioSize size;
    std::chrono::milliseconds elapsed{0};
};

struct ShrinkOptions {
    /// Wall time after which shrinking ends with what it has found so far. Zero: no limit.
    std::chrono::milliseconds budget{30'000};
    /// Violations count even if a broken assumption excuses them.
    bool with_excused = false;
    /// Returns true if shrinking should end now. May be absent.
    std::function<bool()> stop = nullptr;
    std::function<void(const ShrinkProgress&)> on_progress = nullptr;
    /// Like `budget`, but counts candidates, so that the result is the same on every machine.
    std::uint64_t most_tries = UINT64_MAX;
};

struct Shrunk {
    /// The fault plan is written out; the seed decides only what is drawn during the run.
    scenario::Scenario scenario;
    std::uint64_t seed = 1;    ///< not the first seed if another seed gave a smaller scenario
    harness::Outcome outcome;  ///< of the shrunk scenario, without a log
    Fingerprint fingerprint;
    ScenarioSize before;
    ScenarioSize after;
    std::uint64_t tried = 0;
    std::chrono::milliseconds elapsed{0};
    /// Nothing more can be removed without losing the failure. False if time ran out before that
    /// was checked.
    bool minimal = false;
    /// False if the run did not fail with its fault plan written out. Then nothing was tried.
    bool failed_again = true;
    /// The run before shrinking: its scenario with all draws written out, and its violations.
    scenario::Scenario original = {};
    std::vector<properties::Violation> original_violations = {};
    /// Texts such as "resource.fencing = none". With the default of any one of these settings, the
    /// shrunk scenario ran with several seeds, and did not have the failure.
    std::vector<std::string> needed_settings = {};
    /// The keys of `[service_settings]` that say what the engine plays, and do not tune the
    /// service.
    std::vector<std::string> engine_settings = {};
};

/// Finds the smallest scenario that still fails for the same reason (the fingerprint). The failing
/// run is (scenario, seed). First writes out its fault plan and cuts the run after the violation.
/// The same arguments give the same result, unless time runs out. Candidates run in child
/// processes. One that crashes in another way, or hangs, is refused.
Shrunk shrink(const scenario::Scenario& scenario, std::uint64_t seed, const Fingerprint& why,
              const ShrinkOptions& options = {});

/// Says if nothing was removed or if more could be removed, and why. Otherwise returns "".
std::string shrinking_remark(const Shrunk& shrunk);

}  // namespace lockstep::repro
