#pragma once

#include "harness/result/outcome.hpp"
#include "scenarios/format/scenario.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace lockstep::world {
class Observer;
}

namespace lockstep::harness {

/// Changes the random numbers that a run draws from this simulated time on. The plan of faults is
/// drawn before the run, so it stays the same.
struct Reseed {
    sim::SimTime when;
    std::uint64_t salt = 0;
};

struct RunOptions {
    bool keep_log = false;
    bool keep_messages = false;   ///< only with keep_log
    TimeWindow of_messages = {};  ///< messages that are sent at other times are not kept
    /// 1: encode all messages with the wire codec. 0: never. -1: as the scenario says.
    int wire_codec = -1;
    bool checkpoints = false;
    std::uint64_t step_limit = 0;  ///< for the whole run; 0: the simulator's default
    /// Simulated time at which the run is cut off. The checks that properties make at the end of a
    /// run are then skipped. Absent: run to the end.
    std::optional<sim::SimTime> until = std::nullopt;
    std::vector<Reseed> reseeds = {};
    /// Called after every simulated second. The run ends if this returns true. The call does not
    /// change what happens in the run. Absent: the run is never stopped.
    std::function<bool()> stop = nullptr;
    /// Receives every event of the run, and does not change it. May be null.
    world::Observer* observer = nullptr;
    /// The observer also receives messages and disk operations.
    bool observe_io = false;
    /// See properties::Circumstances. Only runs with two versions have it.
    std::function<bool(const properties::Violation&)> is_known_difference = nullptr;
    /// See sim::FaultInjector::choose_targets(). To repeat such a run, write its targets out.
    std::function<std::optional<sim::ProcessId>(std::size_t fault)> choose_target = nullptr;
};

/// Returns options that repeat the run of `earlier` with a log that has messages. If it has too
/// many, the log keeps those around `focus`.
RunOptions with_messages(RunOptions options, const Outcome& earlier, sim::SimTime focus);

/// Runs one seed of a scenario to its end. If the scenario is invalid or an assertion fails, the
/// outcome is `Crashed`. Only a signal can end the calling process.
Outcome run(const scenario::Scenario& scenario, std::uint64_t seed, const RunOptions& options = {});

}  // namespace lockstep::harness
