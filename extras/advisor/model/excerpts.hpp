#pragma once

#include "extras/advisor/model/sweep.hpp"

#include <cstdint>

/// A log of less than a day is an excerpt. It was often cut out because of the incident in it, so
/// it shows how long stops can be, but not how often they come.
namespace lockstep::advisor {

/// The events of an excerpt are assumed to come once in this time.
inline constexpr Duration excerpt_recurs = seconds(std::int64_t{30} * 86'400);

/// True if a log of this length is too short to give a rate.
bool covers_an_excerpt(Duration observed);

/// True if the input is an excerpt with crashes, deploys, outages of any kind, or a pause of more
/// than a second. Shorter pauses are a process's ordinary work, which any excerpt shows rightly.
bool may_be_one_incident(const Input& input);

/// If `trips` is an excerpt, takes the answers out of it that are as slow as a stalled sync, and
/// returns them as outages. Slow answers in a row are one outage, as long as the slowest of them.
logs::Series take_slow_answers(logs::Series& trips);

/// The world in which the incidents of excerpts come once a month.
class Excerpts {
public:
    /// `world` has its disk stalls apart (with_disk_stalls()).
    explicit Excerpts(Conditions world);

    const Conditions& world() const { return world_; }
    bool any() const { return spread_by_ > 1; }
    /// Corrects figures that were simulated in world(). The incidents may come as often as in their
    /// excerpt, so the data intervals reach that far.
    void correct(Figures& figures) const;

private:
    Conditions world_;
    double spread_by_ = 1;        ///< the largest factor by which a log became longer
    double stops_spread_by_ = 1;  ///< the same, for logs of events that cost leases
    double ordinary_share_ = 0;   ///< of the time, in the short pauses of a log that became longer
};

}  // namespace lockstep::advisor
