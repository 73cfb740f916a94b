#pragma once

#include "properties/facts/node_map.hpp"
#include "properties/facts/property.hpp"

#include <algorithm>
#include <cstdint>

namespace lockstep::properties {

/// Which processes are paused, as a whole or in part. Overlapping pauses of a strand count as one
/// pause. A pause belongs to the process and outlasts a restart.
class Stalls {
public:
    void on(const Stamp& stamp, const sim::ProcessStarted& /*e*/) {
        of_[stamp.process].resumed = {};
    }
    void on(const Stamp& stamp, const sim::Paused& e) {
        of_[stamp.process].strands |= bit(e.strand);
    }
    void on(const Stamp& stamp, const sim::Resumed& e) {
        State& state = of_[stamp.process];
        state.strands &= ~bit(e.strand);
        state.resumed = stamp.at;
    }

    /// True while any strand is paused. An observer cannot know which must take the next step.
    bool stalled(sim::ProcessId process) const { return of(process).strands != 0; }
    /// True while the whole process is paused.
    bool paused(sim::ProcessId process) const { return (of(process).strands & bit(0)) != 0; }
    /// When the process was last resumed since its last start. Zero if it was not.
    sim::SimTime resumed(sim::ProcessId process) const { return of(process).resumed; }

private:
    struct State {
        std::uint64_t strands = 0;  ///< one bit for each paused strand, by the number in Paused
        sim::SimTime resumed;
    };
    /// All strands from number 63 on share the last bit.
    static std::uint64_t bit(std::uint32_t strand) {
        return std::uint64_t{1} << std::min<std::uint32_t>(strand, 63);
    }
    State of(sim::ProcessId process) const {
        const State* state = of_.find(process);
        return state != nullptr ? *state : State();
    }

    NodeMap<sim::ProcessId, State> of_;
};

}  // namespace lockstep::properties
