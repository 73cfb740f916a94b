#pragma once

#include "harness/run.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/recorder.hpp"
#include "sim/world.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace lockstep::harness {

/// Makes one run, and writes its checks and violations to one ledger. The simulator starts
/// processes and injects faults. The adversary (tools/adversary) orders each step by itself.
class Engine {
public:
    Engine() = default;
    virtual ~Engine() = default;
    Engine(const Engine&) = delete;
    Engine& operator=(const Engine&) = delete;

    /// Adds an observer behind all others. Call this before `run`.
    virtual void observe(world::Observer& observer) = 0;
    /// Throws the exceptions of the tested code.
    virtual void run() = 0;
    /// Writes all results. If `run` has thrown, `outcome` must already say that it crashed.
    virtual void finish(Outcome& outcome) = 0;

    /// Writes the names and verdicts of a run that has not ended, because its process may die.
    virtual void report_so_far(Outcome& outcome) const = 0;
    /// Returns the records that the log has gained since the last call, and removes them from it.
    virtual std::vector<LoggedEvent> take_log() = 0;
    virtual const sim::World& simulated_world() const = 0;
    virtual std::uint64_t events_so_far() const = 0;
};

/// Creates the engine that the scenario's service needs. The scenario must outlive it.
std::unique_ptr<Engine> make_engine(const scenario::Scenario& scenario, std::uint64_t seed,
                                    const RunOptions& options);

/// Lets simulated time pass within the limits of RunOptions, and remembers why it has stopped.
class RunClock {
public:
    RunClock(sim::World& world, const RunOptions& options) : world_(world), options_(options) {}

    /// Returns false if the run must end.
    bool advance(sim::SimTime to);
    /// Writes the simulated time, and the end of a run that `advance` has stopped.
    void report(Outcome& outcome) const;
    /// True if the run had too many steps or messages, though its time went on.
    bool is_overloaded() const {
        return end_ == sim::RunEnd::StuckInRun || end_ == sim::RunEnd::Flooded;
    }

private:
    sim::World& world_;
    const RunOptions& options_;
    bool out_of_time_ = false;
    bool cut_ = false;  ///< the run ended at RunOptions::until
    sim::RunEnd end_ = sim::RunEnd::ReachedEnd;
};

/// Writes the names and settings that a story needs.
void report_names(const sim::World& world, const scenario::Resolved& settings, RunTrace& trace);

}  // namespace lockstep::harness
