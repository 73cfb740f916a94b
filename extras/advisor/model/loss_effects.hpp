#pragma once

#include "extras/advisor/model/raw_result.hpp"

#include <map>

namespace lockstep::advisor {

/// What follows from lost leases.
struct LossEffects {
    double taken_over = 0;
    double refused_writes = 0;
    double double_belief_s = 0;

    void add(const Loss& loss, double times);
    void add(const LossEffects& other, double times);
};

/// Collects the losses that one kind of stop is expected to cause, and finds their effects.
///
/// The effects depend on the length of a stop and on the phases of several timers. So stops of each
/// length are simulated many times, apart from the sweep and always with the same seed.
class FatalStops {
public:
    FatalStops(const lease::Setting& setting, Harm::Kind kind);

    void add(double length_s, double losses);
    /// `answer` is the usual round trip.
    LossEffects effects(const Conditions& world, Duration answer) const;

private:
    /// Stops of about the same length.
    struct Group {
        double losses = 0;
        double weighted_length_s = 0;
    };

    LossEffects effects_of_one(double length_s, int repeats, Conditions world) const;

    lease::Setting setting_;
    Harm::Kind kind_;
    /// After this time the next holder has the lock, and a longer stop only draws out that state.
    double settled_s_;
    std::map<int, Group> groups_;
};

}  // namespace lockstep::advisor
