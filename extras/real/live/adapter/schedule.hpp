#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/live/adapter/trial.hpp"
#include "extras/real/live/situations/situations.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lockstep::real::live {

/// A situation that the user has asked for.
struct Choice {
    const Situation* situation = nullptr;
    std::optional<Target> target = {};  ///< only this message; nothing: all
    bool is_named = false;              ///< by the user, so that it must not be skipped
    bool is_expected_to_fail = false;
};

struct Plan {
    std::vector<Choice> choices;
    std::size_t runs = 1;
    std::size_t parallel = 1;
    std::filesystem::path folder;  ///< for histories, timelines and logs
    /// If set, the trials run in the sandbox. The first run has this seed, and each later run the
    /// next.
    std::optional<std::uint64_t> seed = {};
    std::optional<Survey> survey = {};  ///< given: it need not be taken
    bool is_control = false;            ///< prints no progress, and repeats no failure
    bool is_verbose = false;            ///< prints a line of progress for each situation
};

struct FinishedTrial {
    Trial trial;
    std::size_t choice = 0;  ///< position in the plan
    std::size_t run = 0;
    Verdict verdict = {};
    std::optional<bool> repeats =
        {};                       ///< whether a second try failed, too; nothing: there was none
    std::uint64_t digest = 0;     ///< of a simulated trial
    std::string difference = {};  ///< why a second run of its seed had another digest
    /// The situation without a fault that fails in the same way, if there is one.
    const Situation* also_in = nullptr;
    const Situation* mend_first = nullptr;  ///< the same, but its trace shows another cause
};

struct Results {
    std::vector<FinishedTrial> trials;  ///< in the order in which they were planned
    std::string version;                ///< of the server
    Duration lease;                     ///< Setup::lease in the end
    std::vector<bool> is_complete;      ///< for each choice; false after a signal or an error
    bool has_tokens = false;
    std::string error = {};                   ///< why the test has ended early
    std::vector<std::size_t> cut_short = {};  ///< the choices that have more than most_steps()
    Duration simulated = {};                  ///< in all trials, without those that only repeat one
    std::set<std::string> lacks = {};         ///< see sandbox::World
    std::optional<Survey> survey = {};
    std::set<std::string> faults = {};  ///< see TrialResult
};

/// True if the trial should have met its message. Renewals and takeovers are not surveyed, and a
/// lock without a lease needs no renewals.
bool misses_message(const Play& play, const Verdict& verdict, const Setup& setup);

/// Runs the trials in processes of their own, several at once, because real ones mostly wait.
/// Prints the progress. Ends at the first error, or when harness::StopSignals has caught a signal.
Results run_plan(const Plan& plan, const Setup& setup);

}  // namespace lockstep::real::live
