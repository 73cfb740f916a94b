#pragma once

#include "scenarios/world/recorder.hpp"

namespace lockstep::harness {

class Engine;

/// Watches the runs of a child process that only repeats a crash. The child's job is any function
/// that calls harness::run, so the witness cannot be one of the RunOptions.
class RunWitness : public world::Observer {
public:
    /// The engine lives until the last call of `look`.
    virtual void begin(const Engine& engine) = 0;
    /// Called when the run ends, also by the handler of a fatal signal.
    virtual void look() = 0;

    /// Null except in such a child.
    static RunWitness*& of_this_process() {
        static RunWitness* witness = nullptr;  // NOLINT(*-avoid-non-const-global-variables)
        return witness;
    }
};

}  // namespace lockstep::harness
