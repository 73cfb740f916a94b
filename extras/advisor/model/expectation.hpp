#pragma once

#include "extras/advisor/model/sweep.hpp"
#include "tools/lease/settings/targets.hpp"

#include <vector>

namespace lockstep::advisor {

/// Returns the mean round trip.
Duration usual_answer(const Conditions& world);
/// Returns the time that a holder may need to renew its lease after a pause. Allows for three slow
/// round trips, because client-go sends three requests: a write that times out, a read, and a
/// second write.
Duration recovery_from_pause(const Conditions& world);
/// Returns how often an assumed stop begins in a month. Stops that fill the month overlap.
double assumed_stops_a_month(const Source& source);
/// Returns the longest pause in seconds that costs no lease, whenever it comes.
double pause_borne_s(const lease::Setting& setting, Ppm drift, Duration answer);

/// Computes in closed form what a choice needs to know about a setting. This takes microseconds, so
/// a search can try thousands of settings. It leaves out slow answers, and outages that prolong a
/// takeover.
class Expectation {
public:
    /// `retry_every` is the client's. Outages with less than half of it between them count as one.
    Expectation(const Conditions& world, Duration retry_every);

    Expected of(const lease::Setting& setting) const;

private:
    /// Stops whose lengths are evenly spread over a range.
    struct Stops {
        double shortest_s = 0;
        double longest_s = 0;
        double a_month = 0;
    };
    static std::vector<Stops> stops_of(const Source& source, Duration bridged);

    Ppm drift_;
    Duration answer_;
    Duration recovery_;
    std::vector<Stops> pauses_;  ///< the longest first, like `outages_`
    std::vector<Stops> outages_;
};

}  // namespace lockstep::advisor
