#pragma once

#include "core/base/result.hpp"
#include "scenarios/format/scenario.hpp"

#include <cstddef>
#include <vector>

namespace lockstep::lease::month {

/// A fault with a frequency.
struct Hazard {
    std::size_t position = 0;  ///< in Scenario::faults
    sim::Fault fault;
    scenario::DurationRange length;
    bool hits_one_worker = false;  ///< otherwise it hits the service, or several workers at once
    bool hits_one_server = false;  ///< and a majority is left
    double a_month = 0;            ///< for each worker if `hits_one_worker`, or else for the fleet

    bool is_pause() const { return fault.kind == sim::FaultKind::Pause; }
    bool is_crash() const;
};

/// What a month needs to know of a scenario.
struct Fleet {
    scenario::Scenario fault_free;  ///< without faults, and without limits that they could break
    std::vector<Hazard> hazards;
    std::size_t locks = 0;          ///< that the workers use
    Duration job;                   ///< how long a worker holds its lock on average
    Duration until_busy;            ///< by then, each worker has asked for a lock
    Duration until_mixed;           ///< by then, the jobs no longer begin and end together
    Duration until_steady;          ///< by then, the queues have their usual lengths
    double share_in_incidents = 0;  ///< the share of its time that a worker is in an incident
};

/// The error says why a month of this scenario cannot be priced.
Result<Fleet> fleet_of(const scenario::Scenario& scenario);

}  // namespace lockstep::lease::month
