#pragma once

#include "extras/advisor/model/sweep.hpp"

#include <vector>

/// A lock that is taken once for each job and never renewed, such as SET NX PX or the visibility
/// timeout of a queue. A job loses it if its work and its pauses together outlast the TTL.
namespace lockstep::advisor {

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
    /// Returns the seconds from which one more pause costs the lock, at equally likely moments.
    std::vector<double> fatal_lengths(double ttl_s) const;

private:
    /// Sums over the pauses of up to `length_s` that come in one second of work.
    struct Sums {
        double length_s = 0;
        double count = 0;
        double lengths = 0;
        double squares = 0;
    };
    const Sums& up_to(double length_s) const;
    std::vector<double> sum_of_pauses(double work_s, double spare_s) const;
    double chance_within(double from_s, double to_s, double ttl_s) const;

    double shortest_s_;
    double longest_s_;
    std::vector<Sums> sums_;  ///< by ascending length; the first has no pause
};

/// Returns the mean time from a crash during a job to the end of its TTL. A long job is hit more
/// often than a short one.
double wait_after_crash_s(const Jobs& jobs, double ttl_s);

}  // namespace lockstep::advisor
