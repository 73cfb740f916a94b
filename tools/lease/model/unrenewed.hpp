#pragma once

#include "tools/lease/model/sweep.hpp"

#include <vector>

/// A lock that is taken once for each job and never renewed, such as SET NX PX or the visibility
/// timeout of a queue. A job loses it if its work and its pauses together outlast the TTL.
namespace lockstep::lease {

/// The work of a job takes from `shortest` to `longest`, evenly spread.
struct Jobs {
    Duration shortest;
    Duration longest;
};

/// Computes how long jobs take with their pauses. Pauses come independently of each other, so their
/// sum in one job has a compound Poisson distribution, which Panjer's recursion (1981) gives.
class JobTimes {
public:
    /// Multiplies the lengths of all jobs and pauses by `stretch`.
    JobTimes(const Jobs& jobs, const Source& pauses, double stretch = 1);

    /// Returns the chance that a job takes longer than this.
    double chance_beyond(double ttl_s) const;
    /// Returns a time that practically no job exceeds.
    double longest_s() const;

private:
    /// The jobs with nearly the same work.
    struct Slice {
        double from_s = 0;
        double to_s = 0;
        std::vector<double> paused;  ///< the chances that pauses add 0, 1, 2, ... times `step_s_`
    };

    std::vector<Slice> slices_;
    double step_s_ = 0;
};

/// Returns the mean time from a crash during a job to the end of its TTL. A long job is hit more
/// often than a short one.
double wait_after_crash_s(const Jobs& jobs, double ttl_s);

}  // namespace lockstep::lease
