#pragma once

#include "extras/advisor/advice/candidate.hpp"

#include <string_view>
#include <vector>

/// The room that a recommended setting leaves, whatever the prices are.
namespace lockstep::advisor {

/// A setting has to survive more than this for an election of the service. In a simulated cluster,
/// that takes up to 1.9 s, and then the holder has to find the new leader.
inline constexpr Duration election_outage = milliseconds(2'500);

/// The longest stop of an input, or the stop that a target wants to be survived.
struct StatedStop {
    bool is_pause = false;
    double length_s = 0;

    double survived_by(const Candidate& one) const {
        return is_pause ? one.pause_survived : one.outage_survived;
    }
};
std::vector<StatedStop> stated_stops(const Sweep& sweep, const std::vector<lease::Want>& wants);

/// True if the setting survives a stated stop, but not one that is stop_margin times as long.
bool lacks_margin(const Candidate& one, const StatedStop& stop);

/// Makes three demands. If no candidate meets one, it asks only as much as the best of them gives.
/// - A setting survives an election of the service, unless the user gives a rate for elections.
/// - If it survives a stated stop, it does so with a margin.
/// - It meets a target for losses even if each stop is longer by that margin.
class Margins {
public:
    /// `candidates` are the settings that meet all targets. Removes those that leave too little
    /// room, but never all.
    Margins(const Sweep& sweep, const std::vector<lease::Want>& wants,
            std::vector<Candidate>& candidates);

    /// Says which demand the candidate misses, or returns an empty text.
    std::string_view objection_to(const Candidate& one) const;
    bool admit(const Candidate& one) const { return objection_to(one).empty(); }
    /// True if no demand had to be lowered.
    bool are_full() const { return full_; }

private:
    /// A setting that survives `stop` must survive `enough_s`.
    struct Demand {
        StatedStop stop;
        double enough_s = 0;
    };

    std::vector<Demand> demands_;
    double most_losses_;
    double most_losses_with_margin_;
    bool full_ = true;
};

}  // namespace lockstep::advisor
