#pragma once

#include "tools/testing/verify/ideal_world.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace lockstep::tools::testing {

/// A run that can be made again and again.
class Script : public Dice {
public:
    /// Prepares the run's dice. Returns the number of turns that may begin.
    virtual std::uint64_t rewind() = 0;
    /// Plays the moves. Returns false if the run needs no end, because its future is known.
    virtual bool steer(IdealWorld& world) = 0;
    /// The value of LOCKSTEP_RUN that repeats the run, as far as it has come.
    virtual std::string name() const = 0;
};

/// Makes runs in the ideal world, and gives the workers enough time for their goals.
class Runner {
public:
    explicit Runner(SearchState& search) : search_(search) {}

    /// Measures SearchState::pace in runs without faults. Returns a run that has failed, or null.
    std::unique_ptr<IdealWorld> measure_pace();
    /// Returns the finished run. The script must outlive it.
    std::unique_ptr<IdealWorld> run(Script& script);

    /// After measure_pace(): see groups_in().
    const std::vector<Workers>& groups() const { return groups_; }
    const Script* running() const { return running_; }
    std::uint64_t steps() const { return steps_; }  ///< of all runs so far
    std::function<void(IdealWorld&)> on_new_world;

private:
    std::unique_ptr<IdealWorld> run_once(Script& script, std::uint64_t fault_free_calls);
    std::uint64_t usual_fault_free_calls() const;

    SearchState& search_;
    std::vector<Workers> groups_;
    const Script* running_ = nullptr;
    std::uint64_t steps_ = 0;
};

}  // namespace lockstep::tools::testing
