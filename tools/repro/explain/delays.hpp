#pragma once

#include "scenarios/format/resolve.hpp"
#include "tools/repro/explain/chronicle.hpp"

#include <cstdint>
#include <vector>

/// Finds the delays of a run that no line `FAULT` accounts for.
namespace lockstep::repro {

struct DelayTale {
    enum class Kind : std::uint8_t {
        Hiccup,      ///< the network holds messages back without any fault
        AfterFault,  ///< a fault has ended, but the messages that it held back have not arrived
        Lost,        ///< the network loses a message without any fault
        SlowSync,
        Load,  ///< messages wait behind other messages of their sender
    };
    Kind kind = Kind::Hiccup;
    sim::ProcessId process;  ///< the sender, or the owner of the disk
    sim::ProcessId peer;     ///< the receiver; zero for a disk
    Place from = nowhere;
    /// `never` if the delay was not over when the log ended, and its end is unknown.
    sim::SimTime until;
};

/// Returns the delays that begin by `end`, in the order of their beginnings. Delays of one link or
/// disk that overlap are one.
std::vector<DelayTale> delays_in(const Chronicle& log, const scenario::Resolved& settings,
                                 Place end);

}  // namespace lockstep::repro
